package harness

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"strconv"
	"time"
)

const (
	// A long plan replies in parts, so that the checker's limits on time and size still apply.
	maxReplyDelay = 100 * time.Millisecond
	maxLookBytes  = 1 << 20
	plansVersion  = 1
)

// offersPlans is false under older checkers, which reject a reply with the member "plans".
var offersPlans = os.Getenv("SPLITBRAIN_PLANS") == "1"

// planRequest has the members of a request that is a plan. Walk begins a new walk.
type planRequest struct {
	Plan []op
	Walk *walkSetup
}

type walkSetup struct {
	Seed       uint64
	Steps      int
	LookPeriod int `json:"look_period"`
	FIFO       bool
	// These are the remaining budgets.
	Reboots, Wipes, Drops, Duplicates, Requests int
	// Initial is the first value of every key.
	Initial json.RawMessage
	Events  []walkEvent
}

type walkEvent struct {
	Variant, Type, Name, Target string
	// Times limits the events of this name at each node, unless it is negative.
	Times int
	// Guarded is set if the adapter has a `when` or `limit`, which only the checker can evaluate.
	Guarded   bool
	Operation *signature
	// isClock excludes it from the prompt events.
	isClock bool
}

// signature describes the operation that an event calls.
type signature struct {
	Key       string
	Arguments []string
	Reads     bool
}

// guards has the events whose `when` holds in a view, and those that are beyond their `limit`.
type guards struct{ Enabled, Limited []int }

// step is an item of a trail.
type step [5]int

// The positions in a step.
const (
	stepCode = iota
	stepNode
	stepOrigin
	stepOrdinal
	stepNumber
)

// The code of a step is one of these, or the index of an event.
const (
	codeDeliver   = -1
	codeDuplicate = -2
	codeReboot    = -3
	codeWipe      = -4
	codeLook      = -5
)

// session runs plans, and writes their replies.
type session struct {
	in          *json.Decoder
	out         io.Writer
	newHost     func(c cluster, name string) walkHost
	walk        *walk
	requestTime time.Time
	// These are the items of the next reply's lists, as JSON.
	trail, looks, answers []byte
}

func (s *session) serve(c cluster, r planRequest) {
	s.requestTime = time.Now()
	if r.Walk != nil {
		s.discardWalk()
		s.walk = newWalk(s, c, *r.Walk)
	}
	if s.walk == nil {
		Fail("a plan continues a walk, but there is none")
	}
	for index := range r.Plan {
		s.walk.run(&r.Plan[index])
	}
	s.reply("")
}

func (s *session) discardWalk() {
	if s.walk == nil {
		return
	}
	for _, n := range s.walk.nodes {
		n.host.discard()
	}
	s.walk = nil
}

func (s *session) addStep(numbers step) {
	text := append(withComma(s.trail), '[')
	for _, number := range numbers {
		text = strconv.AppendInt(withComma(text), int64(number), 10)
	}
	s.trail = append(text, ']')
}

// addLook takes nil for a view that has not changed.
func (s *session) addLook(views [][]byte) {
	s.addStep(step{stepCode: codeLook})
	text := append(withComma(s.looks), '[')
	for _, view := range views {
		if view == nil {
			view = []byte("null")
		}
		text = append(withComma(text), view...)
	}
	s.looks = append(text, ']')
}

func (s *session) addAnswer(number int, answer map[string]any) {
	s.answers = append(withComma(s.answers), encode([]any{number, answer})...)
}

// withComma prepares a list for its next item.
func withComma(text []byte) []byte {
	if len(text) == 0 || text[len(text)-1] == '[' {
		return text
	}
	return append(text, ',')
}

func (s *session) ask(node int, view []byte) (answer guards) {
	s.reply(fmt.Sprintf(`,"ask":{"node":%d,"view":%s}`, node, view))
	s.resume(&answer)
	return answer
}

func (s *session) pauseIfDue() {
	if len(s.looks) >= maxLookBytes || time.Since(s.requestTime) >= maxReplyDelay {
		s.reply(`,"paused":true`)
		s.resume(&struct{}{})
	}
}

// resume waits for the line that continues a plan.
func (s *session) resume(line any) {
	if !s.in.More() {
		os.Exit(0)
	}
	check(s.in.Decode(line))
	s.requestTime = time.Now()
}

// reply sends what is new. lastMember is empty, or begins with a comma.
func (s *session) reply(lastMember string) {
	const format = `{"trail":[%s],"looks":[%s],"answers":[%s]%s}` + "\n"
	_, err := fmt.Fprintf(s.out, format, s.trail, s.looks, s.answers, lastMember)
	check(err)
	s.trail = s.trail[:0]
	s.looks = s.looks[:0]
	s.answers = s.answers[:0]
}
