// Package harness is the driver protocol of splitbrain, for code without goroutines or timers.
// Implement Node, and call Main.
//
// Do not edit a copy of this folder: `splitbrain new --refresh` replaces it.
package harness

import "encoding/json"

// Node is one running node. A crash discards it, and keeps its disk.
type Node interface {
	// Event runs a @timeout or @request of the adapter.
	Event(event Event)
	// Receive handles a message that another node has passed to Context.Send.
	Receive(from int, message json.RawMessage)
	// Enabled returns the events that can occur now.
	Enabled() []string
	// View returns fields of the adapter's view_class.
	View() any
}

// Stateful is a Node that supports exhaustive searches.
type Stateful interface {
	// State returns the whole state of the node and of its disk, without addresses.
	State() (node, disk string)
}

// Judge is a Node whose exported runs can violate safety properties other than election_safety.
type Judge interface {
	// Holds evaluates a property on the views of the running nodes.
	Holds(property string, views []any) (holds, isKnown bool)
}

// Recoverer is a Node whose exported runs can end in a stuck cluster.
type Recoverer interface {
	// Recovered reports whether the node accepts writes, and these views have caught up with it.
	Recovered(core []any) bool
}

// Event has the name of a node as its Target, or an Operation, if the adapter declares one.
type Event struct {
	Name, Target string
	Operation    Operation
}

// Operation is the call of a client. Numbers are float64, and a missing argument is nil.
type Operation struct {
	ID       string `json:"id"`
	Key      string `json:"key,omitempty"`
	Value    any    `json:"value,omitempty"`
	Expected any    `json:"expected,omitempty"`
}
