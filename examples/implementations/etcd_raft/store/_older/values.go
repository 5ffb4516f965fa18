// Releases before 3.7 pass messages by value.

package main

import (
	"reflect"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

type (
	message  = pb.Message
	snapshot = pb.Snapshot
)

func encode(m message) []byte   { return must(m.Marshal()) }
func receiver(m message) uint64 { return m.To }
func isSnapshot(m message) bool { return m.Type == pb.MsgSnap }

// responses uses reflection, because the field is new in 3.6.
func responses(m message) []message {
	return reflect.ValueOf(m).FieldByName("Responses").Interface().([]message)
}

func decode(wire []byte) (m message) {
	check(m.Unmarshal(wire))
	return m
}

func entryOf(e pb.Entry) entry { return entry{e.Term, e.Type != pb.EntryNormal, e.Data} }

func currentTerm(raw *raft.RawNode) uint64 {
	status := raw.Status()
	return status.Term
}

func storedState(disk raft.Storage) (term, vote, commit uint64) {
	state, _, err := disk.InitialState()
	check(err)
	return state.Term, state.Vote, state.Commit
}

func membersOf(s snapshot) *pb.ConfState { return &s.Metadata.ConfState }

func firstSnapshot(voters []uint64) snapshot {
	return snapshot{Data: []byte("[]"), Metadata: pb.SnapshotMetadata{Index: 1, ConfState: newMembers(voters)}}
}
