// A plain random simulator for etcd's raft, as a baseline for hunts. It calls the library directly
// and does not steer. Each walk draws its settings (cluster.go), takes random actions (chaos.go),
// and must then recover (recovery.go). Safety is checked throughout (history.go).
//
// A run ends at the first violation or panic, and prints one JSON object. To repeat walk N:
//
//	go run . -seed S -first N -walks 1
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"syscall"

	"go.etcd.io/raft/v3"
)

type result struct {
	Walks      uint64   `json:"walks"`
	Steps      int      `json:"steps"`
	CPUSeconds float64  `json:"cpu_seconds"`
	Finding    *finding `json:"finding"`
}

type finding struct {
	Walk     uint64 `json:"walk"`
	Property string `json:"property"`
	Reason   string `json:"reason"`
}

func main() {
	seed := flag.Uint64("seed", 0, "the seed, which determines every walk")
	first := flag.Uint64("first", 0, "the number of the first walk")
	walks := flag.Uint64("walks", math.MaxUint64, "the maximum number of walks")
	seconds := flag.Float64("seconds", 10, "the limit in CPU seconds")
	flag.Parse()
	// The live heap is tiny, so the default collector would run too often, and on every core.
	runtime.GOMAXPROCS(1)
	debug.SetGCPercent(800)
	raft.SetLogger(quietLogger{})

	var total result
	for total.Finding == nil && total.Walks < *walks && total.CPUSeconds < *seconds {
		number := *first + total.Walks
		c := newCluster(newRandom(*seed, number))
		if found := c.walk(); found != nil {
			found.Walk = number
			total.Finding = found
		}
		total.Walks++
		total.Steps += c.steps
		total.CPUSeconds = cpuSeconds()
	}
	check(json.NewEncoder(os.Stdout).Encode(total))
}

// walk returns nil if no property is violated.
func (c *cluster) walk() (found *finding) {
	defer func() {
		switch cause := recover().(type) {
		case nil:
		case *finding:
			found = cause
		default:
			found = &finding{Property: "no_panic", Reason: fmt.Sprint(cause)}
		}
	}()
	for _, n := range c.nodes {
		c.start(n)
	}
	c.runChaos()
	c.checkRecovery()
	return nil
}

// violate ends the walk with a finding.
func violate(property, format string, args ...any) {
	panic(&finding{Property: property, Reason: fmt.Sprintf(format, args...)})
}

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func cpuSeconds() float64 {
	var usage syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return float64(usage.Utime.Nano()+usage.Stime.Nano()) / 1e9
}

// quietLogger keeps the library's panics, and spends no time on formatting other messages.
type quietLogger struct{ raft.Logger }

func (quietLogger) Debugf(string, ...any)             {}
func (quietLogger) Infof(string, ...any)              {}
func (quietLogger) Warningf(string, ...any)           {}
func (quietLogger) Error(...any)                      {}
func (quietLogger) Errorf(string, ...any)             {}
func (quietLogger) Panic(args ...any)                 { panic(fmt.Sprint(args...)) }
func (quietLogger) Panicf(format string, args ...any) { panic(fmt.Sprintf(format, args...)) }
