package harness

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// downtime passes on a node's clock between a crash and the restart.
const downtime = time.Second

// huntEpoch is the time of a node's first start in a hunt. A bubble begins in 2000, which is before
// any time that a package reads during its initialization, and before the epochs of ID generators.
var huntEpoch = time.Date(2036, time.January, 1, 0, 0, 0, 0, time.UTC)

// mode selects the random numbers and clocks. A run replays only in the mode that recorded it.
type mode struct {
	// isVaried is set in hunts: draws differ between inputs, and clocks begin at huntEpoch.
	isVaried bool
	// resetsClock sets the clock back at each restart, as splitbrain 0.5.0 did.
	resetsClock bool
}

type cluster struct {
	Nodes      []string
	Parameters json.RawMessage
}

type input struct {
	Event
	Type, From string
	Message    Message
}

type reply struct {
	Continue bool     `json:"continue"`
	View     any      `json:"view"`
	Enabled  []string `json:"enabled"`
	Sends    []send   `json:"sends,omitempty"`
	Answers  []answer `json:"answers,omitempty"`
	Plans    int      `json:"plans,omitempty"`
}

// host runs one node in its own synctest bubble, and so with its own clock. Between inputs, the bubble
// waits on a channel that was made outside it. That is not a durable block, so its clock stands still.
type host struct {
	cluster
	mode
	t     *testing.T
	start Start
	id    string
	seeds *seeds
	boots int
	disk  *Disk
	cx    *Context
	node  Node
	work  chan func()
	done  chan any
	// bootTime is the time of the next start.
	bootTime time.Time
}

func newHost(t *testing.T, start Start, c cluster, m mode, id string) *host {
	var parameters struct{ Schedule int64 }
	Decode(cmp.Or(string(c.Parameters), "{}"), &parameters)
	seed := 100*parameters.Schedule + int64(slices.Index(c.Nodes, id)) + 1
	h := &host{cluster: c, mode: m, t: t, start: start, id: id, seeds: newSeeds(seed)}
	h.disk = &Disk{values: map[string]any{}}
	if m.isVaried {
		h.bootTime = huntEpoch
	}
	return h
}

func (h *host) openBubble() {
	work := make(chan func())
	done := make(chan any)
	h.work = work
	h.done = done
	go func() {
		// synctest panics here if the bubble's goroutines are blocked forever.
		defer func() { done <- recover() }()
		synctest.Test(h.t, func(*testing.T) {
			time.Sleep(time.Until(h.bootTime))
			for f := range work {
				f()
				synctest.Wait()
				done <- nil
			}
		})
	}()
}

// do runs f in the bubble, and returns when all goroutines there are blocked.
func (h *host) do(f func()) {
	emptyPools()
	h.work <- f
	if problem := <-h.done; problem != nil {
		Fail("%s: Start, Timeout, View or Enabled never returns: %v", h.id, problem)
	}
}

// await keeps the testing package out of the stack and the message of a panic.
func await(f func()) {
	returned := make(chan struct{})
	go func() { f(); close(returned) }()
	<-returned
}

func (h *host) crash() {
	if h.node == nil {
		return
	}
	h.disk = &Disk{values: maps.Clone(h.disk.values)}
	fmt.Fprint(monitorInput, stopBegins)
	h.do(func() {
		if !h.resetsClock {
			h.bootTime = time.Now().Add(downtime)
		}
		close(h.cx.Crashed)
		go h.node.Stop()
		time.Sleep(time.Minute)
	})
	// Any goroutines that remain are abandoned.
	close(h.work)
	<-h.done
	fmt.Fprint(monitorInput, stopEnds)
	h.node = nil
}

func (h *host) apply(in input) {
	if in.Type == "start" {
		h.crash()
		h.openBubble()
	} else if h.node == nil {
		Fail("%s has not started", h.id)
	} else {
		h.cx.sends = nil
		h.cx.answers = nil
	}
	h.do(func() {
		h.seeds.install()
		h.dispatch(in)
	})
	if h.isVaried {
		h.seeds.advance()
	}
}

func (h *host) dispatch(in input) {
	switch in.Type {
	case "start":
		h.boots++
		h.cx = &Context{
			ID: h.id, Nodes: h.Nodes, Parameters: string(h.Parameters), Disk: h.disk, boot: h.boots,
			Crashed: make(chan struct{}), sent: make(chan struct{}, 1), counts: map[string]int{},
		}
		await(func() { h.node = h.start(h.cx) })
	case "timeout":
		await(func() { h.node.Timeout(in.Event) })
	case "request":
		go h.node.Request(in.Event)
	case "message":
		if in.Message.From = in.From; in.Message.Reply {
			h.cx.complete(in.Message, func(c call) bool { return c.name == in.Message.Call })
		} else {
			go h.node.Receive(in.Message)
		}
	default:
		Fail("unknown input %s", in.Type)
	}
}

// observe describes the node after its last input.
func (h *host) observe() reply {
	if h.node == nil {
		Fail("%s has not started", h.id)
	}
	r := reply{Continue: true}
	r.Sends, r.Answers = h.output()
	h.do(func() {
		r.View = h.node.View()
		r.Enabled = h.node.Enabled()
	})
	return r
}

// output returns that of the last input. Sorting hides the order of the node's goroutines.
func (h *host) output() ([]send, []answer) {
	// One-way messages have no Call, and so keep their order, as a FIFO network requires.
	slices.SortStableFunc(h.cx.sends, func(a, b send) int {
		return cmp.Or(cmp.Compare(a.To, b.To), cmp.Compare(a.Message.Call, b.Message.Call))
	})
	slices.SortFunc(h.cx.answers, func(a, b answer) int { return cmp.Compare(a["id"].(string), b["id"].(string)) })
	return h.cx.sends, h.cx.answers
}
