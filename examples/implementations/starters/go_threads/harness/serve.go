package harness

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"runtime"
	"runtime/debug"
	"slices"
	"testing"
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
	// Without this setting, rand.Seed does nothing.
	t.Setenv("GODEBUG", os.Getenv("GODEBUG")+",randseednop=0")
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
	supervisor := newSupervisor()
	plans := &session{in: in, out: stdout}
	plans.newHost = func(c cluster, id string) walkHost {
		return supervisedHost{newHost(t, start, c, m, id), supervisor}
	}
	for in.More() {
		var request struct {
			cluster
			planRequest
			ID       string
			Inputs   []input
			Continue bool
		}
		Check(in.Decode(&request))
		if request.Plan != nil {
			for _, id := range slices.Sorted(maps.Keys(hosts)) {
				supervisor.watch(hosts[id].crash)
			}
			clear(hosts)
			plans.serve(request.cluster, request.planRequest)
			continue
		}
		plans.discardWalk()
		var result reply
		supervisor.watch(func() {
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
			result = h.observe()
		})
		if offersPlans {
			result.Plans = plansVersion
		}
		Check(out.Encode(result))
		supervisor.collectIfDue(len(request.Inputs))
	}
	os.Exit(0)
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
