package main

import (
	"flag"
	"testing"

	"starter/harness"
)

func TestRun(t *testing.T) {
	harness.Replay(t, flag.Arg(0), start, map[string]func(map[string]view) bool{"one_leader": oneLeader})
}

func oneLeader(views map[string]view) bool {
	leaders := 0
	for _, each := range views {
		if each.Leads {
			leaders++
		}
	}
	return leaders <= 1
}
