package harness

import (
	"fmt"
	"os"
	"slices"
)

// stopIndex returns the first line of the step that SPLITBRAIN_STOP_AT names, or -1.
func stopIndex(lines []line) int {
	step := os.Getenv("SPLITBRAIN_STOP_AT")
	index := slices.IndexFunc(lines, func(l line) bool { return fmt.Sprint(l.Step) == step })
	if step != "" && index < 0 {
		Fail("SPLITBRAIN_STOP_AT: no node has an input in step %s", step)
	}
	return index
}

// breakpoint waits for a line on stdin, so that a debugger can attach. A debugger can also break here.
//
//go:noinline
func breakpoint(step int) {
	fmt.Fprintf(os.Stderr, "stopped before step %d: attach a debugger to process %d, and press Enter\n", step, os.Getpid())
	_, _ = fmt.Scanln()
}
