package harness

// A fatal error, or a panic in one of the library's goroutines, cannot be recovered. A second process
// therefore reads the driver's stderr, and rewords the failures that the harness has caused. They no
// longer match panic_pattern, so the checker reports an error instead of a finding.

import (
	"bufio"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strings"
)

const (
	// monitorVariable is set in the environment of the monitor.
	monitorVariable = "SPLITBRAIN_GO_MONITOR"
	// The driver writes these lines before and after it stops a crashed node.
	stopBegins = "\x00stop begins\n"
	stopEnds   = "\x00stop ends\n"
	// reportedLines keeps a report within the part of stderr that the checker shows.
	reportedLines = 14
)

// monitorInput is the pipe to the monitor. `go test` has no monitor.
var monitorInput = io.Discard

var failurePrefix = regexp.MustCompile(`^\t?(panic|fatal error): `)

// limits lists the failures that correct code can have under the harness.
var limits = []struct{ pattern, advice string }{
	{
		`^fatal error: .*synctest`,
		"A channel, timer, WaitGroup or Cond of one node was used by another node, after a restart, or by a " +
			"finalizer or a goroutine of init. Create it in Start, and keep it out of package variables.",
	},
	{
		`^panic: (wait already in progress|goroutine is not in a bubble|synctest\.Run )`,
		"Only Timeout may call SleepUntilSend, and the library must not use testing/synctest itself.",
	},
	{
		`^panic: .*(Reuse of exported var name|flag redefined|Register called twice|` +
			`\(registered at .* conflicts with pattern|duplicate metrics collector registration)`,
		"All nodes and their restarts share one process. Register global names once, outside Start.",
	},
	{
		`^fatal error: .*(out of memory|cannot allocate memory|newosproc|thread exhaustion)`,
		"All nodes share one process, which rarely collects garbage. Make sure that Stop ends every goroutine.",
	},
}

// startMonitor sends the stderr of this process through a new monitor, which ends with it.
func startMonitor() error {
	executable, err := os.Executable()
	if err != nil {
		return err
	}
	reader, writer, err := os.Pipe()
	if err != nil {
		return err
	}
	defer reader.Close()
	command := exec.Command(executable)
	command.Env = append(os.Environ(), monitorVariable+"=1")
	command.Stdin = reader
	// While the monitor keeps stdout open, the checker waits for its report.
	command.Stdout = os.Stdout
	command.Stderr = os.Stderr
	if err := command.Start(); err != nil {
		return err
	}
	monitorInput = writer
	return redirectStderr(writer)
}

// monitor copies the driver's stderr until the driver ends.
func monitor(in io.Reader, out io.Writer) {
	reader := bufio.NewReaderSize(in, 1<<20)
	isStopping := false
	// advice is set from a failure that the harness has caused. lines counts the lines since then.
	advice := ""
	lines := 0
	for {
		data, err := reader.ReadSlice('\n')
		line := string(data)
		if text, found := strings.CutSuffix(line, stopBegins); found {
			line = text
			isStopping = true
		} else if text, found := strings.CutSuffix(line, stopEnds); found {
			line = text
			isStopping = false
			// The driver has survived, so any earlier failure was only a line of the library's log.
			advice = ""
		} else if advice == "" && failurePrefix.MatchString(line) {
			advice = adviceFor(line, isStopping)
			lines = 0
		}

		if advice == "" {
			fmt.Fprint(out, line)
		} else if lines < reportedLines {
			fmt.Fprint(out, failurePrefix.ReplaceAllString(line, "driver: "))
			lines++
		}
		if err != nil && err != bufio.ErrBufferFull {
			break
		}
	}
	if advice != "" {
		fmt.Fprintln(out, "driver: this is a limit of the harness, not a finding.", advice)
	}
}

// adviceFor returns "" if a failure is the library's own.
func adviceFor(failure string, isStopping bool) string {
	for _, limit := range limits {
		if regexp.MustCompile(limit.pattern).MatchString(failure) {
			return limit.advice
		}
	}
	if isStopping {
		return "The node had already crashed, so a real process would not have run this code. " +
			"Change Stop so that it ends the node's goroutines safely."
	}
	return ""
}
