// A splitbrain driver for a key-value store on etcd's raft. It has no state keys, so it serves only hunts.
package main

import (
	"encoding/json"
	"fmt"
	"log"
	"math"
	"os"
	"slices"
	"strings"

	"go.etcd.io/raft/v3"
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

type input struct {
	Type, Name, Target string
	Message            []byte
	Operation          operation
}

type request struct {
	ID         string
	Nodes      names
	Continue   bool
	Parameters parameters
	Inputs     []input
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

// step ignores the errors by which raft drops a proposal, or a message from a removed node.
func (n *node) step(in input, target uint64) {
	n.sent, n.answers = nil, nil
	switch in.Type + " " + in.Name {
	case "start ":
		n.start()
	case "message ":
		n.receive(decode(in.Message))
	case "timeout flush":
		n.flush()
	case "timeout apply":
		n.applyCommitted()
	case "request put", "request get", "request compare_and_set":
		in.Operation.Name = in.Name
		n.call(&in.Operation)
	case "timeout retry":
		_ = n.submit(n.overdue())
	case "timeout campaign":
		n.campaign()
	case "timeout heartbeat":
		n.raw.Tick()
	case "timeout compact":
		n.compact()
	case "timeout snapshot_failed":
		n.raw.ReportSnapshot(target, raft.SnapshotFailure)
	case "timeout unreachable":
		n.raw.ReportUnreachable(target)
	case "timeout transfer":
		n.raw.TransferLeader(target)
	case "timeout add", "timeout demote", "timeout remove":
		kind := map[string]string{"add": "v", "demote": "l", "remove": "r"}[in.Name]
		_ = n.raw.ProposeConfChange(newChange(fmt.Sprint(kind, target), n.Joint))
	default:
		log.Fatalf("unknown input: %s %s", in.Type, in.Name)
	}
	n.settle()
}

func (n *node) enabled(all names) (events []string) {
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

func (n *node) view(all names) object {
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

func (n *node) sends(all names) (sends []object) {
	// Old releases send in the order of a map.
	slices.SortStableFunc(n.sent, func(a, b message) int { return int(receiver(a)) - int(receiver(b)) })
	for _, m := range n.sent {
		_, label, _ := strings.Cut(raft.DescribeMessage(m, describe), " ") // Without "1->2".
		label, _, _ = strings.Cut(label, "Snapshot:")
		if len(m.Context) > 0 {
			label += fmt.Sprintf(" Context:%q", strings.TrimRight(string(m.Context), "\x00"))
		}
		sends = append(sends, object{"to": all.name(receiver(m)), "message": encode(m), "label": label})
	}
	return sends
}

func main() {
	nodes := map[string]*node{}
	for in, out := json.NewDecoder(os.Stdin), json.NewEncoder(os.Stdout); in.More(); {
		var q request
		check(in.Decode(&q))
		if !q.Continue {
			nodes[q.ID] = &node{parameters: q.Parameters, id: q.Nodes.id(q.ID), disk: newDisk(len(q.Nodes))}
		}
		n := nodes[q.ID]
		for _, input := range q.Inputs {
			n.step(input, q.Nodes.id(input.Target))
		}
		check(out.Encode(object{
			"continue": true, "view": n.view(q.Nodes), "enabled": n.enabled(q.Nodes),
			"sends": n.sends(q.Nodes), "answers": n.answers,
		}))
	}
}
