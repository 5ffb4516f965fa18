package harness

import (
	"encoding/json"
	"fmt"
	"os"
	"slices"
)

type object = map[string]any

type cluster struct {
	// Nodes has the names of all nodes.
	Nodes []string
	// Parameters has those of the adapter. Pass it to Decode.
	Parameters json.RawMessage
}

type send struct {
	To      string          `json:"to"`
	Message json.RawMessage `json:"message"`
	Label   string          `json:"label"`
}

// Context is the cluster as one node sees it. Ids count from 1, and 0 means no node.
type Context struct {
	cluster
	ID      int
	sends   []send
	answers []object
}

// IDOf returns the id of the node with this name.
func (c cluster) IDOf(name string) int {
	if !slices.Contains(c.Nodes, name) {
		Fail("unknown node %s", name)
	}
	return slices.Index(c.Nodes, name) + 1
}

// Name returns the name by which a view refers to a node, or nil for 0.
func (c cluster) Name(id int) *string {
	if id == 0 {
		return nil
	}
	if id < 0 || id > len(c.Nodes) {
		Fail("no node has the id %d", id)
	}
	return &c.Nodes[id-1]
}

// Peers returns the ids of the other nodes.
func (cx *Context) Peers() (ids []int) {
	for id := 1; id <= len(cx.Nodes); id++ {
		if id != cx.ID {
			ids = append(ids, id)
		}
	}
	return ids
}

// Send sends any value that encoding/json supports. Traces show the label, unless it is empty.
func (cx *Context) Send(to int, message any, label string) {
	if to == 0 {
		Fail("a message is sent to the id 0, but ids count from 1")
	}
	cx.sends = append(cx.sends, send{*cx.Name(to), encode(message), label})
}

// Answer reports the result of an operation that this node has received.
func (cx *Context) Answer(id string, result any) {
	cx.answers = append(cx.answers, object{"id": id, "result": result})
}

// Refuse reports that an operation will never take effect. If in doubt, report nothing.
func (cx *Context) Refuse(id string) {
	cx.answers = append(cx.answers, object{"id": id, "refused": true})
}

// Decode reads a message or the parameters.
func Decode[T any](data json.RawMessage) (value T) {
	if target, isBinary := any(&value).(*[]byte); isBinary && decodeBinary(data, target) {
		return value
	}
	if data != nil {
		check(json.Unmarshal(data, &value))
	}
	return value
}

func encode(value any) []byte {
	if data, isBinary := value.([]byte); isBinary && data != nil {
		return encodeBinary(data)
	}
	data, err := json.Marshal(value)
	check(err)
	return data
}

// Fail exits after a mistake in the driver or its input. A panic would be blamed on the library.
func Fail(format string, values ...any) {
	fmt.Fprintf(os.Stderr, "driver: "+format+"\n", values...)
	os.Exit(2)
}

func check(err error) {
	if err != nil {
		Fail("%v", err)
	}
}
