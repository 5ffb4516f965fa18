package harness

import "encoding/json"

type input struct {
	Event
	Type, From string
	Message    json.RawMessage
}

// host has a disk, and its node unless that has crashed.
type host struct {
	cx    *Context
	node  Node
	start func() Node
	wipe  func()
}

func newHost[Disk any](start func(*Context, *Disk) Node, c cluster, name string) *host {
	cx := &Context{cluster: c, ID: c.IDOf(name)}
	disk := new(Disk)
	return &host{
		cx:    cx,
		start: func() Node { return start(cx, disk) },
		wipe:  func() { disk = new(Disk) },
	}
}

func (h *host) running() Node {
	if h.node == nil {
		Fail("the node has not started")
	}
	return h.node
}

func (h *host) apply(in input) {
	h.cx.sends = nil
	h.cx.answers = nil
	switch in.Type {
	case "start":
		h.node = h.start()
	case "timeout", "request":
		h.running().Event(in.Event)
	case "message":
		h.running().Receive(h.cx.IDOf(in.From), in.Message)
	case "crash":
		h.node = nil
	case "wipe":
		h.node = nil
		h.wipe()
	default:
		Fail("unknown input %s", in.Type)
	}
}
