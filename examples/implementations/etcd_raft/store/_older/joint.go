// Releases 3.5 and 3.6.

package main

import (
	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

func newMembers(voters []uint64) pb.ConfState      { return pb.ConfState{Voters: voters} }
func newRawNode(config *raft.Config) *raft.RawNode { return must(raft.NewRawNode(config)) }

func learnersOf(members *pb.ConfState) []uint64 { return members.Learners }

func votersOf(members *pb.ConfState) (incoming, outgoing []uint64) {
	return members.Voters, members.VotersOutgoing
}

func newChange(text string, isJoint bool) pb.ConfChangeV2 {
	change := pb.ConfChangeV2{Changes: must(pb.ConfChangesFromString(text))}
	if isJoint {
		change.Transition = pb.ConfChangeTransitionJointImplicit
	}
	return change
}

func decodeChange(data []byte) (change pb.ConfChangeV2) {
	check(change.Unmarshal(data))
	return change
}
