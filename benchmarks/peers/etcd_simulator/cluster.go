package main

import (
	"encoding/binary"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

// cluster is the state of one walk.
type cluster struct {
	random  random
	config  raft.Config
	nodes   []*node
	network network
	history history

	defersReady bool // Ready and the storage threads wait for actions of their own.
	minVoters   int  // The application refuses a change that leaves fewer voters.
	values      uint64
	steps       int
}

// newCluster draws the settings. All nodes are down, with the membership in a snapshot at index 1.
func newCluster(r random) *cluster {
	c := &cluster{random: r, config: drawConfig(r)}
	c.defersReady = pick(r, false, true)
	c.network.partitionsDelay = pick(r, false, true)
	c.network.reorderChance = pick(r, 0, 0.1, 1)
	c.minVoters = pick(r, 1, 2, 3)
	members := &pb.ConfState{Voters: pick(r, []uint64{1, 2, 3}, []uint64{1, 2, 3, 4, 5})}
	c.history = newHistory(members)
	for _, id := range members.Voters {
		disk := raft.NewMemoryStorage()
		metadata := &pb.SnapshotMetadata{Index: new(uint64(initialIndex)), ConfState: members}
		check(disk.ApplySnapshot(&pb.Snapshot{Metadata: metadata}))
		c.nodes = append(c.nodes, &node{id: id, disk: disk})
	}
	return c
}

func drawConfig(r random) raft.Config {
	config := raft.Config{
		Logger:                    quietLogger{},
		StepDownOnRemoval:         true,
		HeartbeatTick:             1,
		ElectionTick:              pick(r, 5, 10),
		PreVote:                   pick(r, false, true),
		CheckQuorum:               pick(r, false, true),
		MaxInflightMsgs:           pick(r, 1, 2, 256),
		MaxSizePerMsg:             pick[uint64](r, 1, 50, 1<<20),
		MaxCommittedSizePerReady:  pick[uint64](r, 1, 1<<20),
		MaxUncommittedEntriesSize: pick[uint64](r, 0, 0, 1, 50),
		DisableProposalForwarding: r.IntN(4) == 0,
		AsyncStorageWrites:        r.IntN(3) == 0,
	}
	config.MaxInflightBytes = pick(r, 0, config.MaxSizePerMsg)
	return config
}

// start boots a node from its disk.
func (c *cluster) start(n *node) {
	n.restore(must(n.disk.Snapshot()))
	config := c.config
	config.ID = n.id
	config.Storage = n.disk
	config.Applied = n.applied
	n.raw = must(raft.NewRawNode(&config))
	c.finishStep(n)
}

// finishStep follows every input of a node.
func (c *cluster) finishStep(n *node) {
	c.steps++
	isBusy := !c.defersReady
	for isBusy {
		isBusy = c.handleReady(n) || c.runAppendThread(n) || c.runApplyThread(n)
	}
	if status := n.raw.BasicStatus(); status.RaftState == raft.StateLeader {
		c.history.recordLeader(n.id, status.GetTerm())
	}
}

func (c *cluster) anyNode() *node {
	return pick(c.random, c.nodes...)
}

// newValue returns a value that no earlier proposal had.
func (c *cluster) newValue() []byte {
	c.values++
	return binary.BigEndian.AppendUint64(nil, c.values)
}
