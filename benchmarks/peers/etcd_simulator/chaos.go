// The random phase of a walk.

package main

// Each walk draws one of an action's weights, and so omits some actions entirely (swarm testing).
type action struct {
	weights []int
	run     func()
}

var (
	rare       = []int{0, 0, 1, 3}
	occasional = []int{0, 0, 3, 10}
	common     = []int{0, 3, 10, 30}
)

func (c *cluster) runChaos() {
	var weighted []func()
	for _, a := range c.actions() {
		for range pick(c.random, a.weights...) {
			weighted = append(weighted, a.run)
		}
	}
	for range pick(c.random, 300, 1000, 3000) {
		run := pick(c.random, weighted...)
		run()
	}
}

func (c *cluster) actions() []action {
	actions := []action{
		{[]int{30, 100, 200}, c.deliver},
		{occasional, c.drop},
		{rare, c.duplicate},
		{rare, func() { c.partition(2) }},
		{rare, func() { c.partition(1) }},
		{[]int{3, 10}, c.restart},
		{rare, func() { c.anyNode().crash() }},
		{common, c.atAnyNode(func(n *node) { n.raw.Tick() })},
		{[]int{1, 3, 10}, c.atAnyNode(c.tickUntilReady)},
		{common, c.atAnyNode(func(n *node) { _ = n.raw.Propose(c.newValue()) })},
		{common, c.atAnyNode(func(n *node) { n.raw.ReadIndex(c.history.beginRead()) })},
		{occasional, c.atAnyNode((*node).compact)},
		{occasional, c.atAnyNode(c.proposeChange)},
		{rare, c.atAnyNode(func(n *node) { n.raw.TransferLeader(c.anyNode().id) })},
		{rare, c.atAnyNode(c.reportUnreachable)},
	}
	if c.defersReady {
		actions = append(actions,
			action{[]int{100, 300}, c.atAnyNode(func(n *node) { c.handleReady(n) })},
		)
	}
	if c.defersReady && c.config.AsyncStorageWrites {
		actions = append(actions,
			action{[]int{30, 200}, c.atAnyNode(func(n *node) { c.runAppendThread(n) })},
			action{[]int{10, 100}, c.atAnyNode(func(n *node) { c.runApplyThread(n) })},
		)
	}
	return actions
}

func (c *cluster) atAnyNode(input func(*node)) func() {
	return func() {
		if n := c.anyNode(); n.isUp() {
			input(n)
			c.finishStep(n)
		}
	}
}

func (c *cluster) restart() {
	if n := c.anyNode(); !n.isUp() {
		c.start(n)
	}
}

func (c *cluster) tickUntilReady(n *node) {
	for ticks := 0; ticks < 2*c.config.ElectionTick && !n.raw.HasReady(); ticks++ {
		n.raw.Tick()
	}
}

func (c *cluster) reportUnreachable(n *node) {
	if peer := c.anyNode(); peer != n {
		n.raw.ReportUnreachable(peer.id)
	}
}
