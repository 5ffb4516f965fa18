// The state machine, and the operations that clients have sent to this node. A crash loses both.

package main

import (
	"encoding/json"
	"slices"

	"starter/harness"
)

type operation struct {
	ID, Name, Key   string
	Value, Expected any
	readIndex       uint64 // 0 until raft has confirmed a get.
	attempts        int
}

type store struct {
	values  map[string]any
	done    map[string]bool
	waiting []*operation
	cx      *harness.Context
}

// stopWaiting reports whether the client was waiting at this node.
func (s *store) stopWaiting(id string) bool {
	count := len(s.waiting)
	s.waiting = slices.DeleteFunc(s.waiting, func(op *operation) bool { return op.ID == id })
	return len(s.waiting) < count
}

func (s *store) answer(id string, result any) {
	if s.stopWaiting(id) {
		s.cx.Answer(id, result)
	}
}

// write applies an entry, unless a retry or the network has duplicated it.
func (s *store) write(data []byte) {
	var op operation
	check(json.Unmarshal(data, &op))
	if s.done[op.ID] {
		return
	}
	s.done[op.ID] = true
	succeeds := op.Name == "put" || s.values[op.Key] == op.Expected
	if succeeds {
		s.values[op.Key] = op.Value
	}
	s.answer(op.ID, succeeds)
}

func (s *store) confirm(id string, index uint64) {
	for _, op := range s.waiting {
		if op.ID == id && op.readIndex == 0 {
			op.readIndex = index
		}
	}
}

// read answers the gets whose read index is applied.
func (s *store) read(applied uint64) {
	for _, op := range slices.Clone(s.waiting) {
		if op.readIndex != 0 && op.readIndex <= applied {
			s.answer(op.ID, s.values[op.Key])
		}
	}
}
