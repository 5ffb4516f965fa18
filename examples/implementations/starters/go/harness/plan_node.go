package harness

import (
	"encoding/json"
	"reflect"
	"slices"
	"strconv"
	"strings"
)

// walkHost is a node and its disk, as a walk needs them.
type walkHost interface {
	// boot starts the node, after a crash if it is running.
	boot()
	// fire runs an event of the type "timeout" or "request".
	fire(eventType string, event Event)
	receive(sender int, message payload)
	// output is called once after each of the inputs above.
	output() (messages []envelope, answers []map[string]any)
	enabled() []string
	view() any
	discard()
}

// walkNode is all that a walk knows about one node.
type walkNode struct {
	index        int
	host         walkHost
	client       *client
	promptEvents []int
	// firings counts the events of each name since the disk was empty.
	firings  map[string]int
	observed observation
	// shownView is the view in the latest look.
	shownView []byte
	// guards is the checker's answer for askedView.
	guards    guards
	askedView []byte
}

// observation is filled on demand, because Enabled and View often cost more than an input.
type observation struct {
	hasEnabled, hasView, hasStatus bool

	enabled  []string
	view     any
	viewJSON []byte
	status   status
}

// status has the members of a view that can end an op.
type status struct {
	leads   bool
	version int
}

func (n *walkNode) enables(e *walkEvent) bool {
	if !n.observed.hasEnabled {
		// Nodes may share a buffer.
		n.observed.enabled = slices.Clone(n.host.enabled())
		n.observed.hasEnabled = true
	}
	return slices.Contains(n.observed.enabled, e.Name) || slices.Contains(n.observed.enabled, e.Variant)
}

func (n *walkNode) view() any {
	if !n.observed.hasView {
		n.observed.view = n.host.view()
		n.observed.hasView = true
	}
	return n.observed.view
}

func (n *walkNode) viewJSON() []byte {
	if n.observed.viewJSON == nil {
		n.observed.viewJSON = encode(n.view())
	}
	return n.observed.viewJSON
}

func (n *walkNode) status() status {
	if !n.observed.hasStatus {
		n.observed.status.leads = n.viewMember("leads") == "true"
		// Anything but an integer counts as 0.
		n.observed.status.version, _ = strconv.Atoi(n.viewMember("version"))
		n.observed.hasStatus = true
	}
	return n.observed.status
}

// viewMember returns one member as JSON. If possible, it does not encode the others, such as a log.
func (n *walkNode) viewMember(name string) string {
	if members, isMap := n.view().(map[string]any); isMap {
		return string(encode(members[name]))
	}
	if value, isKnown := taggedField(n.view(), name); isKnown {
		return string(encode(value))
	}
	var members map[string]json.RawMessage
	check(json.Unmarshal(n.viewJSON(), &members))
	return string(members[name])
}

// taggedField reads a struct's own field by its name in JSON.
func taggedField(view any, name string) (value any, isKnown bool) {
	fields := reflect.Indirect(reflect.ValueOf(view))
	if _, isCustom := view.(json.Marshaler); isCustom || fields.Kind() != reflect.Struct {
		return nil, false
	}
	for index := 0; index < fields.NumField(); index++ {
		field := fields.Type().Field(index)
		if field.IsExported() && strings.TrimSuffix(field.Tag.Get("json"), ",omitempty") == name {
			return fields.Field(index).Interface(), true
		}
	}
	return nil, false
}
