// A splitbrain driver. Replace the toy with calls to your library.
//
//	splitbrain check adapter.py --search hunt --out run.jsonl
//	go run . run.jsonl
package main

import (
	"encoding/json"
	"fmt"
	"slices"

	"starter/harness"
)

func main() { harness.Main(start) }

// This toy has four planted bugs. It elects a leader, which serves one operation
// at a time, and answers once every node has it in its log.

// Disk is everything that survives a crash.
type Disk struct {
	term, voted int
	log         []harness.Operation
}

// Node is a harness.Node.
type Node struct {
	cx          *harness.Context
	hasClients  bool
	disk        *Disk
	term, voted int
	votes       map[int]bool
	// acks has the nodes that have stored the pending operation, or is nil.
	acks    map[int]bool
	applied int
}

// Message can be any type that encoding/json supports, such as []byte.
type Message struct {
	Type  string              `json:"type"`
	Term  int                 `json:"term"`
	Log   []harness.Operation `json:"log,omitempty"`
	Index int                 `json:"index,omitempty"`
}

// View has fields of the adapter's view_class.
type View struct {
	Leads   bool    `json:"leads"`
	Term    int     `json:"term"`
	Voted   *string `json:"voted"`
	Version any     `json:"version,omitempty"`
}

// start starts or restarts the node from its disk.
func start(cx *harness.Context, disk *Disk) harness.Node {
	parameters := harness.Decode[map[string]any](cx.Parameters)
	hasClients := parameters["has_clients"] == true
	return &Node{cx: cx, hasClients: hasClients, disk: disk, term: disk.term, voted: disk.voted}
}

// Event runs a @timeout or @request of the adapter.
func (n *Node) Event(event harness.Event) {
	switch event.Name {
	case "campaign":
		n.store(n.term+1, n.cx.ID)
		n.votes = map[int]bool{n.cx.ID: true}
		n.broadcast("request_vote", nil)
	case "heartbeat":
		// Planted bug: a lost append is never sent again. Broadcast as in propose to fix it.
		n.broadcast("heartbeat", nil)
	case "put":
		n.propose(event.Operation)
	case "get":
		// Planted bug: a new leader has not applied earlier writes. Propose the read to fix it.
		n.execute(event.Operation)
	default:
		harness.Fail("unknown event %s", event.Name)
	}
}

func (n *Node) broadcast(kind string, log []harness.Operation) {
	for _, peer := range n.cx.Peers() {
		n.cx.Send(peer, Message{Type: kind, Term: n.term, Log: log}, "")
	}
}

func (n *Node) propose(operation harness.Operation) {
	n.disk.log = append(n.disk.log, operation)
	n.acks = map[int]bool{n.cx.ID: true}
	n.broadcast("append", n.disk.log)
}

// execute answers a put with true, and a get with the latest value or nil.
func (n *Node) execute(operation harness.Operation) {
	if operation.Value != nil {
		n.cx.Answer(operation.ID, true)
		return
	}
	var value any
	for _, entry := range n.disk.log[:min(n.applied, len(n.disk.log))] {
		if entry.Key == operation.Key && entry.Value != nil {
			value = entry.Value
		}
	}
	n.cx.Answer(operation.ID, value)
}

func (n *Node) Receive(from int, wire json.RawMessage) {
	message := harness.Decode[Message](wire)
	if message.Term < n.term {
		return
	}
	if message.Term > n.term {
		n.store(message.Term, 0)
		n.votes = nil
		n.acks = nil
	}
	if message.Type == "request_vote" && n.voted == 0 {
		n.store(n.term, from)
		n.cx.Send(from, Message{Type: "vote", Term: n.term}, "")
	} else if message.Type == "vote" && n.votes != nil {
		// Planted bug: the network can duplicate a vote. Delete the panic to fix it.
		if n.votes[from] {
			panic("a node voted twice")
		}
		n.votes[from] = true
	} else if message.Type == "append" {
		// A late append must not shorten the log.
		index := len(message.Log)
		if index > len(n.disk.log) || !slices.Equal(n.disk.log[:index], message.Log) {
			n.disk.log = message.Log
			n.acks = nil
		}
		n.cx.Send(from, Message{Type: "ack", Term: n.term, Index: index}, "")
	} else if message.Type == "ack" && n.acks != nil && message.Index == len(n.disk.log) {
		n.acks[from] = true
		if len(n.acks) == len(n.cx.Nodes) {
			n.acks = nil
			n.applied = message.Index
			n.execute(n.disk.log[message.Index-1])
		}
	}
}

func (n *Node) store(term, voted int) {
	n.term = term
	n.voted = voted
	n.disk.term = term
	// Planted bug: the vote is not stored. Replace 0 with voted to fix it.
	n.disk.voted = 0
}

func (n *Node) leads() bool { return 2*len(n.votes) > len(n.cx.Nodes) }

// Enabled returns the events that can occur now.
func (n *Node) Enabled() (events []string) {
	if !n.leads() {
		events = append(events, "campaign")
	} else if n.hasClients {
		events = append(events, "heartbeat")
		if n.acks == nil {
			events = append(events, "put", "get")
		}
	}
	return events
}

func (n *Node) View() any {
	view := View{Leads: n.leads(), Term: n.term, Voted: n.cx.Name(n.voted)}
	if n.hasClients {
		view.Version = len(n.disk.log)
	}
	return view
}

// State returns the whole state of the node and of its disk, without addresses.
// Only an exhaustive search needs it, so you may delete it.
func (n *Node) State() (node, disk string) {
	node = fmt.Sprintf("term:%d voted:%d votes:%v acks:%v applied:%d", n.term, n.voted, n.votes, n.acks, n.applied)
	return node, fmt.Sprintf("%+v", *n.disk)
}

// Recovered reports whether, at the end of a replay, the node accepts writes and the core has caught up with it.
func (n *Node) Recovered(core []any) bool {
	for _, each := range core {
		if view := each.(View); view.Term != n.term || view.Version != len(n.disk.log) {
			return false
		}
	}
	return slices.Contains(n.Enabled(), "put")
}
