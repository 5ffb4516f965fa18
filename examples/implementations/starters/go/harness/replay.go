package harness

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
)

// maxDeliveries limits the deliveries after one line, because nodes may exchange messages forever.
const maxDeliveries = 200

type header struct {
	cluster
	Format, Property string
	Version          int
	Recovery         struct {
		Core  []string
		Stage string
	}
}

// line is an input of an exported run. Round is positive in the rounds of a recovery phase.
type line struct {
	Step, Round int
	ID          string
	Input       input
	Answers     []object
}

func (l line) delivery() string {
	return canonical([]any{l.Input.From, l.ID, l.Input.Message})
}

// canonical returns JSON with sorted keys, as an exported run has them.
func canonical(value any) string {
	decoder := json.NewDecoder(bytes.NewReader(encode(value)))
	decoder.UseNumber()
	var tree any
	check(decoder.Decode(&tree))
	return string(encode(tree))
}

type replay struct {
	header
	hosts map[string]*host
	// lastDelivery has the last step that delivers each message.
	lastDelivery map[string]int
	sent         map[string]bool
	answers      []object
}

// Replay repeats an exported run, and panics if the bug is still there. Call it from a test.
func Replay[Disk any](path string, start func(*Context, *Disk) Node) {
	head, lines := readRun(path)
	r := replay{header: head, hosts: map[string]*host{}, lastDelivery: map[string]int{}, sent: map[string]bool{}}
	var recorded []object
	for _, l := range lines {
		r.lastDelivery[l.delivery()] = l.Step
		recorded = append(recorded, l.Answers...)
		if r.hosts[l.ID] == nil {
			r.hosts[l.ID] = newHost(start, r.cluster, l.ID)
		}
	}

	stop := stopIndex(lines)
	isJudged := strings.HasPrefix(r.Property, "no_panic")
	for index, l := range lines {
		if index == stop {
			breakpoint(l.Step)
		}
		if !r.isPossible(l) {
			fmt.Fprintf(os.Stderr, "skipped step %d, which is no longer possible\n", l.Step)
			continue
		}
		r.apply(l)
		if holds, isKnown := r.holds(); isKnown {
			isJudged = true
			if !holds {
				panic(fmt.Sprintf("%s is violated after step %d", r.Property, l.Step))
			}
		}
	}

	hasSameAnswers := canonical(r.answers) == canonical(recorded)
	switch {
	case r.Property == "linearizable":
		if hasSameAnswers {
			panic("linearizable is violated: the clients got the recorded answers")
		}
	case r.Property == "recovers" || strings.HasPrefix(r.Property, "recovers_"):
		clientWaits := hasSameAnswers && strings.HasPrefix(r.Recovery.Stage, "answer")
		if clientWaits || !r.hasRecovered() {
			panic(r.Property + " is violated: the cluster is still stuck")
		}
	case !isJudged:
		Fail("add the property %s to the node's method Holds", r.Property)
	}
}

func readRun(path string) (head header, lines []line) {
	data, err := os.ReadFile(path)
	check(err)
	in := json.NewDecoder(bytes.NewReader(data))
	if in.Decode(&head) != nil || head.Format != "splitbrain-run" || head.Version != 1 || !in.More() {
		Fail("%s is not a splitbrain run of version 1", path)
	}
	for in.More() {
		var l line
		if err := in.Decode(&l); err != nil {
			Fail("%s:%d: %v", path, len(lines)+2, err)
		}
		lines = append(lines, l)
	}
	return head, lines
}

func (r *replay) isPossible(l line) bool {
	switch in := l.Input; in.Type {
	case "message":
		return r.sent[l.delivery()]
	case "timeout", "request":
		enabled := r.hosts[l.ID].running().Enabled()
		variant := in.Name + "(" + in.Target + in.Operation.Key + ")"
		return slices.Contains(enabled, in.Name) || slices.Contains(enabled, variant)
	}
	return true
}

func (r *replay) apply(l line) {
	queue := []line{l}
	for i := 0; i < min(len(queue), maxDeliveries); i++ {
		h := r.hosts[queue[i].ID]
		h.apply(queue[i].Input)
		r.answers = append(r.answers, h.cx.answers...)
		for _, s := range h.cx.sends {
			next := line{ID: s.To, Input: input{Type: "message", From: queue[i].ID, Message: s.Message}}
			r.sent[next.delivery()] = true
			// Repaired code recovers with messages that are not in the file.
			isNew := r.lastDelivery[next.delivery()] <= l.Step
			if isNew && l.Round > 0 && slices.Contains(r.Recovery.Core, s.To) {
				queue = append(queue, next)
			}
		}
	}
}

// running returns those of the named nodes that are running, and their views.
func (r *replay) running(names []string) (nodes []Node, views []any) {
	for _, name := range names {
		if h := r.hosts[name]; h != nil && h.node != nil {
			nodes = append(nodes, h.node)
			views = append(views, h.node.View())
		}
	}
	return nodes, views
}

func (r *replay) holds() (holds, isKnown bool) {
	nodes, views := r.running(r.Nodes)
	if r.Property == "election_safety" {
		return electionSafety(views), true
	}
	for _, node := range nodes {
		if judge, canJudge := node.(Judge); canJudge {
			return judge.Holds(r.Property, views)
		}
	}
	return false, false
}

func electionSafety(views []any) bool {
	terms := map[string]bool{}
	for _, view := range Decode[[]object](encode(views)) {
		if view["leads"] == true {
			term := canonical(view["term"])
			if terms[term] {
				return false
			}
			terms[term] = true
		}
	}
	return true
}

func (r *replay) hasRecovered() bool {
	nodes, views := r.running(r.Recovery.Core)
	return slices.ContainsFunc(nodes, func(node Node) bool {
		recoverer, canJudge := node.(Recoverer)
		if !canJudge {
			Fail("give the node a method Recovered to replay a stuck cluster")
		}
		return recoverer.Recovered(views)
	})
}
