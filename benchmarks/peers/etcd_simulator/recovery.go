// The last phase of a walk: without faults, the members must converge, write and read.

package main

import "slices"

const (
	maxTimeoutsPerGoal = 100

	// A faulty library may exchange messages forever, and one walk must not use up the run's time.
	maxDeliveriesPerRound = 10_000
	maxStepsPerGoal       = 200_000
)

func (c *cluster) checkRecovery() {
	c.endFaults()
	c.await("converge", c.hasConverged)
	value := c.newValue()
	c.await("apply a write", func(leader *node) bool { return c.tryWrite(leader, value) })
	for _, n := range c.nodes {
		n.hasAnsweredRead = false
	}
	c.await("answer reads", func(*node) bool { return c.allMembers(c.tryRead) })
}

func (c *cluster) endFaults() {
	c.defersReady = false
	c.network.reorderChance = 0
	c.partition(1)
	for _, n := range c.nodes {
		if !n.isUp() {
			c.start(n)
		}
		c.finishStep(n)
	}
}

// await runs fair rounds until the goal is reached under an up-to-date leader.
func (c *cluster) await(goal string, isReached func(leader *node) bool) {
	maxRounds := maxTimeoutsPerGoal * c.config.ElectionTick
	maxSteps := c.steps + maxStepsPerGoal
	for round := 0; round < maxRounds && c.steps < maxSteps; round++ {
		for i := 0; i < maxDeliveriesPerRound && !c.network.isEmpty(); i++ {
			c.deliver()
		}
		leader := c.upToDateLeader()
		if leader != nil && isReached(leader) {
			return
		}
		for _, n := range c.nodes {
			// Once there is a leader, an operator stops the removed nodes.
			if leader == nil || c.isMember(n) {
				n.raw.Tick()
				c.finishStep(n)
			}
		}
	}
	if !c.needsFormerVoter() {
		violate("recovers", "the members do not %s", goal)
	}
}

func (c *cluster) upToDateLeader() *node {
	for _, n := range slices.Backward(c.nodes) {
		if n.isLeader() && n.applied == c.history.lastIndex() {
			return n
		}
	}
	return nil
}

// needsFormerVoter recognises a known stall of the unmodified library: a node that has left no
// longer campaigns, and refuses its vote to nodes with shorter logs that still count on it.
func (c *cluster) needsFormerVoter() bool {
	if slices.ContainsFunc(c.nodes, (*node).isLeader) {
		return false
	}
	for _, former := range c.nodes {
		if isVoter(former.members, former.id) {
			continue
		}
		for _, n := range c.nodes {
			if isVoter(n.members, former.id) && n.lastIndex() < former.lastIndex() {
				return true
			}
		}
	}
	return false
}

func (c *cluster) allMembers(test func(*node) bool) bool {
	for _, n := range c.nodes {
		if c.isMember(n) && !test(n) {
			return false
		}
	}
	return true
}

func (c *cluster) hasConverged(leader *node) bool {
	return c.allMembers(func(n *node) bool { return n.applied == leader.lastIndex() })
}

func (c *cluster) tryWrite(leader *node, value []byte) bool {
	if c.history.contains(value) {
		return c.hasConverged(leader)
	}
	_ = leader.raw.Propose(value)
	c.finishStep(leader)
	return false
}

func (c *cluster) tryRead(n *node) bool {
	if !n.hasAnsweredRead {
		n.raw.ReadIndex(c.history.beginRead())
		c.finishStep(n)
	}
	return n.hasAnsweredRead
}
