package main

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"maps"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
	"starter/harness"
)

// Store is the log store, the stable store and the snapshot store.
type Store struct {
	writing      sync.Mutex
	disk         *harness.Disk
	isMonotonic  bool
	stagedCommit uint64
}

type logs = map[uint64]raft.Log

func (s *Store) Set(key, value []byte) error {
	s.disk.Put(string(key), bytes.Clone(value))
	return nil
}

func (s *Store) SetUint64(key []byte, value uint64) error {
	s.disk.Put(string(key), value)
	return nil
}

func (s *Store) Get(key []byte) ([]byte, error) { return harness.Get[[]byte](s.disk, string(key)), nil }

func (s *Store) GetUint64(key []byte) (uint64, error) {
	return harness.Get[uint64](s.disk, string(key)), nil
}

func (s *Store) term() uint64 { return harness.Get[uint64](s.disk, "CurrentTerm") }
func (s *Store) logs() logs   { return harness.Get[logs](s.disk, "logs") }

// wholeLog returns the log from index 1: the entries of the snapshot, and then the stored ones.
func (s *Store) wholeLog() []Entry {
	entries, stored := slices.Clone(s.newest().log), s.logs()
	for {
		log, found := stored[uint64(len(entries)+1)]
		if !found {
			return entries
		}
		entries = append(entries, entry(&log))
	}
}

func (s *Store) FirstIndex() (first uint64, _ error) {
	for index := range s.logs() {
		first = min(cmp.Or(first, index), index)
	}
	return first, nil
}

func (s *Store) LastIndex() (last uint64, _ error) {
	for index := range s.logs() {
		last = max(last, index)
	}
	return last, nil
}

func (s *Store) GetLog(index uint64, out *raft.Log) error {
	log, found := s.logs()[index]
	if !found {
		return raft.ErrLogNotFound
	}
	// Only metrics use this time. Without it, a message stays the same in a shortened run.
	log.AppendedAt = time.Time{}
	*out = log
	return nil
}

func (s *Store) IsMonotonic() bool { return s.isMonotonic }

// StageCommitIndex keeps the index in memory until the next StoreLogs.
func (s *Store) StageCommitIndex(index uint64) error {
	s.stagedCommit = index
	return nil
}

func (s *Store) GetCommitIndex() (uint64, error) {
	last, err := s.LastIndex()
	return min(harness.Get[uint64](s.disk, "commit"), last), err
}

func (s *Store) StoreLog(log *raft.Log) error { return s.StoreLogs([]*raft.Log{log}) }

func (s *Store) StoreLogs(added []*raft.Log) error {
	return s.update(func(stored logs) {
		s.disk.Put("commit", s.stagedCommit)
		for _, log := range added {
			stored[log.Index] = *log
			if log.Type == raft.LogConfiguration {
				s.recordConfiguration(log)
			}
		}
	})
}

// configurations returns the index, term and voters of each configuration that was ever stored.
// Only views read them.
func (s *Store) configurations() [][3]any { return harness.Get[[][3]any](s.disk, "configurations") }

func (s *Store) recordConfiguration(log *raft.Log) {
	var voters []raft.ServerID
	for _, server := range raft.DecodeConfiguration(log.Data).Servers {
		if server.Suffrage == raft.Voter {
			voters = append(voters, server.ID)
		}
	}
	record := [3]any{log.Index, log.Term, voters}
	s.disk.Put("configurations", append(slices.Clone(s.configurations()), record))
}

func (s *Store) DeleteRange(first, last uint64) error {
	return s.update(func(stored logs) {
		maps.DeleteFunc(stored, func(index uint64, _ raft.Log) bool { return first <= index && index <= last })
	})
}

func (s *Store) update(change func(logs)) error {
	s.writing.Lock()
	defer s.writing.Unlock()
	stored := logs{}
	maps.Copy(stored, s.logs())
	change(stored)
	s.disk.Put("logs", stored)
	return nil
}

type snapshot struct {
	meta raft.SnapshotMeta
	data []byte
	log  []Entry
}

// snapshots returns the newest first, by term and index, as the library's file store does.
func (s *Store) snapshots() []snapshot { return harness.Get[[]snapshot](s.disk, "snapshots") }

func (s *Store) newest() snapshot {
	if all := s.snapshots(); len(all) > 0 {
		return all[0]
	}
	return snapshot{}
}

func (s *Store) List() (list []*raft.SnapshotMeta, _ error) {
	for _, each := range s.snapshots() {
		list = append(list, &each.meta)
	}
	return list, nil
}

func (s *Store) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	for _, each := range s.snapshots() {
		if each.meta.ID == id {
			return &each.meta, io.NopCloser(bytes.NewReader(each.data)), nil
		}
	}
	return nil, nil, os.ErrNotExist
}

func (s *Store) Create(version raft.SnapshotVersion, index, term uint64, members raft.Configuration, membersIndex uint64, _ raft.Transport) (raft.SnapshotSink, error) {
	return &sink{store: s, meta: raft.SnapshotMeta{
		Version: version, ID: fmt.Sprint(term, "-", index), Index: index, Term: term,
		Configuration: members.Clone(), ConfigurationIndex: membersIndex,
	}}, nil
}

type sink struct {
	bytes.Buffer
	store *Store
	meta  raft.SnapshotMeta
}

func (s *sink) ID() string    { return s.meta.ID }
func (s *sink) Cancel() error { return nil }

func (s *sink) Close() error {
	s.store.writing.Lock()
	defer s.store.writing.Unlock()
	var image Image
	harness.Decode(s.String(), &image)
	s.meta.Size = int64(s.Len())
	added := snapshot{s.meta, s.Bytes(), image.Log[:min(len(image.Log), int(s.meta.Index))]}
	all := append([]snapshot{added}, s.store.snapshots()...)
	slices.SortStableFunc(all, func(a, b snapshot) int {
		return cmp.Or(cmp.Compare(b.meta.Term, a.meta.Term), cmp.Compare(b.meta.Index, a.meta.Index))
	})
	s.store.disk.Put("snapshots", slices.CompactFunc(all, func(a, b snapshot) bool { return a.meta.ID == b.meta.ID }))
	return nil
}
