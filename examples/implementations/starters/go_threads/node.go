// A splitbrain driver for code with goroutines and timers. Replace election.go with your library,
// adapt this file, and keep harness/.
//
//	splitbrain check adapter.py --search hunt --out run.jsonl
//	go test
package main

import (
	"fmt"
	"time"

	"starter/harness"
)

func main() { harness.Main(start) }

// Node is a harness.Node, and the library's Transport and Store.
type Node struct {
	cx     *harness.Context
	server *Server
}

// View has fields of the adapter's view_class.
type View struct {
	Leads bool `json:"leads"`
	Term  int  `json:"term"`
}

func start(cx *harness.Context) harness.Node {
	n := &Node{cx: cx}
	n.server = NewServer(cx.ID, cx.Nodes, n, n)
	return n
}

func (n *Node) Stop() { n.server.Close() }

func (n *Node) Timeout(event harness.Event) {
	switch event.Name {
	case "campaign":
		n.cx.SleepUntilSend(time.Second, "request_vote")
	default:
		harness.Fail("unknown event %s", event.Name)
	}
}

// Request would pass event.Operation to the library, and then call cx.Answer or cx.Refuse.
func (n *Node) Request(event harness.Event) { harness.Fail("unknown event %s", event.Name) }

func (n *Node) Receive(message harness.Message) {
	var term int
	harness.Decode(message.Body, &term)
	granted := n.server.HandleRequestVote(message.From, term)
	n.cx.Reply(message, harness.NewMessage("vote", granted, fmt.Sprintf("vote(term %d, %v)", term, granted)))
}

func (n *Node) Enabled() []string {
	if _, leads := n.server.Status(); leads {
		return nil
	}
	return []string{"campaign"}
}

func (n *Node) View() any {
	term, leads := n.server.Status()
	return View{Leads: leads, Term: term}
}

func (n *Node) RequestVote(to string, term int) (granted bool, err error) {
	message := harness.NewMessage("request_vote", term, fmt.Sprintf("request_vote(term %d)", term))
	err = n.cx.Call(to, message, &granted)
	return granted, err
}

func (n *Node) Load() State      { return harness.Get[State](n.cx.Disk, "state") }
func (n *Node) Save(state State) { n.cx.Disk.Put("state", state) }
