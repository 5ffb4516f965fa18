package harness

import (
	"cmp"
	"encoding/json"
	"runtime"
	"slices"
	"unicode/utf8"
)

type payload = Message

// supervisedHost is this harness's walkHost. It does for each input what serve does for a request.
type supervisedHost struct {
	host       *host
	supervisor *supervisor
}

func (s supervisedHost) boot() {
	s.apply(input{Type: "start"})
}

func (s supervisedHost) fire(eventType string, event Event) {
	s.apply(input{Type: eventType, Event: event})
}

func (s supervisedHost) receive(sender int, message payload) {
	s.apply(input{Type: "message", From: s.host.Nodes[sender], Message: transmitted(message)})
}

func (s supervisedHost) apply(in input) {
	// Goroutines that wake each other share a time slice. Begin a new one, or it would end in an input.
	runtime.Gosched()
	s.supervisor.watch(func() { s.host.apply(in) })
	s.supervisor.collectIfDue(1)
}

func (s supervisedHost) output() ([]envelope, []answer) {
	sends, answers := s.host.output()
	messages := make([]envelope, len(sends))
	for index, sent := range sends {
		receiver := slices.Index(s.host.Nodes, sent.To)
		if receiver < 0 {
			Fail("%s sends to the unknown node %q", s.host.id, sent.To)
		}
		messages[index] = envelope{payload: sent.Message, label: cmp.Or(sent.Label, sent.Message.Kind), receiver: receiver}
	}
	return messages, answers
}

func (s supervisedHost) enabled() (events []string) {
	s.observe(func() { events = s.host.node.Enabled() })
	return events
}

func (s supervisedHost) view() (view any) {
	s.observe(func() { view = s.host.node.View() })
	return view
}

func (s supervisedHost) observe(f func()) {
	// Other nodes may have run since the input. With the overlay, their seed would reorder its maps.
	*runtimeSeed = s.host.seeds.scheduler
	s.supervisor.watch(func() { s.host.do(f) })
}

func (s supervisedHost) discard() {
	s.supervisor.watch(s.host.crash)
}

// transmitted returns a message as it would come back from the checker, in JSON.
func transmitted(m Message) Message {
	m.Label = ""
	for _, text := range []*string{&m.Kind, &m.Body, &m.Call, &m.Error} {
		if !utf8.ValidString(*text) {
			// Like encoding/json, this replaces each invalid byte.
			*text = string([]rune(*text))
		}
	}
	return m
}

// The files plan_*.go use encode and check.

func encode(value any) []byte {
	data, err := json.Marshal(value)
	Check(err)
	return data
}

func check(err error) { Check(err) }
