package harness

// A plan is a list of ops, by which the checker takes many steps of a walk in one request. The files
// plan_*.go port splitbrain's search/hunt/plans/interpreter.py, and must make the same draws in the
// same order. Both harnesses for Go use them; walk_host.go connects them to this one.

import (
	"math"
	"slices"
)

// op has the members of all ops, which search/hunt/plans/ops.py describes.
type op struct {
	Op        string `json:"op"`
	Events    []int  `json:"events"`
	Nodes     []int  `json:"nodes"`
	Senders   []int  `json:"senders"`
	Count     int    `json:"count"`
	Until     string `json:"until"`
	Watch     []int  `json:"watch"`
	All       bool   `json:"all"`
	Wipe      bool   `json:"wipe"`
	Age       int    `json:"age"`
	Reorder   int    `json:"reorder"`
	Delay     int    `json:"delay"`
	Duplicate int    `json:"duplicate"`
	Ops       []op   `json:"ops"`
	Weights   []int  `json:"weights"`
	Steps     []step `json:"steps"`
}

func (w *walk) run(o *op) {
	switch o.Op {
	case "fire":
		w.fire(o)
	case "deliver":
		w.deliver(o)
	case "hold":
		for _, m := range w.network.selected(o, 0, math.MaxInt) {
			m.age++
		}
	case "release":
		messages := w.network.selected(o, 0, math.MaxInt)
		for _, m := range messages[min(o.Count, len(messages)):] {
			m.age = 0
		}
	case "slow":
		w.network.setSlowPercentage(o.Delay)
	case "prompt":
		for _, index := range o.Nodes {
			n := w.node(index)
			n.promptEvents = o.Events
			w.firePromptEvents(n)
		}
	case "reboot":
		index := o.Nodes[w.draws.below(len(o.Nodes))]
		w.reboot(w.node(index), o.Wipe)
	case "repeat":
		w.repeat(o)
	case "look":
		w.look()
	case "replay":
		for _, s := range o.Steps {
			w.replay(s)
		}
	case "lift":
		w.isLifted = true
	default:
		Fail("unknown op %s", o.Op)
	}
}

func (w *walk) fire(o *op) {
	type pair struct{ event, node int }
	// A constant capacity keeps the usual list on the stack.
	pairs := make([]pair, 0, 64)
	for _, node := range o.Nodes {
		for _, event := range o.Events {
			pairs = append(pairs, pair{event, node})
		}
	}
	for len(pairs) > 0 {
		index := w.draws.below(len(pairs))
		n := w.node(pairs[index].node)
		if w.takeEvent(pairs[index].event, n) {
			w.firePromptEvents(n)
			if !o.All {
				return
			}
		}
		pairs = slices.Delete(pairs, index, index+1)
	}
}

func (w *walk) deliver(o *op) {
	before := w.progress(o)
	maxAge := 0
	if o.Age > 0 {
		maxAge = math.MaxInt
	}
	for i := 0; i < o.Count; i++ {
		messages := w.network.selected(o, o.Age, maxAge)
		if len(messages) == 0 || w.isSpent() || w.isDone(o, before) {
			return
		}
		m := messages[0]
		if w.draws.chance(o.Reorder) {
			m = messages[w.draws.below(len(messages))]
		}
		if w.draws.chance(o.Delay) {
			m.age++
			continue
		}
		w.clearChannel(m)
		if w.draws.chance(o.Duplicate) {
			w.duplicate(m, w.draws.below(2))
		}
		w.takeDelivery(m)
	}
}

func (w *walk) repeat(o *op) {
	before := w.progress(o)
	for i := 0; i < o.Count; i++ {
		parts := o.Ops
		if len(o.Weights) > 0 {
			index := w.draws.weighted(o.Weights)
			parts = parts[index : index+1]
		}
		for index := range parts {
			if w.isDone(o, before) {
				return
			}
			w.run(&parts[index])
		}
	}
}

func (w *walk) replay(s step) {
	w.nextNumber = max(w.nextNumber, s[stepNumber])
	switch code := s[stepCode]; code {
	case codeLook:
		w.look()
	case codeReboot, codeWipe:
		w.reboot(w.node(s[stepNode]), code == codeWipe)
	case codeDeliver, codeDuplicate:
		m := w.network.find(s[stepNode], s[stepOrigin], s[stepOrdinal])
		if m == nil {
			return
		}
		w.clearChannel(m)
		if code == codeDuplicate {
			w.duplicate(m, 0)
		} else {
			w.takeDelivery(m)
		}
	default:
		w.takeEvent(code, w.node(s[stepNode]))
	}
}

// isDone evaluates the condition of an op. before is its progress when it began.
func (w *walk) isDone(o *op, before int) bool {
	switch o.Until {
	case "leads":
		return w.anyLeads(o.Watch)
	case "follows":
		return !w.anyLeads(o.Watch)
	case "commits", "stepped":
		return w.progress(o) > before
	case "answered":
		return w.caller == nil || w.caller.isAnswered()
	}
	return false
}

// progress returns the number whose rise ends an op, if its condition has one.
func (w *walk) progress(o *op) int {
	if o.Until != "commits" {
		return w.stepCount
	}
	sum := 0
	for _, index := range o.Watch {
		sum += w.node(index).status().version
	}
	return sum
}

func (w *walk) anyLeads(nodes []int) bool {
	return slices.ContainsFunc(nodes, func(index int) bool { return w.node(index).status().leads })
}

// draws is the state of Knuth's linear congruential generator for MMIX.
type draws uint64

func (d *draws) below(size int) int {
	if size <= 0 {
		Fail("a plan draws from an empty list")
	}
	*d = *d*6364136223846793005 + 1442695040888963407
	return int(*d>>33) % size
}

// chance draws nothing for a percentage of 0.
func (d *draws) chance(percentage int) bool {
	return percentage > 0 && d.below(100) < percentage
}

func (d *draws) weighted(weights []int) int {
	sum := 0
	for _, weight := range weights {
		sum += weight
	}
	rest := d.below(sum)
	index := 0
	for rest >= weights[index] {
		rest -= weights[index]
		index++
	}
	return index
}
