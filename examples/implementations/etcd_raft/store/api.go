// The calls that differ between releases, as they are in 3.7. port.py replaces this file.

package main

import (
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

type (
	message  = *pb.Message
	snapshot = *pb.Snapshot
)

func encode(m message) []byte       { return must(proto.Marshal(m)) }
func receiver(m message) uint64     { return m.GetTo() }
func isSnapshot(m message) bool     { return m.GetType() == pb.MsgSnap }
func responses(m message) []message { return m.Responses }

func decode(wire []byte) message {
	m := &pb.Message{}
	check(proto.Unmarshal(wire, m))
	return m
}

func entryOf(e *pb.Entry) entry {
	return entry{e.GetTerm(), e.GetType() != pb.EntryNormal, e.GetData()}
}

func currentTerm(raw *raft.RawNode) uint64 {
	status := raw.BasicStatus()
	return status.GetTerm()
}

func storedState(disk raft.Storage) (term, vote, commit uint64) {
	state, _, err := disk.InitialState()
	check(err)
	return state.GetTerm(), state.GetVote(), state.GetCommit()
}

func membersOf(s snapshot) *pb.ConfState { return s.GetMetadata().GetConfState() }

func firstSnapshot(voters []uint64) snapshot {
	metadata := &pb.SnapshotMetadata{Index: new(uint64(1)), ConfState: &pb.ConfState{Voters: voters}}
	return &pb.Snapshot{Data: []byte("[]"), Metadata: metadata}
}

func newRawNode(config *raft.Config) *raft.RawNode { return must(raft.NewRawNode(config)) }

func learnersOf(members *pb.ConfState) []uint64 { return members.Learners }

func votersOf(members *pb.ConfState) (incoming, outgoing []uint64) {
	return members.Voters, members.VotersOutgoing
}

// newChange takes "v2", "l2" or "r2", which make node 2 a voter, make it a learner, or remove it.
func newChange(text string, isJoint bool) *pb.ConfChangeV2 {
	change := &pb.ConfChangeV2{Changes: must(pb.ConfChangesFromString(text))}
	if isJoint {
		change.Transition = pb.ConfChangeTransitionJointImplicit.Enum()
	}
	return change
}

func decodeChange(data []byte) *pb.ConfChangeV2 {
	change := &pb.ConfChangeV2{}
	check(proto.Unmarshal(data, change))
	return change
}
