package main

import (
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

// initialIndex is the index of the snapshot with which every node begins.
const initialIndex = 1

// node is one server, with its disk.
type node struct {
	id              uint64
	disk            *raft.MemoryStorage
	raw             *raft.RawNode // nil while the node is down
	applied         uint64
	members         *pb.ConfState // as of the applied index
	side            int           // of the partition
	hasAnsweredRead bool

	// The work of the storage threads, with AsyncStorageWrites.
	appendQueue []*pb.Message
	applyQueue  []*pb.Message
}

func (n *node) isUp() bool {
	return n.raw != nil
}

func (n *node) isLeader() bool {
	return n.isUp() && n.raw.BasicStatus().RaftState == raft.StateLeader
}

func (n *node) lastIndex() uint64 {
	return must(n.disk.LastIndex())
}

func (n *node) storedCommit() uint64 {
	state, _, err := n.disk.InitialState()
	check(err)
	return state.GetCommit()
}

func (n *node) crash() {
	n.raw = nil
	n.appendQueue = nil
	n.applyQueue = nil
}

func (n *node) restore(snapshot *pb.Snapshot) {
	n.applied = snapshot.GetMetadata().GetIndex()
	n.members = snapshot.GetMetadata().GetConfState()
}

func (n *node) persist(snapshot *pb.Snapshot, state *pb.HardState, entries []*pb.Entry) {
	if !raft.IsEmptySnap(snapshot) {
		check(n.disk.ApplySnapshot(snapshot))
		n.restore(snapshot)
	}
	check(n.disk.Append(entries))
	if !raft.IsEmptyHardState(state) {
		check(n.disk.SetHardState(state))
	}
}

func (n *node) compact() {
	if n.applied < must(n.disk.FirstIndex()) {
		return
	}
	// A membership change may already have taken this snapshot.
	_, _ = n.disk.CreateSnapshot(n.applied, n.members, nil)
	check(n.disk.Compact(n.applied))
}
