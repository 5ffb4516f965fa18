package main

import (
	"bytes"
	"encoding/binary"
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

// history records what the nodes have done, and checks the safety properties against it.
type history struct {
	leaders    map[uint64]uint64 // by term
	log        []appliedEntry    // by index
	members    *pb.ConfState     // at the end of the log
	readFloors []uint64          // the end of the log at the start of each read
}

type appliedEntry struct {
	term uint64
	data []byte
}

func newHistory(members *pb.ConfState) history {
	return history{
		leaders: map[uint64]uint64{},
		log:     make([]appliedEntry, initialIndex+1),
		members: members,
	}
}

func (h *history) lastIndex() uint64 {
	return uint64(len(h.log) - 1)
}

func (h *history) contains(value []byte) bool {
	return slices.ContainsFunc(h.log, func(e appliedEntry) bool { return bytes.Equal(e.data, value) })
}

func (h *history) recordLeader(id, term uint64) {
	if other, ok := h.leaders[term]; ok && other != id {
		violate("election_safety", "n%d and n%d lead term %d", other, id, term)
	}
	h.leaders[term] = id
}

// recordEntry reports whether the node is the first to apply the entry.
func (h *history) recordEntry(n *node, entry *pb.Entry) bool {
	index := entry.GetIndex()
	if index != n.applied+1 {
		violate("state_machine_safety", "n%d applies index %d after %d", n.id, index, n.applied)
	}
	if index > h.lastIndex() {
		h.log = append(h.log, appliedEntry{entry.GetTerm(), entry.Data})
		return true
	}
	first := h.log[index]
	if first.term != entry.GetTerm() || !bytes.Equal(first.data, entry.Data) {
		violate("state_machine_safety", "n%d applies a different entry at index %d", n.id, index)
	}
	return false
}

// beginRead returns the context that identifies the read.
func (h *history) beginRead() []byte {
	number := uint64(len(h.readFloors))
	h.readFloors = append(h.readFloors, h.lastIndex())
	return binary.BigEndian.AppendUint64(nil, number)
}

func (h *history) finishRead(id uint64, read raft.ReadState) {
	floor := h.readFloors[binary.BigEndian.Uint64(read.RequestCtx)]
	if read.Index < floor {
		violate("no_stale_read", "n%d reads at index %d after %d was applied", id, read.Index, floor)
	}
}
