// Runs client-go's elector in virtual time. Reads scenarios from the file $SCENARIOS, and writes
// an observation for each to the file $OBSERVATIONS, both as JSON.
package elector

import (
	"context"
	"encoding/json"
	"errors"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"client_go/leaderelection"
	"client_go/resourcelock"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// A scenario has the model's parameters, and a fault that hits the leader just after a renewal.
type scenario struct {
	Fault           string        `json:"fault"`
	LeaseDuration   time.Duration `json:"lease_duration"`
	RenewDeadline   time.Duration `json:"renew_deadline"`
	RetryPeriod     time.Duration `json:"retry_period"`
	ClientTimeout   time.Duration `json:"client_timeout"`
	ReactionTime    time.Duration `json:"reaction_time"`
	ReleaseOnCancel bool          `json:"release_on_cancel"`
	Identity        string        `json:"identity"`
}

type observation struct {
	TwoLeaders bool `json:"two_leaders"`
	Stopped    bool `json:"stopped"`
}

type record = resourcelock.LeaderElectionRecord

// A server stores one Lease, with its resource version.
type server struct {
	sync.Mutex
	lease   record
	version int
}

// A client is the lock of one elector. Its next `hangs` requests get no answer.
type client struct {
	server   *server
	identity string
	timeout  time.Duration
	hangs    atomic.Int64
	version  int
}

// call reads the Lease, or replaces it if `lease` is not nil.
func (c *client) call(ctx context.Context, lease *record) (record, error) {
	if c.hangs.Add(-1) >= 0 {
		// The client's timer starts after the context's, so an equal timeout ends later.
		var timeout <-chan time.Time
		if c.timeout > 0 {
			timeout = time.After(c.timeout + time.Microsecond)
		}
		select {
		case <-ctx.Done():
		case <-timeout:
		}
		return record{}, errors.New("timeout")
	}
	c.server.Lock()
	defer c.server.Unlock()
	switch {
	case ctx.Err() != nil:
		return record{}, ctx.Err()
	case lease == nil && c.server.version == 0:
		return record{}, apierrors.NewNotFound(schema.GroupResource{}, "lease")
	case lease != nil && c.version != c.server.version:
		return record{}, apierrors.NewConflict(schema.GroupResource{}, "lease", nil)
	case lease != nil:
		c.server.lease = *lease
		c.server.version++
	}
	c.version = c.server.version
	return c.server.lease, nil
}

func (c *client) Get(ctx context.Context) (*record, []byte, error) {
	lease, err := c.call(ctx, nil)
	raw, _ := json.Marshal(lease)
	return &lease, raw, err
}

func (c *client) Update(ctx context.Context, lease record) error {
	_, err := c.call(ctx, &lease)
	return err
}

func (c *client) Create(ctx context.Context, lease record) error { return c.Update(ctx, lease) }
func (c *client) RecordEvent(string)                             {}
func (c *client) Identity() string                               { return c.identity }
func (c *client) Describe() string                               { return "lease" }

// run plays a scenario. If `heals` is set, a partition ends just before the leader's deadline.
func run(s scenario, heals bool) observation {
	var acting atomic.Int64
	var twoLeaders, stopped atomic.Bool
	var running sync.WaitGroup
	store := &server{}
	start := func(identity string, retryPeriod time.Duration) (*client, context.CancelFunc) {
		ctx, cancel := context.WithCancel(context.Background())
		c := &client{server: store, identity: identity, timeout: s.ClientTimeout * time.Second}
		if s.Identity == "shared" {
			c.identity = "host"
		}
		act := func(ctx context.Context) {
			if acting.Add(1) > 1 {
				twoLeaders.Store(true)
			}
			<-ctx.Done()
			time.Sleep(s.ReactionTime * time.Second)
			acting.Add(-1)
			stopped.Store(true)
		}
		running.Go(func() {
			leaderelection.RunOrDie(ctx, leaderelection.LeaderElectionConfig{
				Lock:            c,
				LeaseDuration:   s.LeaseDuration * time.Second,
				RenewDeadline:   s.RenewDeadline * time.Second,
				RetryPeriod:     retryPeriod,
				ReleaseOnCancel: s.ReleaseOnCancel,
				Callbacks: leaderelection.LeaderCallbacks{
					OnStartedLeading: act,
					OnStoppedLeading: func() {},
				},
			})
		})
		return c, cancel
	}

	leader, cancelLeader := start("n1", s.RetryPeriod*time.Second)
	time.Sleep(time.Millisecond)
	// Frequent attempts are the worst case: they see each renewal and the expiry almost at once.
	_, cancelOther := start("n2", 100*time.Millisecond)
	time.Sleep(s.RetryPeriod * time.Second)
	switch s.Fault {
	case "partition":
		leader.hangs.Store(1 << 30)
		if heals {
			time.Sleep((s.RetryPeriod+s.RenewDeadline)*time.Second - 2*time.Millisecond)
			leader.hangs.Store(0)
		}
	case "lost request":
		leader.hangs.Store(1)
	case "cancellation":
		cancelLeader()
	}
	time.Sleep(3 * s.LeaseDuration * time.Second)
	observed := observation{twoLeaders.Load(), stopped.Load()}
	cancelLeader()
	cancelOther()
	running.Wait()
	time.Sleep(time.Hour)
	return observed
}

func TestScenarios(t *testing.T) {
	var scenarios []scenario
	text, err := os.ReadFile(os.Getenv("SCENARIOS"))
	if err = errors.Join(err, json.Unmarshal(text, &scenarios)); err != nil {
		t.Fatal(err)
	}
	observations := make([]observation, len(scenarios))
	for i, s := range scenarios {
		synctest.Test(t, func(*testing.T) {
			lasting, healed := run(s, false), run(s, true)
			observations[i] = observation{lasting.TwoLeaders || healed.TwoLeaders, lasting.Stopped}
		})
	}
	text, err = json.Marshal(observations)
	if err = errors.Join(err, os.WriteFile(os.Getenv("OBSERVATIONS"), text, 0o600)); err != nil {
		t.Fatal(err)
	}
}
