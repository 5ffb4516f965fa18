// Handles each Ready: at once, or with AsyncStorageWrites at later flush and apply events.

package main

import (
	"math"

	"go.etcd.io/raft/v3"
)

// Releases before 3.6 lack raft.LocalAppendThread and raft.LocalApplyThread.
const (
	appendThread = math.MaxUint64
	applyThread  = math.MaxUint64 - 1
)

// A task is the work of one storage thread for a Ready, and the messages that wait for it.
type task struct {
	ready     raft.Ready
	responses []message
}

// backlog is the unfinished work, which a crash loses.
type backlog struct {
	appends, applies []task
	isReconfigured   bool
}

func (n *node) isAsync() bool { return n.LateFlush || n.LateApply }

func (n *node) receive(m message) {
	// A snapshot replaces raft's membership at once, so no older change may be applied after it.
	if isSnapshot(m) && len(n.applies) > 0 {
		n.flush()
		n.applyCommitted()
	}
	_ = n.raw.Step(m)
}

// settle does all work that is not delayed, and then answers gets.
func (n *node) settle() {
	for {
		if !n.LateFlush {
			n.flush()
		}
		if !n.LateApply {
			n.applyCommitted()
		}
		if !n.raw.HasReady() {
			break
		}
		n.handle(n.raw.Ready())
	}
	// A new member rejects a snapshot that does not list it.
	first := must(n.disk.FirstIndex())
	if n.isReconfigured && first > 2 && n.appliedIndex() >= first {
		n.compact()
	}
	n.isReconfigured = false
	if n.AwaitsIndex {
		n.read(n.appliedIndex())
	} else {
		n.read(math.MaxUint64)
	}
}

func (n *node) handle(ready raft.Ready) {
	for _, m := range ready.Messages {
		switch receiver(m) {
		case appendThread:
			n.appends = append(n.appends, task{ready, responses(m)})
		case applyThread:
			n.applies = append(n.applies, task{ready, responses(m)})
		default:
			n.sent = append(n.sent, m)
		}
	}
	for _, state := range ready.ReadStates {
		n.confirm(string(state.RequestCtx), state.Index)
	}
	if !n.isAsync() {
		n.persist(ready)
		n.applyEntries(ready)
		n.raw.Advance(ready)
	}
}

func (n *node) persist(ready raft.Ready) {
	if !raft.IsEmptySnap(ready.Snapshot) {
		check(n.disk.ApplySnapshot(ready.Snapshot))
		n.restore(ready.Snapshot)
	}
	if !raft.IsEmptyHardState(ready.HardState) {
		check(n.disk.SetHardState(ready.HardState))
	}
	check(n.disk.Append(ready.Entries))
}

func (n *node) applyEntries(ready raft.Ready) {
	for _, committed := range ready.CommittedEntries {
		e := entryOf(committed)
		n.apply(e)
		if e.IsChange {
			n.members = n.raw.ApplyConfChange(decodeChange(e.Data))
			n.isReconfigured = true
		}
	}
}

func (n *node) flush() {
	for _, t := range n.appends {
		n.persist(t.ready)
		n.respond(t)
	}
	n.appends = nil
}

// canApply waits for the stored commit index, because raft cannot restart from a snapshot beyond it.
func (n *node) canApply() bool {
	if len(n.applies) == 0 {
		return false
	}
	_, _, commit := storedState(n.disk)
	return n.appliedIndex()+uint64(len(n.applies[0].ready.CommittedEntries)) <= commit
}

func (n *node) applyCommitted() {
	for n.canApply() {
		t := n.applies[0]
		n.applies = n.applies[1:]
		n.applyEntries(t.ready)
		n.respond(t)
	}
}

func (n *node) respond(t task) {
	for _, m := range t.responses {
		if receiver(m) == n.id {
			_ = n.raw.Step(m)
		} else {
			n.sent = append(n.sent, m)
		}
	}
}
