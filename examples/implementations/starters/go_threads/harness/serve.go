package harness

import (
	"encoding/json"
	"fmt"
	"io"
	"os"
	"runtime"
	"runtime/debug"
	"strings"
	"testing"
	"time"
)

const (
	// patience must be shorter than the adapter's reply_timeout.
	patience = 2 * time.Second
	// inputsPerCollection is the number of inputs between two garbage collections.
	inputsPerCollection = 500
)

// Main speaks the driver protocol on stdin and stdout. A panic ends the process, and the adapter's
// panic_pattern turns it into a finding, unless the monitor knows it as a limit of the harness.
func Main(start Start) {
	if os.Getenv(monitorVariable) != "" {
		monitor(os.Stdin, os.Stderr)
		os.Exit(0)
	}
	// The monitor could delay a line of the log until a later step. A logged run needs no monitor,
	// because the checker has already judged it.
	if os.Getenv("SPLITBRAIN_LOG") == "" {
		if err := startMonitor(); err != nil {
			Fail("cannot start the monitor of stderr: %v", err)
		}
	}
	out := os.Stdout
	os.Stdout = os.Stderr
	// synctest needs a *testing.T. This supplies one without `go test`.
	test := testing.InternalTest{Name: "Driver", F: func(t *testing.T) { serve(t, start, out) }}
	testing.Main(func(_, _ string) (bool, error) { return true, nil }, []testing.InternalTest{test}, nil, nil)
}

// serialize turns off parallelism and the concurrent collector, because both reorder goroutines.
func serialize(t *testing.T) {
	// rand.Seed needs the first setting, and synctest the second.
	t.Setenv("GODEBUG", os.Getenv("GODEBUG")+",randseednop=0,asynctimerchan=0")
	processors, percent, limit := runtime.GOMAXPROCS(1), debug.SetGCPercent(-1), debug.SetMemoryLimit(1<<30)
	t.Cleanup(func() {
		runtime.GOMAXPROCS(processors)
		debug.SetGCPercent(percent)
		debug.SetMemoryLimit(limit)
	})
}

func serve(t *testing.T, start Start, stdout io.Writer) {
	serialize(t)
	m := mode{
		isVaried:    os.Getenv("SPLITBRAIN_RANDOM") == "varied",
		resetsClock: os.Getenv("SPLITBRAIN_GO_CLOCK") == "reset",
	}
	in := json.NewDecoder(os.Stdin)
	out := json.NewEncoder(stdout)
	hosts := map[string]*host{}
	inputs := 0
	for in.More() {
		var request struct {
			cluster
			ID       string
			Inputs   []input
			Continue bool
		}
		Check(in.Decode(&request))
		watchdog := time.AfterFunc(patience, reportBusyGoroutines)
		h := hosts[request.ID]
		if h == nil || !request.Continue {
			if h != nil {
				h.crash()
			}
			h = newHost(t, start, request.cluster, m, request.ID)
			hosts[request.ID] = h
		}
		for _, each := range request.Inputs {
			h.apply(each)
		}
		result := h.observe()
		watchdog.Stop()
		Check(out.Encode(result))
		if inputs += len(request.Inputs); inputs > inputsPerCollection {
			inputs = 0
			runtime.GC()
		}
	}
	os.Exit(0)
}

// reportBusyGoroutines explains a missing reply. The checker shows this after reply_timeout.
func reportBusyGoroutines() {
	fmt.Fprintln(os.Stderr, "driver: the input does not end: a goroutine spins, or waits for a mutex, real I/O or a channel from outside its node")
	stacks := make([]byte, 16<<20)
	for stack := range strings.SplitSeq(string(stacks[:runtime.Stack(stacks, true)]), "\n\n") {
		lines := strings.Split(stack, "\n")
		isIdle := strings.Contains(lines[0], "(durable)") ||
			strings.Contains(lines[0], "chan receive") && strings.Contains(lines[1], "openBubble")
		if strings.Contains(lines[0], "synctest bubble") && !isIdle {
			fmt.Fprintln(os.Stderr, strings.Join(lines[:min(len(lines), 11)], "\n"))
		}
	}
	// Without a pending timer, Go would report a deadlock, and the library would be blamed for it.
	time.Sleep(24 * time.Hour)
}

// Fail exits after a mistake in the driver or its input. A panic would be blamed on the library.
func Fail(format string, values ...any) {
	fmt.Fprintf(os.Stderr, "driver: "+format+"\n", values...)
	os.Exit(2)
}

// Check calls Fail if there is an error.
func Check(err error) {
	if err != nil {
		Fail("%v", err)
	}
}
