// Releases 3.2 and 3.3, which have no joint configurations and cannot demote a voter.

package main

import (
	"log"
	"strconv"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

func newMembers(voters []uint64) pb.ConfState      { return pb.ConfState{Nodes: voters} }
func newRawNode(config *raft.Config) *raft.RawNode { return must(raft.NewRawNode(config, nil)) }

func learnersOf(members *pb.ConfState) []uint64 { return nil }

func votersOf(members *pb.ConfState) (incoming, outgoing []uint64) { return members.Nodes, nil }

func newChange(text string, isJoint bool) pb.ConfChange {
	kind, ok := map[byte]pb.ConfChangeType{'v': pb.ConfChangeAddNode, 'r': pb.ConfChangeRemoveNode}[text[0]]
	if isJoint || !ok {
		log.Fatal("this release needs --set joint=false --set demotions=0")
	}
	return pb.ConfChange{Type: kind, NodeID: must(strconv.ParseUint(text[1:], 10, 64))}
}

func decodeChange(data []byte) (change pb.ConfChange) {
	check(change.Unmarshal(data))
	return change
}
