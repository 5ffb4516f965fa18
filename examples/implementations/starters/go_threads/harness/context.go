// Package harness runs code with goroutines and timers under splitbrain. It knows no library.
//
// Do not edit a copy of this folder: `splitbrain new --refresh` replaces it.
package harness

import (
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"sync"
	"testing/synctest"
	"time"
)

// Start starts or restarts a node from cx.Disk.
type Start func(cx *Context) Node

// Node connects a library to the checker.
type Node interface {
	// Timeout runs a @timeout of the adapter. The node's clock runs while it blocks.
	Timeout(event Event)
	// Request runs a @request. It may block until later inputs.
	Request(event Event)
	// Receive handles a message or a call. It may block until later inputs.
	Receive(message Message)
	// Enabled returns the events that can occur now.
	Enabled() []string
	// View returns fields of the adapter's view_class.
	View() any
	// Stop ends the goroutines of a crashed node. Its writes and messages are discarded.
	Stop()
}

type Event struct {
	Name, Target string
	Operation    Operation
}

type Operation struct {
	ID, Key         string
	Value, Expected *int
}

// Message is a one-way message, a call or a reply. Call pairs the latter two.
type Message struct {
	From  string `json:"-"`
	Kind  string `json:"kind"`
	Body  string `json:"body"`
	Call  string `json:"call,omitempty"`
	Reply bool   `json:"reply,omitempty"`
	Error string `json:"error,omitempty"`
	// Label is the text in traces.
	Label string `json:"-"`
}

// NewMessage encodes the body as JSON.
func NewMessage(kind string, body any, label string) Message {
	return Message{Kind: kind, Body: Encode(body), Label: label}
}

// Context is the network, clock, disk and clients of one node, until it crashes.
type Context struct {
	ID    string
	Nodes []string
	// Parameters has those of the adapter, as a JSON object.
	Parameters string
	Disk       *Disk
	// Crashed is closed before Stop.
	Crashed chan struct{}

	mutex   sync.Mutex
	boot    int
	sent    chan struct{}
	sends   []send
	answers []answer
	counts  map[string]int
	pending []call
}

type send struct {
	To      string  `json:"to"`
	Message Message `json:"message"`
	Label   string  `json:"label"`
}

type answer = map[string]any

type call struct {
	name  string
	begun time.Time
	reply chan Message
}

// Send hands a message to the checker, which may delay, drop or duplicate it.
func (cx *Context) Send(to string, message Message) {
	cx.mutex.Lock()
	defer cx.mutex.Unlock()
	cx.sends = append(cx.sends, send{to, message, message.Label})
	select {
	case cx.sent <- struct{}{}:
	default:
	}
}

// Call sends a message, and blocks until its reply arrives or FailCalls ends it.
func (cx *Context) Call(to string, message Message, response any) error {
	// A plain counter would depend on the order of goroutines.
	name := fmt.Sprintf("%s/%d/%08x", to, cx.boot, crc32.ChecksumIEEE([]byte(message.Kind+message.Body)))
	replies := make(chan Message, 1)
	cx.mutex.Lock()
	cx.counts[name]++
	message.Call = fmt.Sprint(name, "/", cx.counts[name])
	cx.pending = append(cx.pending, call{message.Call, time.Now(), replies})
	cx.mutex.Unlock()
	cx.Send(to, message)
	select {
	case reply := <-replies:
		if reply.Error != "" {
			return errors.New(reply.Error)
		}
		Decode(reply.Body, response)
		return nil
	case <-cx.Crashed:
		// A caller that retries at once would otherwise spin.
		time.Sleep(100 * time.Millisecond)
		return errors.New("the node has crashed")
	}
}

// Reply answers a call. If reply.Error is set, the call fails.
func (cx *Context) Reply(request, reply Message) {
	reply.Call, reply.Reply = request.Call, true
	cx.Send(request.From, reply)
}

// HasCalls reports whether a call has waited for at least this long.
func (cx *Context) HasCalls(age time.Duration) bool {
	cx.mutex.Lock()
	defer cx.mutex.Unlock()
	return len(cx.pending) > 0 && time.Since(cx.pending[0].begun) >= age
}

// FailCalls ends the calls that have waited for at least this long. They may still arrive.
func (cx *Context) FailCalls(age time.Duration) {
	cx.complete(Message{Error: "i/o timeout"}, func(c call) bool { return time.Since(c.begun) >= age })
}

func (cx *Context) complete(reply Message, matches func(call) bool) {
	cx.mutex.Lock()
	defer cx.mutex.Unlock()
	for _, c := range cx.pending {
		if matches(c) {
			c.reply <- reply
		}
	}
	cx.pending = slices.DeleteFunc(cx.pending, matches)
}

// SleepUntilSend runs the clock until the node sends one of these kinds, or the limit has passed.
// Only Timeout may call it.
func (cx *Context) SleepUntilSend(limit time.Duration, kinds ...string) {
	isWanted := func(s send) bool { return slices.Contains(kinds, s.Message.Kind) }
	end := time.After(limit)
	for synctest.Wait(); !slices.ContainsFunc(cx.sends, isWanted); synctest.Wait() {
		select {
		case <-cx.sent:
		case <-end:
			return
		}
	}
}

// Answer completes a client's operation. Give no answer if its outcome is unknown.
func (cx *Context) Answer(operation Operation, result any) {
	cx.answer(answer{"id": operation.ID, "result": result})
}

// Refuse promises that an operation will never take effect.
func (cx *Context) Refuse(operation Operation) {
	cx.answer(answer{"id": operation.ID, "refused": true})
}

func (cx *Context) answer(a answer) {
	cx.mutex.Lock()
	defer cx.mutex.Unlock()
	cx.answers = append(cx.answers, a)
}

// Encode returns a value as JSON.
func Encode(value any) string { return string(encode(value)) }

// Decode reads JSON into a pointer.
func Decode(text string, value any) { Check(json.Unmarshal([]byte(text), value)) }
