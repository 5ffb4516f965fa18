// One server: a RawNode, its disk and its state machine.

package main

import (
	"encoding/json"
	"fmt"
	"io"
	"log"
	"os"
	"slices"
	"strings"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

// Unlimited retries would append entries faster than slow storage handles them.
const maxAsyncAttempts = 3

type entry struct {
	Term     uint64
	IsChange bool
	Data     []byte
}

type node struct {
	parameters
	store
	backlog
	id      uint64
	disk    *raft.MemoryStorage
	config  *raft.Config
	raw     *raft.RawNode
	members *pb.ConfState
	applied []entry // From index 2. A snapshot contains them all, so that properties see whole logs.
	sent    []message
}

func newDisk(size int) *raft.MemoryStorage {
	var voters []uint64
	for i := range size {
		voters = append(voters, uint64(i+1))
	}
	disk := raft.NewMemoryStorage()
	check(disk.ApplySnapshot(firstSnapshot(voters)))
	return disk
}

func newConfig(id uint64, disk raft.Storage) *raft.Config {
	return &raft.Config{
		ID: id, Storage: disk, ElectionTick: 10, HeartbeatTick: 1, MaxSizePerMsg: 1 << 20, MaxInflightMsgs: 8,
		Logger: newLogger(),
	}
}

// newLogger writes to stderr if splitbrain collects the log.
func newLogger() raft.Logger {
	output := io.Discard
	if os.Getenv("SPLITBRAIN_LOG") != "" {
		output = os.Stderr
	}
	return &raft.DefaultLogger{Logger: log.New(output, "", 0)}
}

// configure sets a field of raft.Config by name, because not every release has it.
func (n *node) configure(name, value string) {
	decoder := json.NewDecoder(strings.NewReader(fmt.Sprintf("{%q: %s}", name, value)))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(n.config); err != nil {
		log.Fatalf("cannot set raft.Config.%s to %q: %v", name, value, err)
	}
}

func (n *node) setConfig() {
	n.config = newConfig(n.id, n.disk)
	n.config.PreVote, n.config.CheckQuorum = n.PreVote, n.CheckQuorum
	n.config.ElectionTick = n.ElectionTicks
	n.config.MaxInflightMsgs = n.Inflight
	n.config.MaxSizePerMsg = n.MessageBytes
	if n.ApplyBytes > 0 {
		n.configure("MaxCommittedSizePerReady", fmt.Sprint(n.ApplyBytes))
	}
	if n.UncommittedBytes > 0 {
		n.configure("MaxUncommittedEntriesSize", fmt.Sprint(n.UncommittedBytes))
	}
	if !n.Forwards {
		n.configure("DisableProposalForwarding", "true")
	}
	if n.isAsync() {
		n.configure("AsyncStorageWrites", "true")
	}
	if n.StepsDown {
		n.configure("StepDownOnRemoval", "true")
	}
	for setting := range strings.FieldsSeq(n.Config) {
		name, value, _ := strings.Cut(setting, "=")
		n.configure(name, value)
	}
	if n.LimitsInflightBytes && !strings.Contains(n.Config, "MaxInflightBytes") {
		n.configure("MaxInflightBytes", fmt.Sprint(n.config.MaxSizePerMsg))
	}
}

func (n *node) start() {
	n.setConfig()
	n.raw = newRawNode(n.config)
	n.restore(must(n.disk.Snapshot()))
}

func (n *node) leads() bool          { return n.raw.Status().RaftState == raft.StateLeader }
func (n *node) appliedIndex() uint64 { return uint64(len(n.applied) + 1) }

// campaign ends the leader's lease, and starts an election. Tick would do that at a random time.
func (n *node) campaign() {
	for range n.config.ElectionTick {
		n.raw.TickQuiesced()
	}
	if slices.Contains(slices.Concat(votersOf(n.members)), n.id) {
		check(n.raw.Campaign())
	}
}

func (n *node) call(op *operation) {
	n.waiting = append(n.waiting, op)
	if op.Name == "get" && !n.ConfirmsReads && n.leads() {
		op.readIndex = n.appliedIndex()
	} else if n.submit(op) != nil {
		n.stopWaiting(op.ID)
		n.cx.Refuse(op.ID)
	}
}

// submit uses the same context for each attempt at a get.
func (n *node) submit(op *operation) error {
	op.attempts++
	if op.Name != "get" {
		return n.raw.Propose(must(json.Marshal(op)))
	}
	n.raw.ReadIndex([]byte(op.ID))
	return nil
}

// overdue returns the oldest operation that raft may have dropped, or nil.
func (n *node) overdue() *operation {
	for _, op := range n.waiting {
		isAbandoned := n.isAsync() && op.attempts >= maxAsyncAttempts
		if op.readIndex == 0 && !isAbandoned {
			return op
		}
	}
	return nil
}

func (n *node) apply(e entry) {
	n.applied = append(n.applied, e)
	if !e.IsChange && len(e.Data) > 0 {
		n.write(e.Data)
	}
}

func (n *node) restore(s snapshot) {
	var entries []entry
	check(json.Unmarshal(s.Data, &entries))
	n.members, n.applied, n.values, n.done = membersOf(s), nil, object{}, map[string]bool{}
	for _, e := range entries {
		n.apply(e)
	}
}

func (n *node) compact() {
	must(n.disk.CreateSnapshot(n.appliedIndex(), n.members, must(json.Marshal(n.applied))))
	check(n.disk.Compact(n.appliedIndex()))
}
