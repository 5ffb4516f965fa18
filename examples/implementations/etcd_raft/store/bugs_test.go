// Bugs of etcd's raft, reproduced on plain RawNodes without the checker or the driver's logic.
// A test fails with "BUG:" on a release that has its bug, and with "setup:" if it could not reach the scenario.

package main

import (
	"slices"
	"testing"

	"go.etcd.io/raft/v3"
)

type server struct {
	*raft.RawNode
	disk    *raft.MemoryStorage
	applied []string // From index 2.
	reads   map[string]uint64
	outbox  []message
}

type cluster map[uint64]*server

// newCluster returns three servers, of which 1 leads.
func newCluster(preVote bool) cluster {
	c := cluster{}
	for id := uint64(1); id <= 3; id++ {
		disk := newDisk(3)
		config := newConfig(id, disk)
		config.PreVote = preVote
		c[id] = &server{RawNode: newRawNode(config), disk: disk, reads: map[string]uint64{}}
	}
	check(c[1].Campaign())
	c.run(1, 2, 3)
	return c
}

func (s *server) leads() bool { return s.Status().RaftState == raft.StateLeader }

func (s *server) handleReady() {
	for s.HasReady() {
		ready := s.Ready()
		if !raft.IsEmptyHardState(ready.HardState) {
			check(s.disk.SetHardState(ready.HardState))
		}
		check(s.disk.Append(ready.Entries))
		s.outbox = append(s.outbox, ready.Messages...)
		for _, e := range ready.CommittedEntries {
			s.applied = append(s.applied, string(e.Data))
			if entryOf(e).IsChange {
				s.ApplyConfChange(decodeChange(e.Data))
			}
		}
		for _, state := range ready.ReadStates {
			s.reads[string(state.RequestCtx)] = state.Index
		}
		s.Advance(ready)
	}
}

// take removes a server's messages from the network.
func (s *server) take() (messages []message) {
	s.handleReady()
	messages, s.outbox = s.outbox, nil
	return messages
}

func (c cluster) deliver(messages ...message) {
	for _, m := range messages {
		_ = c[receiver(m)].Step(decode(encode(m)))
		c[receiver(m)].handleReady()
	}
}

// run delivers all messages within a group. Its messages to other servers are lost.
func (c cluster) run(group ...uint64) {
	for isBusy := true; isBusy; {
		isBusy = false
		for _, id := range group {
			for _, m := range c[id].take() {
				if slices.Contains(group, receiver(m)) {
					c.deliver(m)
					isBusy = true
				}
			}
		}
	}
}

// write elects the first server of a group, and returns the index at which it then applies a write.
func (c cluster) write(t *testing.T, group ...uint64) uint64 {
	leader := c[group[0]]
	check(leader.Campaign())
	c.run(group...)
	check(leader.Propose([]byte("write")))
	c.run(group...)
	last := must(leader.disk.LastIndex())
	if !leader.leads() || uint64(len(leader.applied)+1) != last {
		t.Fatal("setup: the write was not applied")
	}
	return last
}

func (s *server) expectNoStaleRead(t *testing.T, context string, written uint64) {
	s.handleReady()
	if index, ok := s.reads[context]; ok && index < written {
		t.Fatalf("BUG: stale read: it has index %d, but began after entry %d was applied", index, written)
	}
}

// In 3.2.32, a granted pre-vote has the voter's term, so a candidate with a higher term ignores it.
func TestPreVoteWithLaggingVoter(t *testing.T) {
	c := newCluster(true)
	// 3 misses two elections, and then the leader stops.
	c.write(t, 2, 1)
	c.write(t, 1, 2)
	for range 10_000 {
		c[2].Tick()
		c[3].Tick()
		if c.run(2, 3); c[2].leads() {
			return
		}
	}
	t.Fatalf("BUG: stuck: after 10,000 ticks, 2 is in %v and 3 in %v", c[2].Status().RaftState, c[3].Status().RaftState)
}

// In 3.6.0, an old heartbeat response confirms a retried read, and all reads that are queued before it.
func TestRetriedReadAtDeposedLeader(t *testing.T) {
	c := newCluster(false)
	c[2].ReadIndex([]byte("old"))
	first := c[2].take()
	c[2].ReadIndex([]byte("old"))
	lateRetry := c[2].take()
	c.deliver(first...)
	c.deliver(c[1].take()...)
	lateResponse := c[3].take()
	c.run(1, 2)
	if c[2].reads["old"] == 0 {
		t.Fatal("setup: the first read was not confirmed")
	}

	written := c.write(t, 2, 3)
	c[1].ReadIndex([]byte("new"))
	c.deliver(lateRetry...)
	c.deliver(lateResponse...)
	c[1].expectNoStaleRead(t, "new", written)
}

// In 3.7.0, a leader confirms reads alone if there is one voter, even if that voter is another node.
// The removed node still leads, because StepDownOnRemoval is off by default.
func TestReadAtRemovedLeader(t *testing.T) {
	c := newCluster(false)
	for _, change := range []string{"r3", "r1"} {
		check(c[1].ProposeConfChange(newChange(change, false)))
		c.run(1, 2, 3)
	}
	written := c.write(t, 2)
	c[1].ReadIndex([]byte("new"))
	c[1].expectNoStaleRead(t, "new", written)
}

// In 3.7.0, the last voter needs the vote of a removed leader until it learns that the removal is
// committed. If that node has a longer log, it neither grants the vote nor campaigns.
func TestLeaderLeavesTwoVoters(t *testing.T) {
	c := newCluster(false)
	check(c[1].ProposeConfChange(newChange("r3", false)))
	c.run(1, 2, 3)
	check(c[1].ProposeConfChange(newChange("r1", false)))
	c.deliver(c[1].take()...)
	check(c[1].Propose([]byte("write")))
	c.deliver(c[2].take()...)
	// 1 applies its removal. Its messages are lost until 2 campaigns.
	c[1].take()
	check(c[2].Campaign())
	for range 10_000 {
		if c.run(1, 2); c[2].leads() {
			return
		}
		c[1].Tick()
		c[2].Tick()
	}
	t.Fatalf("BUG: stuck: after 10,000 ticks, 1 is in %v and 2 in %v", c[1].Status().RaftState, c[2].Status().RaftState)
}
