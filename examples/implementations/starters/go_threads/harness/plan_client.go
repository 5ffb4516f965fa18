package harness

import (
	"encoding/json"
	"strconv"
)

// client generates the operations of one node, as splitbrain's implementation/clients.py does.
type client struct {
	nodeName   string
	nodeNumber int
	// valueStep is the power of ten that leaves room for the number of any node.
	valueStep int
	callCount int
	latestID  string
	pending   map[string]pendingCall
	// lastSeen has the value that was last read from each key, or written to it.
	lastSeen map[string]json.RawMessage
	initial  json.RawMessage
}

type pendingCall struct {
	*signature
	lastArgument json.RawMessage
}

func newClient(c cluster, index int, initial json.RawMessage) *client {
	valueStep := 10
	for valueStep <= len(c.Nodes) {
		valueStep *= 10
	}
	return &client{
		nodeName: c.Nodes[index], nodeNumber: index + 1, valueStep: valueStep, initial: initial,
		pending: map[string]pendingCall{}, lastSeen: map[string]json.RawMessage{},
	}
}

func (c *client) call(s *signature) Operation {
	c.callCount++
	c.latestID = c.nodeName + "." + strconv.Itoa(c.callCount)
	operation := Operation{ID: c.latestID, Key: s.Key}
	// The arguments are decoded from JSON, so that they have the same types as in an ordinary request.
	var argument json.RawMessage
	for _, name := range s.Arguments {
		if name == "value" {
			argument = encode(c.callCount*c.valueStep + c.nodeNumber)
			check(json.Unmarshal(argument, &operation.Value))
		} else {
			argument = c.expected(s.Key)
			check(json.Unmarshal(argument, &operation.Expected))
		}
	}
	c.pending[operation.ID] = pendingCall{s, argument}
	return operation
}

func (c *client) expected(key string) json.RawMessage {
	if value, isKnown := c.lastSeen[key]; isKnown {
		return value
	}
	return encode(c.initial)
}

// complete ignores an answer to no pending call, which the checker reports.
func (c *client) complete(answer map[string]any) {
	id := answer["id"].(string)
	call, isPending := c.pending[id]
	delete(c.pending, id)
	if !isPending || answer["refused"] == true {
		return
	}
	result := encode(answer["result"])
	if call.Reads {
		c.lastSeen[call.Key] = result
	} else if call.lastArgument != nil && string(result) != "false" {
		// A compare-and-set that returns false has written nothing.
		c.lastSeen[call.Key] = call.lastArgument
	}
}

func (c *client) isAnswered() bool {
	_, isPending := c.pending[c.latestID]
	return !isPending
}
