package harness

import "slices"

// A prompt timer that is still enabled after maxFirings firings is a clock, and not a queue of work.
const maxFirings = 5

// walk takes the single steps of a run, within the budgets of its setup.
type walk struct {
	walkSetup
	cluster cluster
	session *session
	draws   draws
	nodes   []*walkNode
	network network
	// isLifted ends the limits on steps, timeouts and requests.
	isLifted   bool
	stepCount  int
	nextNumber int
	// caller has made the latest operation.
	caller *client
}

func newWalk(s *session, c cluster, setup walkSetup) *walk {
	w := &walk{walkSetup: setup, cluster: c, session: s, draws: draws(setup.Seed), nextNumber: len(c.Nodes)}
	w.network = newNetwork(&w.draws)
	for index, name := range c.Nodes {
		w.nodes = append(w.nodes, &walkNode{
			index:   index,
			host:    s.newHost(c, name),
			client:  newClient(c, index, setup.Initial),
			firings: map[string]int{},
		})
	}
	for _, n := range w.nodes {
		n.host.boot()
		w.collectOutput(n, n.index)
	}
	return w
}

// node and event check an index of a plan, because a panic would be blamed on the library.
func (w *walk) node(index int) *walkNode {
	if index < 0 || index >= len(w.nodes) {
		Fail("a plan has the unknown node %d", index)
	}
	return w.nodes[index]
}

func (w *walk) event(index int) *walkEvent {
	if index < 0 || index >= len(w.Events) {
		Fail("a plan has the unknown event %d", index)
	}
	return &w.Events[index]
}

func (w *walk) isSpent() bool {
	return !w.isLifted && w.stepCount >= w.Steps
}

func (w *walk) isPossible(index int, n *walkNode) bool {
	e := w.event(index)
	if w.isSpent() || !w.isWithinLimits(e, n) || !n.enables(e) {
		return false
	}
	return !e.Guarded || w.guardsAllow(index, n)
}

func (w *walk) isWithinLimits(e *walkEvent, n *walkNode) bool {
	if w.isLifted {
		return true
	}
	if e.Type == "request" && w.Requests <= 0 {
		return false
	}
	return e.Times < 0 || n.firings[e.Name] < e.Times
}

func (w *walk) guardsAllow(index int, n *walkNode) bool {
	if view := n.viewJSON(); string(view) != string(n.askedView) {
		n.guards = w.session.ask(n.index, view)
		n.askedView = view
	}
	if !w.isLifted && slices.Contains(n.guards.Limited, index) {
		return false
	}
	return slices.Contains(n.guards.Enabled, index)
}

func (w *walk) takeEvent(index int, n *walkNode) bool {
	if !w.isPossible(index, n) {
		return false
	}
	e := w.event(index)
	n.firings[e.Name]++
	if e.Type == "request" {
		w.Requests--
	}
	event := Event{Name: e.Name, Target: e.Target}
	if e.Operation != nil {
		event.Operation = n.client.call(e.Operation)
		w.caller = n.client
	}
	w.session.addStep(step{index, n.index, 0, 0, w.nextNumber})
	n.host.fire(e.Type, event)
	w.collectOutput(n, w.nextNumber)
	w.endStep()
	return true
}

func (w *walk) firePromptEvents(n *walkNode) {
	alwaysEnabled := append(make([]int, 0, 16), n.promptEvents...)
	// A project's go.mod may say 1.21, which cannot range over an integer.
	for round := 0; round < maxFirings; round++ {
		fired := make([]int, 0, 16)
		for _, index := range n.promptEvents {
			if !w.event(index).isClock && w.takeEvent(index, n) {
				fired = append(fired, index)
			}
		}
		if len(fired) == 0 {
			return
		}
		alwaysEnabled = slices.DeleteFunc(alwaysEnabled, func(index int) bool { return !slices.Contains(fired, index) })
	}
	for _, index := range alwaysEnabled {
		w.event(index).isClock = true
	}
}

func (w *walk) takeDelivery(m *envelope) {
	if w.isSpent() {
		return
	}
	n := w.nodes[m.receiver]
	w.network.remove(m)
	w.session.addStep(step{codeDeliver, m.receiver, m.origin, m.ordinal, w.nextNumber})
	n.host.receive(m.sender, m.payload)
	w.collectOutput(n, w.nextNumber)
	w.endStep()
	w.firePromptEvents(n)
}

// clearChannel loses the messages ahead in a FIFO channel, or delivers them once that budget is spent.
func (w *walk) clearChannel(m *envelope) {
	for w.FIFO && !w.isSpent() {
		head := w.network.headOfChannel(m)
		if head == m {
			return
		}
		if w.Drops > 0 {
			w.Drops--
			w.network.remove(head)
		} else {
			w.takeDelivery(head)
		}
	}
}

func (w *walk) duplicate(m *envelope, age int) {
	if w.isSpent() || w.Duplicates <= 0 {
		return
	}
	w.Duplicates--
	w.session.addStep(step{codeDuplicate, m.receiver, m.origin, m.ordinal, w.nextNumber})
	w.network.duplicate(m, age)
	w.endStep()
}

func (w *walk) reboot(n *walkNode, wipes bool) {
	if w.isSpent() || w.Reboots <= 0 {
		return
	}
	w.Reboots--
	code := codeReboot
	if wipes && w.Wipes > 0 {
		w.Wipes--
		code = codeWipe
		n.host.discard()
		n.host = w.session.newHost(w.cluster, w.cluster.Nodes[n.index])
		clear(n.firings)
	}
	w.session.addStep(step{code, n.index, 0, 0, w.nextNumber})
	n.host.boot()
	w.collectOutput(n, w.nextNumber)
	w.endStep()
	w.firePromptEvents(n)
}

// collectOutput must follow each input. number is that of its step.
func (w *walk) collectOutput(n *walkNode, number int) {
	n.observed = observation{}
	messages, answers := n.host.output()
	w.network.add(messages, n.index, number)
	for _, answer := range answers {
		n.client.complete(answer)
		w.session.addAnswer(number, answer)
	}
}

func (w *walk) endStep() {
	w.nextNumber++
	w.stepCount++
	if w.LookPeriod > 0 && w.stepCount%w.LookPeriod == 0 {
		w.look()
	}
	w.session.pauseIfDue()
}

func (w *walk) look() {
	views := make([][]byte, len(w.nodes))
	for _, n := range w.nodes {
		if view := n.viewJSON(); string(view) != string(n.shownView) {
			views[n.index] = view
			n.shownView = view
		}
	}
	w.session.addLook(views)
}
