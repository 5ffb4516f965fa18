package findings

import (
	"bytes"
	"io"
	"testing"

	"github.com/hashicorp/raft"
)

type monotonicStore struct {
	*raft.InmemStore
	isMonotonic bool
}

func (s monotonicStore) IsMonotonic() bool { return s.isMonotonic }

type emptyMachine struct{ raft.MockFSM }

func (*emptyMachine) Restore(io.ReadCloser) error { return nil }

// A snapshot empties a MonotonicLogStore, but the server still believes that it has the later entries.
func TestSnapshotEmptiesMonotonicStore(t *testing.T) {
	if cause := panicAtRestart(t, false); cause != nil {
		t.Fatal("setup: the restart also panics with an ordinary store:", cause)
	}
	if cause := panicAtRestart(t, true); cause != nil {
		t.Fatal("BUG: the log has a gap, and the restart panics:", cause)
	}
}

// The test acts as the leader "b" of the follower "a".
func panicAtRestart(t *testing.T, isMonotonic bool) (cause any) {
	require := func(err error) {
		if err != nil {
			t.Fatal("setup:", err)
		}
	}
	config := raft.DefaultConfig()
	config.LocalID = "a"
	config.LogOutput = io.Discard
	store := monotonicStore{raft.NewInmemStore(), isMonotonic}
	snapshots := raft.NewInmemSnapshotStore()
	_, network := raft.NewInmemTransport("a")
	_, leader := raft.NewInmemTransport("b")
	leader.Connect("a", network)
	members := raft.Configuration{Servers: []raft.Server{{ID: "a", Address: "a"}, {ID: "b", Address: "b"}}}
	require(raft.BootstrapCluster(config, store, store, snapshots, network, members))
	node, err := raft.NewRaft(config, &emptyMachine{}, store, store, snapshots, network)
	require(err)

	header := raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte("b"), Addr: []byte("b")}
	appendEntry := func(index, previousTerm uint64) {
		request := raft.AppendEntriesRequest{
			RPCHeader: header, Term: 2, PrevLogEntry: index - 1, PrevLogTerm: previousTerm,
			Entries: []*raft.Log{{Index: index, Term: 2, Type: raft.LogNoop}},
		}
		var reply raft.AppendEntriesResponse
		require(leader.AppendEntries("a", "a", &request, &reply))
		if !reply.Success {
			t.Fatal("setup: the follower rejects entry", index)
		}
	}
	appendEntry(2, 1)
	appendEntry(3, 2)
	// The leader has not received these acknowledgements, and has compacted its log up to entry 2.
	snapshot := raft.InstallSnapshotRequest{
		RPCHeader: header, SnapshotVersion: raft.SnapshotVersionMax, Term: 2, LastLogIndex: 2, LastLogTerm: 2,
		Configuration: raft.EncodeConfiguration(members), ConfigurationIndex: 1,
	}
	require(leader.InstallSnapshot("a", "a", &snapshot, &raft.InstallSnapshotResponse{}, bytes.NewReader(nil)))
	appendEntry(4, 2)
	require(node.Shutdown().Error())

	defer func() { cause = recover() }()
	node, err = raft.NewRaft(config, &emptyMachine{}, store, store, snapshots, network)
	require(err)
	require(node.Shutdown().Error())
	return nil
}
