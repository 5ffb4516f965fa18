package harness

import (
	"slices"
	"strings"
)

// slowAge is the age at which a message of a slow type begins.
const slowAge = 1000

// envelope is a message in flight. A host sets the first three fields.
type envelope struct {
	payload payload
	// The first word of label is the type of the message.
	label    string
	receiver int
	sender   int
	// age rises each time that the message is held back.
	age int
	// origin is the step that sent it, and ordinal its position among those of that step to its receiver.
	origin, ordinal int
}

// network has the messages of a walk.
type network struct {
	draws          *draws
	inFlight       []*envelope
	slowPercentage int
	isSlowType     map[string]bool
	selection      []*envelope
}

func newNetwork(d *draws) network {
	return network{draws: d, isSlowType: map[string]bool{}}
}

func (n *network) setSlowPercentage(percentage int) {
	n.slowPercentage = percentage
	if percentage == 0 {
		for name := range n.isSlowType {
			n.isSlowType[name] = false
		}
	}
}

// add takes over the messages of one input.
func (n *network) add(messages []envelope, sender, origin int) {
	slices.SortStableFunc(messages, func(a, b envelope) int { return a.receiver - b.receiver })
	for index := range messages {
		m := &messages[index]
		m.sender = sender
		m.origin = origin
		if index > 0 && messages[index-1].receiver == m.receiver {
			m.ordinal = messages[index-1].ordinal + 1
		}
		if n.isSlow(firstWord(m.label)) {
			m.age = slowAge
		}
		n.inFlight = append(n.inFlight, m)
	}
}

func (n *network) isSlow(typeName string) bool {
	isSlow, isKnown := n.isSlowType[typeName]
	if !isKnown {
		isSlow = n.draws.chance(n.slowPercentage)
		n.isSlowType[typeName] = isSlow
	}
	return isSlow
}

// selected returns the messages of an op, oldest first. The next call overwrites the result.
func (n *network) selected(o *op, minAge, maxAge int) []*envelope {
	messages := n.selection[:0]
	for _, m := range n.inFlight {
		hasAge := minAge <= m.age && m.age <= maxAge
		if hasAge && slices.Contains(o.Nodes, m.receiver) && slices.Contains(o.Senders, m.sender) {
			messages = append(messages, m)
		}
	}
	n.selection = messages
	return messages
}

// find returns nil if the message is not in flight.
func (n *network) find(receiver, origin, ordinal int) *envelope {
	for _, m := range n.inFlight {
		if m.origin == origin && m.receiver == receiver && m.ordinal == ordinal {
			return m
		}
	}
	return nil
}

func (n *network) headOfChannel(m *envelope) *envelope {
	sharesChannel := func(other *envelope) bool { return other.sender == m.sender && other.receiver == m.receiver }
	return n.inFlight[slices.IndexFunc(n.inFlight, sharesChannel)]
}

func (n *network) remove(m *envelope) {
	index := slices.Index(n.inFlight, m)
	n.inFlight = slices.Delete(n.inFlight, index, index+1)
}

func (n *network) duplicate(m *envelope, age int) {
	duplicate := *m
	duplicate.age = age
	n.inFlight = slices.Insert(n.inFlight, slices.Index(n.inFlight, m)+1, &duplicate)
}

func firstWord(text string) string {
	text = strings.TrimLeftFunc(text, isSeparator)
	if end := strings.IndexFunc(text, isSeparator); end >= 0 {
		return text[:end]
	}
	return text
}

func isSeparator(r rune) bool {
	return !('a' <= r && r <= 'z' || 'A' <= r && r <= 'Z' || r == '_')
}
