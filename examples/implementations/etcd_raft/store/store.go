// The state machine, and the operations that clients have sent to this node. A crash loses both.

package main

import (
	"encoding/json"
	"slices"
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
	answers []object
}

// answer does nothing unless the client waits at this node.
func (s *store) answer(id, field string, value any) {
	if at := slices.IndexFunc(s.waiting, func(op *operation) bool { return op.ID == id }); at >= 0 {
		s.waiting = slices.Delete(s.waiting, at, at+1)
		s.answers = append(s.answers, object{"id": id, field: value})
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
	s.answer(op.ID, "result", succeeds)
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
			s.answer(op.ID, "result", s.values[op.Key])
		}
	}
}
