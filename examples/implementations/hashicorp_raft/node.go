// A driver for the unmodified github.com/hashicorp/raft. See hashicorp_raft.py.
package main

import (
	"errors"
	"os"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"starter/harness"
)

// tick is longer than the interval of heartbeats, and half of the leader's lease.
const tick = 250 * time.Millisecond

type Parameters struct {
	Trailing          uint64
	Batch             int
	Prevote           bool
	VerifyReads       bool `json:"verify_reads"`
	StoresVote        bool `json:"stores_vote"`
	BatchApply        bool `json:"batch_apply"`
	RestoresCommitted bool `json:"restores_committed"`
	Monotonic         bool
	LateApply         bool `json:"late_apply"`
}

type Node struct {
	Parameters
	*Transport
	cx      *harness.Context
	raft    *raft.Raft
	store   *Store
	machine *Machine
	// barrierTerm is the last term in which a barrier has completed.
	barrierTerm atomic.Uint64
}

type View struct {
	Leads     bool            `json:"leads"`
	Term      uint64          `json:"term"`
	Follows   raft.ServerID   `json:"follows,omitempty"`
	Version   uint64          `json:"version"`
	Voters    []raft.ServerID `json:"voters,omitempty"`
	Learners  []raft.ServerID `json:"learners,omitempty"`
	Log       [][2]any        `json:"log"`
	Committed [][2]any        `json:"committed,omitempty"`

	Configurations [][3]any `json:"configurations,omitempty"`
}

func main() { harness.Main(start) }

func start(cx *harness.Context) harness.Node {
	store := &Store{disk: cx.Disk}
	n := &Node{cx: cx, store: store, machine: &Machine{store: store}}
	n.Transport = &Transport{cx: cx, inbox: make(chan raft.RPC)}
	harness.Decode(cx.Parameters, &n.Parameters)
	store.isMonotonic = n.Monotonic
	if n.LateApply {
		n.machine.gate = &gate{permits: make(chan struct{}), crashed: cx.Crashed}
	}

	config := raft.DefaultConfig()
	config.LocalID = raft.ServerID(cx.ID)
	config.Logger = newLogger()
	config.TrailingLogs, config.MaxAppendEntries, config.PreVoteDisabled = n.Trailing, n.Batch, !n.Prevote
	config.SnapshotInterval, config.ShutdownOnRemove = 1000*time.Hour, false
	config.BatchApplyCh = n.BatchApply
	config.RestoreCommittedLogs = n.RestoresCommitted
	if store.term() == 0 {
		var members raft.Configuration
		for _, id := range cx.Nodes {
			members.Servers = append(members.Servers, raft.Server{ID: raft.ServerID(id), Address: raft.ServerAddress(id)})
		}
		harness.Check(raft.BootstrapCluster(config, store, store, store, n.Transport, members))
	}
	if !n.StoresVote {
		cx.Disk.Put("LastVoteTerm", uint64(0))
	}
	var err error
	n.raft, err = raft.NewRaft(config, n.machine, store, store, store, n.Transport)
	harness.Check(err)
	return n
}

// newLogger writes to stderr if splitbrain collects the log.
func newLogger() hclog.Logger {
	if os.Getenv("SPLITBRAIN_LOG") == "" {
		return hclog.NewNullLogger()
	}
	return hclog.New(&hclog.LoggerOptions{Output: os.Stderr, Level: hclog.Debug, DisableTime: true})
}

func (n *Node) Stop() { n.raft.Shutdown() }

func (n *Node) Timeout(event harness.Event) {
	id, address := raft.ServerID(event.Target), raft.ServerAddress(event.Target)
	switch event.Name {
	case "campaign":
		n.cx.SleepUntilSend(4*time.Second, "prevote", "vote")
	case "tick":
		time.Sleep(tick)
	case "fail_calls":
		n.cx.FailCalls(tick)
	case "apply":
		n.machine.gate.permits <- struct{}{}
	case "snapshot":
		go n.raft.Snapshot()
	case "transfer":
		go n.raft.LeadershipTransferToServer(id, address)
	case "add_voter":
		go n.raft.AddVoter(id, address, 0, 0)
	case "demote":
		go n.raft.DemoteVoter(id, 0, 0)
	case "remove":
		go n.raft.RemoveServer(id, 0, 0)
	default:
		harness.Fail("unknown event %s", event.Name)
	}
}

func (n *Node) Request(event harness.Event) {
	switch operation := event.Operation; event.Name {
	case "put":
		err := n.raft.Apply(command(operation.Key, *operation.Value), 0).Error()
		if err == nil {
			n.cx.Answer(operation, true)
		} else if errors.Is(err, raft.ErrNotLeader) || errors.Is(err, raft.ErrLeadershipTransferInProgress) {
			n.cx.Refuse(operation)
		}
	case "get":
		if n.prepareRead() == nil {
			n.cx.Answer(operation, n.machine.get(operation.Key))
		} else {
			n.cx.Refuse(operation)
		}
	default:
		harness.Fail("unknown event %s", event.Name)
	}
}

// prepareRead returns nil once the state machine should have every acknowledged write.
func (n *Node) prepareRead() error {
	term := n.store.term()
	if n.VerifyReads && n.barrierTerm.Load() == term {
		return n.raft.VerifyLeader().Error()
	}
	err := n.raft.Barrier(0).Error()
	if err == nil {
		n.barrierTerm.Store(term)
	}
	return err
}

func (n *Node) Enabled() []string {
	events := []string{"campaign"}
	if n.raft.State() == raft.Leader {
		events = []string{"tick", "put", "get", "transfer", "add_voter", "demote", "remove"}
	}
	if n.LateApply && n.machine.gate.isWaiting.Load() {
		events = append(events, "apply")
	}
	if n.cx.HasCalls(tick) {
		events = append(events, "fail_calls")
	}
	if n.machine.version() > n.store.newest().meta.Index {
		events = append(events, "snapshot")
	}
	return events
}

// View reports as committed the writes that the state machine has received.
func (n *Node) View() any {
	view := View{Leads: n.raft.State() == raft.Leader, Term: n.store.term(), Version: n.machine.version()}
	_, view.Follows = n.raft.LeaderWithID()
	view.Configurations = n.store.configurations()
	for _, server := range n.raft.GetConfiguration().Configuration().Servers {
		if server.Suffrage == raft.Voter {
			view.Voters = append(view.Voters, server.ID)
		} else {
			view.Learners = append(view.Learners, server.ID)
		}
	}
	for _, e := range n.store.wholeLog() {
		view.Log = append(view.Log, [2]any{e.Term, e.Content})
	}
	for _, e := range n.machine.entries() {
		view.Committed = append(view.Committed, [2]any{e.Index, [2]any{e.Term, e.Content}})
	}
	return view
}
