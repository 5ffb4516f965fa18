// Each test reproduces a finding without the checker or the harness, in real time and with the library's
// TCP transport on 127.0.0.1. It fails with "BUG:" while the library has the bug, and with "setup:" if
// it could not reach the scenario: `go test ./findings`.
package findings

import (
	"errors"
	"io"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

// timeout is the library's default election timeout. A cluster counts as stuck after 20 of them.
const timeout = time.Second

type server struct {
	*raft.Raft
	fsm *raft.MockFSM
	net *transport
}

// A link decides whether a call is sent, and when and whether its reply arrives.
type link func(to raft.ServerID, request any, send func() error) error

var errLost = errors.New("the message was lost")

func working(_ raft.ServerID, _ any, send func() error) error { return send() }
func broken(raft.ServerID, any, func() error) error           { return errLost }

type transport struct {
	*raft.NetworkTransport
	link atomic.Pointer[link]
}

func (t *transport) AppendEntriesPipeline(raft.ServerID, raft.ServerAddress) (raft.AppendPipeline, error) {
	return nil, raft.ErrPipelineReplicationNotSupported
}

func (t *transport) AppendEntries(id raft.ServerID, to raft.ServerAddress, q *raft.AppendEntriesRequest, r *raft.AppendEntriesResponse) error {
	return (*t.link.Load())(id, q, func() error { return t.NetworkTransport.AppendEntries(id, to, q, r) })
}

func (t *transport) RequestPreVote(id raft.ServerID, to raft.ServerAddress, q *raft.RequestPreVoteRequest, r *raft.RequestPreVoteResponse) error {
	return (*t.link.Load())(id, q, func() error { return t.NetworkTransport.RequestPreVote(id, to, q, r) })
}

func (t *transport) RequestVote(id raft.ServerID, to raft.ServerAddress, q *raft.RequestVoteRequest, r *raft.RequestVoteResponse) error {
	return (*t.link.Load())(id, q, func() error { return t.NetworkTransport.RequestVote(id, to, q, r) })
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal("setup:", err)
	}
}

func eventually(condition func() bool) bool {
	for end := time.Now().Add(20 * timeout); time.Now().Before(end); time.Sleep(5 * time.Millisecond) {
		if condition() {
			return true
		}
	}
	return false
}

func await(t *testing.T, what string, condition func() bool) {
	t.Helper()
	if !eventually(condition) {
		t.Fatal("setup: timed out waiting for", what)
	}
}

func (s *server) leads() bool  { return s.State() == raft.Leader }
func (s *server) write() error { return s.Apply([]byte("write"), 0).Error() }
func (s *server) writes() int  { return len(s.fsm.Logs()) }

func use(l link, servers ...*server) {
	for _, s := range servers {
		s.net.link.Store(&l)
	}
}

func without(id raft.ServerID) link {
	return func(to raft.ServerID, _ any, send func() error) error {
		if to == id {
			return errLost
		}
		return send()
	}
}

// cluster returns the servers a, b and so on, which have applied one write. The first leads.
func cluster(t *testing.T, size int, configure func(*raft.Config)) (servers []*server) {
	var members raft.Configuration
	for i := range size {
		net, err := raft.NewTCPTransport("127.0.0.1:0", nil, 3, 10*time.Second, io.Discard)
		must(t, err)
		s := &server{fsm: &raft.MockFSM{}, net: &transport{NetworkTransport: net}}
		use(working, s)
		config, store := raft.DefaultConfig(), raft.NewInmemStore()
		config.LocalID, config.LogOutput = raft.ServerID(rune('a'+i)), io.Discard
		configure(config)
		s.Raft, err = raft.NewRaft(config, s.fsm, store, store, raft.NewInmemSnapshotStore(), s.net)
		must(t, err)
		t.Cleanup(func() { s.Shutdown() })
		servers = append(servers, s)
		members.Servers = append(members.Servers, raft.Server{ID: config.LocalID, Address: net.LocalAddr()})
	}
	must(t, servers[0].BootstrapCluster(members).Error())
	await(t, "a leader", servers[0].leads)
	must(t, servers[0].write())
	for _, s := range servers {
		await(t, "the first write", func() bool { return s.writes() == 1 })
	}
	return servers
}

// A heartbeat bypasses the main loop, so it raises the term of a candidate without ending its election.
func TestALateVoteElectsASecondLeaderInOneTerm(t *testing.T) {
	t.Parallel()
	// The election of c must outlast that of another server, so its timeout is 20 times the default.
	servers := cluster(t, 3, func(c *raft.Config) {
		if c.LocalID == "c" {
			c.ElectionTimeout = 20 * timeout
		}
	})
	a := servers[0]
	b := servers[1]
	c := servers[2]
	held := make(chan bool, 10)
	released := make(chan bool)
	use(broken, a, b)
	use(func(_ raft.ServerID, request any, send func() error) error {
		switch request.(type) {
		case *raft.RequestPreVoteRequest:
			eventually(func() bool { return a.Leader() == "" && b.Leader() == "" })
		case *raft.RequestVoteRequest:
			defer func() { held <- true; <-released }()
		default:
			return errLost
		}
		return send()
	}, c)
	await(t, "a vote", func() bool { return len(held) > 0 })

	// Only the heartbeats of the next leader reach c.
	use(func(to raft.ServerID, request any, send func() error) error {
		if q, ok := request.(*raft.AppendEntriesRequest); ok && q.PrevLogEntry == 0 {
			return send()
		}
		return without("c")(to, request, send)
	}, a, b)
	await(t, "a heartbeat", func() bool { return c.Leader() != "" })
	use(without("c"), a, b)
	close(released)
	isRival := func(s *server) bool { return s.leads() && s.CurrentTerm() == c.CurrentTerm() }
	if eventually(func() bool { return c.leads() && (isRival(a) || isRival(b)) }) {
		t.Fatal("BUG: two leaders in term", c.CurrentTerm())
	}
}

// The outcome depends on the library's random election timeouts, so the test runs many clusters.
func TestVerifyLeaderCountsAReplyFromBeforeTheCall(t *testing.T) {
	t.Parallel()
	const clusters = 30
	var staleReads atomic.Int32
	var group sync.WaitGroup
	for range clusters {
		group.Go(func() {
			t.Run("cluster", func(t *testing.T) {
				if hasStaleRead(t) {
					staleReads.Add(1)
				}
			})
		})
	}
	group.Wait()
	if staleReads.Load() > 0 {
		t.Fatalf("BUG: stale read in %d of %d clusters", staleReads.Load(), clusters)
	}
}

// hasStaleRead isolates a leader, and renews its lease with late replies while the others elect a new one.
func hasStaleRead(t *testing.T) bool {
	// The leader has two calls in flight to each follower: a heartbeat and an append.
	const replies = 4
	// The default lease is 500 ms.
	const releaseInterval = 450 * time.Millisecond

	servers := cluster(t, 3, func(*raft.Config) {})
	old := servers[0]
	var held atomic.Int32
	release := make(chan bool)
	defer close(release)
	use(func(_ raft.ServerID, _ any, send func() error) error {
		err := send()
		held.Add(1)
		<-release
		return err
	}, old)
	// The lease was last renewed a little before the first reply is held.
	await(t, "the first reply", func() bool { return held.Load() > 0 })
	ticker := time.NewTicker(releaseInterval)
	defer ticker.Stop()
	await(t, "four replies", func() bool { return held.Load() >= replies })
	use(broken, old)
	use(without("a"), servers[1:]...)
	for range replies - 1 {
		<-ticker.C
		release <- true
	}

	<-ticker.C
	if servers[1].write() != nil && servers[2].write() != nil {
		// The election has taken longer than the lease.
		return false
	}
	verified := old.VerifyLeader()
	// The main loop must see the call before the last reply arrives.
	time.Sleep(10 * time.Millisecond)
	release <- true
	return verified.Error() == nil && old.writes() == 1
}

// The demoted leader neither campaigns nor votes for a shorter log.
func TestALeaderThatDemotesItselfBlocksElections(t *testing.T) {
	t.Parallel()
	servers := cluster(t, 2, func(*raft.Config) {})
	use(broken, servers...)
	if err := servers[0].DemoteVoter("a", 0, 0).Error(); !errors.Is(err, raft.ErrLeadershipLost) {
		t.Fatal("setup: the demotion returned", err)
	}
	// The last attempts to replicate must fail too.
	time.Sleep(4 * timeout)
	use(working, servers...)
	if !eventually(func() bool { return servers[0].leads() || servers[1].leads() }) {
		t.Fatal("BUG: stuck: no leader was elected")
	}
}

// The follower compacts entries whose acknowledgement was lost, and then rejects every retry.
func TestAFollowerThatCompactsAheadOfItsRepliesFallsBehind(t *testing.T) {
	t.Parallel()
	servers := cluster(t, 3, func(c *raft.Config) { c.TrailingLogs = 0 })
	leader, follower := servers[0], servers[1]
	use(func(to raft.ServerID, request any, send func() error) error {
		err := send()
		if q, ok := request.(*raft.AppendEntriesRequest); ok && to == "b" && len(q.Entries) > 0 {
			return errLost
		}
		return err
	}, leader)
	must(t, leader.write())
	await(t, "the second write", func() bool { return follower.writes() == 2 })
	must(t, follower.Snapshot().Error())
	use(working, leader)

	must(t, leader.write())
	hasCaughtUp := func() bool { return follower.writes() == 3 }
	if eventually(hasCaughtUp) {
		return
	}
	must(t, leader.Snapshot().Error())
	await(t, "the leader's snapshot", hasCaughtUp)
	t.Fatal("BUG: stuck: the follower caught up only after the leader's next snapshot")
}

func TestAConflictingLogOutlivesASnapshot(t *testing.T) {
	t.Parallel()
	// They make the log of the old leader longer than the snapshot of the new one.
	const uncommittedWrites = 20

	servers := cluster(t, 3, func(c *raft.Config) { c.TrailingLogs = 0 })
	old := servers[0]
	use(broken, old)
	use(without("a"), servers[1:]...)
	for range uncommittedWrites {
		old.Apply([]byte("uncommitted"), 0)
	}
	await(t, "a new leader", func() bool { return servers[1].leads() || servers[2].leads() })
	leader := servers[1]
	if !leader.leads() {
		leader = servers[2]
	}
	must(t, leader.write())
	must(t, leader.Snapshot().Error())
	use(working, servers...)
	await(t, "the snapshot", func() bool { return old.writes() == 2 })

	must(t, leader.write())
	if !eventually(func() bool { return old.writes() == 3 }) {
		t.Fatal("BUG: stuck: the follower accepts no entry after the snapshot")
	}
}
