package harness

import (
	"fmt"
	"os"
	"runtime"
	"strings"
	"time"
)

const (
	// patience must be shorter than the adapter's reply_timeout.
	patience = 2 * time.Second
	// inputsPerCollection is the number of inputs between two garbage collections.
	inputsPerCollection = 500
)

// supervisor notices an input that does not end, and collects garbage between inputs.
type supervisor struct {
	watchdog *time.Timer
	// inputs counts those since the last collection.
	inputs int
}

func newSupervisor() *supervisor {
	watchdog := time.AfterFunc(patience, reportBusyGoroutines)
	watchdog.Stop()
	return &supervisor{watchdog: watchdog}
}

func (s *supervisor) watch(f func()) {
	s.watchdog.Reset(patience)
	f()
	s.watchdog.Stop()
}

func (s *supervisor) collectIfDue(newInputs int) {
	s.inputs += newInputs
	if s.inputs > inputsPerCollection {
		s.inputs = 0
		runtime.GC()
	}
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
