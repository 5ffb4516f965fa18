package main

import (
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// Machine is a key-value store that keeps all its writes.
type Machine struct {
	mutex   sync.Mutex
	store   *Store
	applied []Entry
	gate    *gate // nil unless writes are applied late.
}

// gate blocks the library's FSM goroutine until an apply event.
type gate struct {
	permits   chan struct{}
	crashed   <-chan struct{}
	isWaiting atomic.Bool
}

func (g *gate) wait() {
	g.isWaiting.Store(true)
	defer g.isWaiting.Store(false)
	select {
	case <-g.permits:
	case <-g.crashed:
	}
}

// Entry is a log entry as views show it.
type Entry struct {
	Index, Term uint64
	Content     string
}

// Image is the data of a snapshot. Only views read Log, which has the entries that it replaces.
type Image struct{ Applied, Log []Entry }

var contents = map[raft.LogType]string{raft.LogNoop: "no-op", raft.LogBarrier: "barrier", raft.LogConfiguration: "members"}

func entry(log *raft.Log) Entry {
	if log.Type == raft.LogCommand {
		return Entry{log.Index, log.Term, string(log.Data)}
	}
	return Entry{log.Index, log.Term, contents[log.Type]}
}

func command(key string, value int) []byte { return fmt.Appendf(nil, "%s=%d", key, value) }

func (m *Machine) entries() []Entry {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	return m.applied
}

func (m *Machine) get(key string) any {
	for _, e := range slices.Backward(m.entries()) {
		if value, found := strings.CutPrefix(e.Content, key+"="); found {
			return json.Number(value)
		}
	}
	return nil
}

func (m *Machine) version() uint64 {
	if applied := m.entries(); len(applied) > 0 {
		return applied[len(applied)-1].Index
	}
	return 0
}

func (m *Machine) Apply(log *raft.Log) any {
	if m.gate != nil {
		m.gate.wait()
	}
	m.mutex.Lock()
	defer m.mutex.Unlock()
	m.applied = append(m.applied, entry(log))
	return nil
}

func (m *Machine) Snapshot() (raft.FSMSnapshot, error) {
	return Image{m.entries(), m.store.wholeLog()}, nil
}

func (m *Machine) Restore(data io.ReadCloser) error {
	m.mutex.Lock()
	defer m.mutex.Unlock()
	var image Image
	err := json.NewDecoder(data).Decode(&image)
	m.applied = image.Applied
	return err
}

func (i Image) Persist(sink raft.SnapshotSink) error { return json.NewEncoder(sink).Encode(i) }
func (i Image) Release()                             {}
