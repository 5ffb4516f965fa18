// Membership changes, both simple and joint.

package main

import (
	"slices"

	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

func isVoter(members *pb.ConfState, id uint64) bool {
	return slices.Contains(members.Voters, id) || slices.Contains(members.VotersOutgoing, id)
}

func (c *cluster) isMember(n *node) bool {
	return isVoter(c.history.members, n.id) || slices.Contains(c.history.members.Learners, n.id)
}

func (c *cluster) proposeChange(n *node) {
	r := c.random
	transition := pick(r, pb.ConfChangeTransitionAuto, pb.ConfChangeTransitionJointImplicit)
	change := &pb.ConfChangeV2{Transition: transition.Enum()}
	for range pick(r, 1, 1, 2) {
		kind := pick(r, pb.ConfChangeAddNode, pb.ConfChangeAddLearnerNode, pb.ConfChangeRemoveNode)
		single := &pb.ConfChangeSingle{Type: kind.Enum(), NodeId: new(c.anyNode().id)}
		change.Changes = append(change.Changes, single)
	}
	_ = n.raw.ProposeConfChange(change)
}

func (c *cluster) applyChange(n *node, entry *pb.Entry) {
	change := &pb.ConfChangeV2{}
	check(proto.Unmarshal(entry.Data, change))
	if len(votersAfter(n.members, change)) < c.minVoters {
		return
	}
	n.members = n.raw.ApplyConfChange(change)
	// After a compaction a new member needs a snapshot, and it refuses one that does not list it.
	if must(n.disk.FirstIndex()) > initialIndex+1 {
		must(n.disk.CreateSnapshot(n.applied, n.members, nil))
	}
}

func votersAfter(members *pb.ConfState, change *pb.ConfChangeV2) []uint64 {
	voters := slices.Clone(members.Voters)
	for _, single := range change.Changes {
		voters = slices.DeleteFunc(voters, func(id uint64) bool { return id == single.GetNodeId() })
		if single.GetType() == pb.ConfChangeAddNode {
			voters = append(voters, single.GetNodeId())
		}
	}
	return voters
}
