// A node for test_go_harness.py. The parameter `action` selects the work of its timeout.
package main

import (
	"expvar"
	"fmt"
	"math/rand"
	"os"
	"runtime"
	"sync"
	"time"

	"starter/harness"
)

var (
	loaded   = time.Now()
	timers   = sync.Pool{New: func() any { return time.NewTimer(time.Hour) }}
	channels = sync.Pool{New: func() any { return make(chan bool, 1) }}
	channel  = sync.OnceValue(func() chan bool { return make(chan bool, 1000) })
	ticker   = sync.OnceValue(func() *time.Ticker { return time.NewTicker(time.Hour) })
	group    = new(sync.WaitGroup)
	cond     = sync.NewCond(new(sync.Mutex))
)

type node struct {
	cx     *harness.Context
	Action string
	leads  bool
}

type view struct {
	Leads bool `json:"leads"`
}

func main() { harness.Main(start) }

func start(cx *harness.Context) harness.Node {
	n := &node{cx: cx}
	harness.Decode(cx.Parameters, n)
	// With this draw, every message depends on the way in which later inputs are seeded.
	rand.Int63()
	cx.Disk.Put("boots", harness.Get[int](cx.Disk, "boots")+1)
	if n.Action == "stored_time" && !time.Now().After(harness.Get[time.Time](cx.Disk, "time")) {
		panic("the clock has not advanced")
	}
	return n
}

func (n *node) Timeout(event harness.Event) {
	if event.Name == "idle" {
		return
	}
	switch n.Action {
	case "draw":
		n.broadcast(rand.Int63())
	case "draw_after_restart":
		if harness.Get[int](n.cx.Disk, "boots") > 1 {
			n.broadcast(fmt.Sprint(rand.Int63(), time.Now().Unix()))
		}
	case "stored_time":
		time.Sleep(time.Hour)
		n.cx.Disk.Put("time", time.Now())
	case "uptime":
		if time.Since(loaded) < 0 {
			panic("the uptime is negative")
		}
	case "pooled_timer":
		timer := timers.Get().(*time.Timer)
		timer.Reset(time.Second)
		<-timer.C
		timers.Put(timer)
	case "pooled_channel":
		pooled := channels.Get().(chan bool)
		pooled <- true
		<-pooled
		channels.Put(pooled)
	case "global_channel":
		channel() <- true
	case "global_ticker":
		<-ticker().C
	case "global_group":
		group.Add(1)
	case "global_cond":
		cond.Broadcast()
		go func() {
			cond.L.Lock()
			cond.Wait()
			cond.L.Unlock()
		}()
	case "global_name":
		expvar.NewInt("elections")
	case "cleanup":
		runtime.AddCleanup(new([64]byte), func(done chan bool) { close(done) }, make(chan bool))
		runtime.GC()
	case "second_wait":
		go n.cx.SleepUntilSend(time.Second)
		go n.cx.SleepUntilSend(time.Second)
	case "after_crash":
		time.AfterFunc(time.Second, func() { panic("the store is closed") })
	case "panic":
		go panic("a bug")
	case "fatal":
		new(sync.Mutex).Unlock()
	}
}

func (n *node) broadcast(body any) {
	for _, id := range n.cx.Nodes {
		if id != n.cx.ID {
			n.cx.Send(id, harness.NewMessage("lead", body, fmt.Sprint(body)))
		}
	}
}

func (n *node) Stop() {
	switch n.Action {
	case "stop":
		panic("the store is closed")
	case "panic":
		// This must not hide the real panic that follows.
		fmt.Fprintln(os.Stderr, "panic: recovered and logged")
	}
}

func (n *node) Request(harness.Event)   {}
func (n *node) Receive(harness.Message) { n.leads = true }
func (n *node) Enabled() []string       { return []string{"act"} }
func (n *node) View() any               { return view{n.leads} }
