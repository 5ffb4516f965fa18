// A splitbrain driver for a key-value store on etcd's raft. It has no state keys, so it serves only hunts.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"math"
	"slices"
	"strings"

	"go.etcd.io/raft/v3"
	"starter/harness"
)

type parameters struct {
	PreVote       bool `json:"pre_vote"`
	CheckQuorum   bool `json:"check_quorum"`
	ConfirmsReads bool `json:"confirms_reads"`
	AwaitsIndex   bool `json:"awaits_index"`
	StepsDown     bool `json:"steps_down"`
	Config        string
	Joint         bool
	Changes       *int // Only membership.py has it.

	ElectionTicks       int `json:"election_ticks"`
	Inflight            int
	MessageBytes        uint64 `json:"message_bytes"`
	ApplyBytes          uint64 `json:"apply_bytes"`
	UncommittedBytes    uint64 `json:"uncommitted_bytes"`
	LimitsInflightBytes bool   `json:"limits_inflight_bytes"`
	Forwards            bool
	LateFlush           bool `json:"late_flush"`
	LateApply           bool `json:"late_apply"`
}

type object = map[string]any

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// Raft's ids count from 1, and 0 is nobody.
type names []string

func (all names) id(name string) uint64 { return uint64(slices.Index(all, name) + 1) }

func (all names) name(id uint64) any {
	if id == raft.None {
		return nil
	}
	return all[id-1]
}

func (all names) list(ids []uint64) []any {
	found := []any{}
	for _, id := range ids {
		found = append(found, all.name(id))
	}
	return found
}

type disk struct{ storage *raft.MemoryStorage }

func main() { harness.Main(start) }

func start(cx *harness.Context, d *disk) harness.Node {
	if d.storage == nil {
		d.storage = newDisk(len(cx.Nodes))
	}
	n := &node{
		parameters: harness.Decode[parameters](cx.Parameters),
		cx:         cx,
		id:         uint64(cx.ID),
		disk:       d.storage,
	}
	n.start()
	n.finishInput()
	return n
}

func (n *node) Receive(_ int, wire json.RawMessage) {
	n.receive(decode(harness.Decode[[]byte](wire)))
	n.finishInput()
}

// Event ignores the errors by which raft drops a proposal.
func (n *node) Event(event harness.Event) {
	target := names(n.cx.Nodes).id(event.Target)
	switch event.Name {
	case "flush":
		n.flush()
	case "apply":
		n.applyCommitted()
	case "put", "get", "compare_and_set":
		op := event.Operation
		n.call(&operation{ID: op.ID, Name: event.Name, Key: op.Key, Value: op.Value, Expected: op.Expected})
	case "retry":
		_ = n.submit(n.overdue())
	case "campaign":
		n.campaign()
	case "heartbeat":
		n.raw.Tick()
	case "compact":
		n.compact()
	case "snapshot_failed":
		n.raw.ReportSnapshot(target, raft.SnapshotFailure)
	case "unreachable":
		n.raw.ReportUnreachable(target)
	case "transfer":
		n.raw.TransferLeader(target)
	case "add", "demote", "remove":
		kind := map[string]string{"add": "v", "demote": "l", "remove": "r"}[event.Name]
		_ = n.raw.ProposeConfChange(newChange(fmt.Sprint(kind, target), n.Joint))
	default:
		harness.Fail("unknown event %s", event.Name)
	}
	n.finishInput()
}

func (n *node) Enabled() (events []string) {
	all := names(n.cx.Nodes)
	allow := func(condition bool, more ...string) {
		if condition {
			events = append(events, more...)
		}
	}
	status, leads := n.raw.Status(), n.leads()
	allow(!leads, "campaign")
	allow(leads, "heartbeat")
	allow(len(n.appends) > 0, "flush")
	allow(n.canApply(), "apply")
	allow(leads && n.Changes != nil, "add", "demote", "remove")
	allow(status.Lead != raft.None, "put", "get", "compare_and_set")
	allow(status.Lead != raft.None && n.overdue() != nil, "retry")
	allow(n.appliedIndex() >= must(n.disk.FirstIndex()), "compact")
	for _, peer := range all {
		progress, isTracked := status.Progress[all.id(peer)]
		allow(isTracked && all.id(peer) != n.id, "transfer("+peer+")", "unreachable("+peer+")")
		allow(progress.PendingSnapshot != 0, "snapshot_failed("+peer+")")
	}
	return events
}

// describe returns the id of the operation in an entry, or in the context of a read.
func describe(data []byte) string {
	var op struct{ ID string }
	if json.Unmarshal(data, &op) != nil {
		return string(data)
	}
	return op.ID
}

func (n *node) View() any {
	all := names(n.cx.Nodes)
	entries := slices.Clone(n.applied)
	if last := must(n.disk.LastIndex()); last > n.appliedIndex() {
		for _, stored := range must(n.disk.Entries(n.appliedIndex()+1, last+1, math.MaxUint64)) {
			entries = append(entries, entryOf(stored))
		}
	}
	shown, committed := []any{}, []any{}
	for i, e := range entries {
		content := describe(e.Data)
		if e.IsChange {
			content = fmt.Sprintf("change %x", e.Data)
		}
		shown = append(shown, []any{e.Term, content})
		if i < len(n.applied) {
			committed = append(committed, []any{i + 1, shown[i]})
		}
	}
	// A crash may lose a term that is not yet flushed, so the view shows neither it nor its leader.
	term, vote, _ := storedState(n.disk)
	leader := n.raw.Status().Lead
	if term != currentTerm(n.raw) {
		leader = raft.None
	}
	view := object{
		"leads": n.leads() && leader == n.id, "term": term, "follows": all.name(leader), "voted": all.name(vote),
		"log": shown, "version": len(committed), "committed": committed,
	}
	if n.Changes != nil {
		incoming, outgoing := votersOf(n.members)
		view["voters"], view["outgoing"] = all.list(incoming), all.list(outgoing)
		view["learners"] = all.list(learnersOf(n.members))
	}
	return view
}

// finishInput handles every Ready, and sends the resulting messages.
func (n *node) finishInput() {
	n.settle()
	// Old releases send in the order of a map.
	slices.SortStableFunc(n.sent, func(a, b message) int { return int(receiver(a)) - int(receiver(b)) })
	for _, m := range n.sent {
		_, label, _ := strings.Cut(raft.DescribeMessage(m, describe), " ") // Without "1->2".
		label, _, _ = strings.Cut(label, "Snapshot:")
		if len(m.Context) > 0 {
			label += fmt.Sprintf(" Context:%q", strings.TrimRight(string(m.Context), "\x00"))
		}
		n.cx.Send(int(receiver(m)), encode(m), label)
	}
	n.sent = nil
}
