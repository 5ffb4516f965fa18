package harness

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
)

type request struct {
	cluster
	planRequest
	ID            string
	Inputs        []input
	Continue, Key bool
}

// Main replays the exported run that the first argument names. Without one, it serves until stdin ends.
// start starts or restarts a node. Disk is everything that survives a crash, and is zero at first.
func Main[Disk any](start func(*Context, *Disk) Node) {
	if len(os.Args) > 1 {
		Replay(os.Args[1], start)
		return
	}
	in := json.NewDecoder(os.Stdin)
	out := json.NewEncoder(os.Stdout)
	plans := &session{in: in, out: os.Stdout}
	plans.newHost = func(c cluster, name string) walkHost { return newHost(start, c, name) }
	// Keep the library's output out of the replies.
	os.Stdout = os.Stderr
	hosts := map[string]*host{}
	for in.More() {
		next := request{Key: true}
		check(in.Decode(&next))
		if next.Plan != nil {
			clear(hosts)
			servePlan(plans, next)
			continue
		}
		plans.discardWalk()
		if !next.Continue || hosts[next.ID] == nil {
			hosts[next.ID] = newHost(start, next.cluster, next.ID)
		}
		check(out.Encode(answer(hosts[next.ID], next)))
	}
}

// tuneRuntime suits plans, which make much garbage on a small heap. Other cores belong to other workers.
var tuneRuntime = sync.OnceFunc(func() {
	runtime.GOMAXPROCS(1)
	debug.SetGCPercent(400)
})

func servePlan(plans *session, r request) {
	tuneRuntime()
	defer func() {
		if cause := recover(); cause != nil {
			text := fmt.Sprintf("%s: %v", panicSite(), cause)
			plans.reply(`,"panic":` + string(encode(text)))
			plans.discardWalk()
		}
	}()
	plans.serve(r.cluster, r.planRequest)
}

func answer(h *host, r request) (reply object) {
	defer func() {
		if cause := recover(); cause != nil {
			// Findings are grouped by the first line.
			reply = object{"panic": fmt.Sprintf("%s: %v", panicSite(), cause)}
		}
	}()
	for _, each := range r.Inputs {
		h.apply(each)
	}
	node := h.running()
	reply = object{
		"continue": true, "view": node.View(), "enabled": node.Enabled(),
		"sends": h.cx.sends, "answers": h.cx.answers,
	}
	if offersPlans {
		reply["plans"] = plansVersion
	}
	if stateful, hasState := node.(Stateful); hasState && r.Key {
		state, disk := stateful.State()
		state += " disk:" + disk
		reply["key"] = digest(state)
		reply["disk"] = digest(disk)
		reply["state"] = state
	}
	return reply
}

func digest(state string) string {
	return fmt.Sprintf("%x", sha256.Sum256([]byte(state)))
}

// panicSite returns the location of the current panic, skipping the runtime and helpers such as Panicf.
func panicSite() string {
	callers := make([]uintptr, 32)
	frames := runtime.CallersFrames(callers[:runtime.Callers(3, callers)])
	for {
		frame, more := frames.Next()
		isHelper := strings.HasPrefix(frame.Function, "runtime.") || strings.Contains(frame.Function, ".Panic")
		if !more || !isHelper {
			return fmt.Sprintf("%s:%d", filepath.Base(frame.File), frame.Line)
		}
	}
}
