package main

import (
	"slices"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

// network can lose, duplicate, reorder and delay messages.
type network struct {
	inFlight        []*pb.Message
	delayed         []*pb.Message // until the partition changes
	partitionsDelay bool          // Otherwise they lose messages.
	reorderChance   float64
}

func (net *network) isEmpty() bool {
	return len(net.inFlight) == 0
}

func (net *network) send(m *pb.Message) {
	net.inFlight = append(net.inFlight, m)
}

func (net *network) take(index int) *pb.Message {
	m := net.inFlight[index]
	net.inFlight = slices.Delete(net.inFlight, index, index+1)
	return m
}

func (c *cluster) deliver() {
	net := &c.network
	if net.isEmpty() {
		return
	}
	index := 0
	if c.random.Float64() < net.reorderChance {
		index = c.random.IntN(len(net.inFlight))
	}
	m := net.take(index)
	receiver := c.nodes[m.GetTo()-1]
	isCut := c.nodes[m.GetFrom()-1].side != receiver.side
	switch {
	case isCut && net.partitionsDelay:
		net.delayed = append(net.delayed, m)
	case isCut || !receiver.isUp():
		c.reportIfSnapshot(m, raft.SnapshotFailure)
	default:
		// A snapshot replaces the membership at once, so older entries are applied before it.
		if m.GetType() == pb.MsgSnap {
			c.drainApplyQueue(receiver)
		}
		_ = receiver.raw.Step(m)
		c.finishStep(receiver)
		c.reportIfSnapshot(m, raft.SnapshotFinish)
	}
}

func (c *cluster) drop() {
	if !c.network.isEmpty() {
		m := c.network.take(c.random.IntN(len(c.network.inFlight)))
		c.reportIfSnapshot(m, raft.SnapshotFailure)
	}
}

func (c *cluster) duplicate() {
	if !c.network.isEmpty() {
		c.network.send(proto.CloneOf(pick(c.random, c.network.inFlight...)))
	}
}

// The library requires the transport to report the outcome of each snapshot.
func (c *cluster) reportIfSnapshot(m *pb.Message, status raft.SnapshotStatus) {
	sender := c.nodes[m.GetFrom()-1]
	if m.GetType() == pb.MsgSnap && sender.isUp() {
		sender.raw.ReportSnapshot(m.GetTo(), status)
		c.finishStep(sender)
	}
}

// partition puts each node on a random side. With one side, it heals the network.
func (c *cluster) partition(sides int) {
	for _, n := range c.nodes {
		n.side = c.random.IntN(sides)
	}
	c.network.inFlight = append(c.network.delayed, c.network.inFlight...)
	c.network.delayed = nil
}
