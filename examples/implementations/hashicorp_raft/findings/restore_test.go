package findings

import (
	"io"
	"testing"

	"github.com/hashicorp/raft"
)

// NewRaft looks for configurations only after the applied index, which RestoreCommittedLogs has raised.
func TestRestoreCommittedLogs(t *testing.T) {
	if membersAfterRestart(t, false) != 1 {
		t.Fatal("setup: the membership is also lost without RestoreCommittedLogs")
	}
	if membersAfterRestart(t, true) != 1 {
		t.Fatal("BUG: stuck: the restarted server knows no members, so it never campaigns")
	}
}

func membersAfterRestart(t *testing.T, restoresCommitted bool) int {
	require := func(err error) {
		if err != nil {
			t.Fatal("setup:", err)
		}
	}
	config := raft.DefaultConfig()
	config.LocalID = "a"
	config.LogOutput = io.Discard
	config.RestoreCommittedLogs = restoresCommitted
	store := raft.NewInmemCommitTrackingStore()
	snapshots := raft.NewInmemSnapshotStore()
	address, network := raft.NewInmemTransport("a")
	members := raft.Configuration{Servers: []raft.Server{{ID: "a", Address: address}}}
	require(raft.BootstrapCluster(config, store, store, snapshots, network, members))

	node, err := raft.NewRaft(config, &raft.MockFSM{}, store, store, snapshots, network)
	require(err)
	<-node.LeaderCh()
	// The second write stores the commit index of the first.
	require(node.Apply([]byte("x"), 0).Error())
	require(node.Apply([]byte("y"), 0).Error())
	require(node.Shutdown().Error())

	node, err = raft.NewRaft(config, &raft.MockFSM{}, store, store, snapshots, network)
	require(err)
	defer node.Shutdown()
	return len(node.GetConfiguration().Configuration().Servers)
}
