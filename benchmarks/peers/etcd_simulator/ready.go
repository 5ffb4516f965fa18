// The application's handling of Ready. A boolean result says whether there was work to do.

package main

import (
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

func (c *cluster) handleReady(n *node) bool {
	if !n.raw.HasReady() {
		return false
	}
	ready := n.raw.Ready()
	for _, read := range ready.ReadStates {
		n.hasAnsweredRead = true
		c.history.finishRead(n.id, read)
	}
	for _, m := range ready.Messages {
		switch m.GetTo() {
		case raft.LocalAppendThread:
			n.appendQueue = append(n.appendQueue, m)
		case raft.LocalApplyThread:
			n.applyQueue = append(n.applyQueue, m)
		default:
			c.network.send(m)
		}
	}
	if !c.config.AsyncStorageWrites {
		n.persist(ready.Snapshot, ready.HardState, ready.Entries)
		c.apply(n, ready.CommittedEntries)
		n.raw.Advance(ready)
	}
	return true
}

func (c *cluster) runAppendThread(n *node) bool {
	if len(n.appendQueue) == 0 {
		return false
	}
	m := n.appendQueue[0]
	n.appendQueue = n.appendQueue[1:]
	n.persist(m.Snapshot, &pb.HardState{Term: m.Term, Vote: m.Vote, Commit: m.Commit}, m.Entries)
	c.respond(n, m)
	return true
}

func (c *cluster) runApplyThread(n *node) bool {
	if len(n.applyQueue) == 0 {
		return false
	}
	m := n.applyQueue[0]
	// Wait for the stored commit index, so that a restart cannot undo a membership change.
	if n.applied+uint64(len(m.Entries)) > n.storedCommit() {
		return false
	}
	n.applyQueue = n.applyQueue[1:]
	c.apply(n, m.Entries)
	c.respond(n, m)
	return true
}

func (c *cluster) drainApplyQueue(n *node) {
	isBusy := true
	for isBusy && len(n.applyQueue) > 0 {
		isBusy = c.runApplyThread(n) || c.runAppendThread(n) || c.handleReady(n)
	}
}

func (c *cluster) respond(n *node, m *pb.Message) {
	for _, response := range m.Responses {
		if response.GetTo() == n.id {
			_ = n.raw.Step(response)
		} else {
			c.network.send(response)
		}
	}
}

func (c *cluster) apply(n *node, entries []*pb.Entry) {
	for _, entry := range entries {
		isFirst := c.history.recordEntry(n, entry)
		n.applied = entry.GetIndex()
		if entry.GetType() == pb.EntryConfChangeV2 {
			c.applyChange(n, entry)
		}
		if isFirst {
			c.history.members = n.members
		}
	}
}
