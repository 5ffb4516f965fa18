package harness

import (
	"bytes"
	"encoding/json"
	"os"
	"slices"
	"strings"
	"testing"
)

// replays is how often a run is repeated, because a single replay may diverge and miss the bug.
const replays = 10

type run struct {
	cluster
	Format, Property string
	Version          int
	Harness          struct{ Random string }
	lines            []line
}

type line struct {
	Step  int
	ID    string
	Input input
}

// Replay repeats an exported run, and fails the test if its property is still violated. A property
// gets the latest view of each node that has started.
func Replay[View any](t *testing.T, path string, start Start, properties map[string]func(map[string]View) bool) {
	r := readRun(t, path)
	holds := properties[r.Property]
	if holds == nil && !strings.HasPrefix(r.Property, "no_panic") {
		t.Fatalf("%s: add the property %s to the test", path, r.Property)
	}
	serialize(t)
	replay := func(m mode) bool {
		views := map[string]View{}
		return r.repeat(t, start, m, func(l line, view any) {
			views[l.ID] = view.(View)
			if holds != nil && !holds(views) {
				t.Fatalf("%s is violated after step %d", r.Property, l.Step)
			}
		})
	}
	isVaried := r.Harness.Random == "varied"
	// The header does not tell a run of 0.5.0 from a later one that is not from a hunt.
	mayBeOld := !isVaried && os.Getenv("SPLITBRAIN_GO_CLOCK") != "continue"
	for range replays {
		isComplete := replay(mode{isVaried: isVaried})
		if !isComplete && mayBeOld {
			t.Log("trying the clock of 0.5.0, which a restart sets back; SPLITBRAIN_GO_CLOCK=continue prevents this")
			replay(mode{resetsClock: true})
		}
		// A user at a debugger wants one pass.
		if stopIndex(r.lines) >= 0 {
			return
		}
	}
}

func readRun(t *testing.T, path string) (r run) {
	data, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	in := json.NewDecoder(bytes.NewReader(data))
	if in.Decode(&r) != nil || r.Format != "splitbrain-run" || r.Version != 1 || !in.More() {
		t.Fatalf("%s is not a splitbrain run of version 1", path)
	}
	for in.More() {
		var l line
		if err := in.Decode(&l); err != nil {
			t.Fatalf("%s:%d: %v", path, len(r.lines)+2, err)
		}
		r.lines = append(r.lines, l)
	}
	return r
}

// repeat reports whether every step was possible.
func (r run) repeat(t *testing.T, start Start, m mode, check func(l line, view any)) bool {
	hosts := map[string]*host{}
	sent := map[string]bool{}
	isComplete := true
	stop := stopIndex(r.lines)
	for index, l := range r.lines {
		if index == stop {
			breakpoint(l.Step)
		}
		if hosts[l.ID] == nil {
			hosts[l.ID] = newHost(t, start, r.cluster, m, l.ID)
			defer hosts[l.ID].crash()
		}
		h, in, isPossible := hosts[l.ID], l.Input, true
		switch in.Type {
		case "crash", "wipe":
			if h.crash(); in.Type == "wipe" {
				delete(hosts, l.ID)
			}
			continue
		case "message":
			isPossible = sent[Encode([]any{in.From, l.ID, in.Message})]
		case "timeout", "request":
			enabled, variant := h.observe().Enabled, in.Name+"("+in.Target+in.Operation.Key+")"
			isPossible = slices.Contains(enabled, in.Name) || slices.Contains(enabled, variant)
		}
		if !isPossible {
			t.Logf("skipped step %d, which is no longer possible", l.Step)
			isComplete = false
			continue
		}
		h.apply(in)
		result := h.observe()
		for _, s := range result.Sends {
			sent[Encode([]any{l.ID, s.To, s.Message})] = true
		}
		check(l, result.View)
	}
	return isComplete
}
