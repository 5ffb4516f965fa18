package harness

// This file makes a host a walkHost.

import (
	"bytes"
	"encoding/json"
	"slices"
)

type payload = json.RawMessage

func (h *host) boot() {
	h.apply(input{Type: "start"})
}

func (h *host) fire(eventType string, event Event) {
	h.apply(input{Type: eventType, Event: event})
}

func (h *host) receive(sender int, message payload) {
	// The node may change the bytes, which a duplicate shares.
	h.apply(input{Type: "message", From: h.cx.Nodes[sender], Message: slices.Clone(message)})
}

func (h *host) output() ([]envelope, []object) {
	messages := make([]envelope, len(h.cx.sends))
	for index, s := range h.cx.sends {
		messages[index] = envelope{payload: s.Message, label: labelOf(s), receiver: h.cx.IDOf(s.To) - 1}
	}
	return messages, h.cx.answers
}

// labelOf returns a text with the same first word as the label that a trace shows.
func labelOf(s send) string {
	if s.Label != "" {
		return s.Label
	}
	// The usual message begins with its type, and needs no decoding.
	if rest, hasType := bytes.CutPrefix(s.Message, []byte(`{"type":"`)); hasType {
		return string(rest)
	}
	var members object
	if s.Message[0] == '{' && json.Unmarshal(s.Message, &members) == nil {
		for _, tag := range []string{"type", "kind"} {
			if name, isString := members[tag].(string); isString {
				return name
			}
		}
	}
	return string(s.Message)
}

func (h *host) enabled() []string { return h.running().Enabled() }

func (h *host) view() any { return h.running().View() }

// discard has nothing to stop, because a node has no goroutines.
func (h *host) discard() {}
