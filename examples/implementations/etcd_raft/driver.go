// A splitbrain driver for go.etcd.io/raft/v3.
package main

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"math"
	"os"
	"reflect"
	"slices"
	"strings"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
	"starter/harness"
)

type parameters struct {
	StoresVote bool `json:"stores_vote"`
	StatusKey  bool `json:"status_key"`
}

type object = map[string]any

func must[T any](value T, err error) T {
	check(err)
	return value
}

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

// Not state: the logger, statistics, and the election timer, which the campaign input replaces.
var ignored = []string{"logger", "callStats", "electionElapsed", "randomizedElectionTimeout"}

// dump writes all that a value refers to, including unexported fields.
func dump(out *strings.Builder, v reflect.Value) {
	out.WriteByte('(')
	switch v.Kind() {
	case reflect.Func:
	case reflect.Pointer, reflect.Interface:
		if !v.IsNil() {
			dump(out, v.Elem())
		}
	case reflect.Struct:
		_, isProtobuf := reflect.Zero(reflect.PointerTo(v.Type())).Interface().(proto.Message)
		for i := range v.NumField() {
			field := v.Type().Field(i)
			if !slices.Contains(ignored, field.Name) && (field.IsExported() || !isProtobuf) {
				dump(out, v.Field(i))
			}
		}
	case reflect.Slice, reflect.Array:
		for i := range v.Len() {
			dump(out, v.Index(i))
		}
	case reflect.Map:
		var entries []string
		for _, key := range v.MapKeys() {
			var entry strings.Builder
			dump(&entry, key)
			dump(&entry, v.MapIndex(key))
			entries = append(entries, entry.String())
		}
		slices.Sort(entries)
		fmt.Fprint(out, entries)
	default:
		fmt.Fprint(out, v)
	}
	out.WriteByte(')')
}

func digest(values ...any) string {
	var out strings.Builder
	dump(&out, reflect.ValueOf(values))
	return fmt.Sprintf("%x", sha256.Sum256([]byte(out.String())))
}

type disk struct{ storage *raft.MemoryStorage }

type node struct {
	parameters
	cx      *harness.Context
	storage *raft.MemoryStorage
	raw     *raft.RawNode
}

func main() { harness.Main(start) }

func start(cx *harness.Context, d *disk) harness.Node {
	if d.storage == nil {
		var voters []uint64
		for i := range cx.Nodes {
			voters = append(voters, uint64(i+1))
		}
		d.storage = raft.NewMemoryStorage()
		members := &pb.SnapshotMetadata{Index: new(uint64(1)), ConfState: &pb.ConfState{Voters: voters}}
		check(d.storage.ApplySnapshot(&pb.Snapshot{Metadata: members}))
	}
	raw := must(raft.NewRawNode(&raft.Config{
		ID: uint64(cx.ID), Storage: d.storage,
		ElectionTick: 1000, HeartbeatTick: 1, MaxSizePerMsg: 1 << 20, MaxInflightMsgs: 8,
		Logger: newLogger(),
	}))
	n := &node{harness.Decode[parameters](cx.Parameters), cx, d.storage, raw}
	n.handleReady()
	return n
}

func (n *node) Event(event harness.Event) {
	switch event.Name {
	case "campaign":
		check(n.raw.Campaign())
	case "heartbeat":
		n.raw.Tick()
	case "propose":
		check(n.raw.Propose([]byte("w")))
	default:
		harness.Fail("unknown event %s", event.Name)
	}
	n.handleReady()
}

func (n *node) Receive(_ int, wire json.RawMessage) {
	message := &pb.Message{}
	check(proto.Unmarshal(harness.Decode[[]byte](wire), message))
	check(n.raw.Step(message))
	n.handleReady()
}

func (n *node) handleReady() {
	for n.raw.HasReady() {
		ready := n.raw.Ready()
		if !raft.IsEmptyHardState(ready.HardState) {
			state := proto.CloneOf(ready.HardState)
			if !n.StoresVote {
				state.Vote = nil
			}
			check(n.storage.SetHardState(state))
		}
		check(n.storage.Append(ready.Entries))
		for _, message := range ready.Messages {
			_, label, _ := strings.Cut(raft.DescribeMessage(message, nil), " ") // Without "1->2".
			n.cx.Send(int(message.GetTo()), must(proto.Marshal(message)), label)
		}
		n.raw.Advance(ready)
	}
}

func (n *node) leads() bool { return n.raw.BasicStatus().RaftState == raft.StateLeader }

func (n *node) Enabled() []string {
	if n.leads() {
		return []string{"heartbeat", "propose"}
	}
	return []string{"campaign"}
}

func (n *node) View() any {
	status := n.raw.BasicStatus()
	entries := []any{}
	committed := []any{}
	if last := must(n.storage.LastIndex()); last > 1 {
		for i, stored := range must(n.storage.Entries(2, last+1, math.MaxUint64)) {
			entries = append(entries, []any{stored.GetTerm(), string(stored.GetData())})
			if stored.GetIndex() <= status.GetCommit() {
				committed = append(committed, []any{i + 1, entries[i]})
			}
		}
	}
	return object{
		"leads": n.leads(), "term": status.GetTerm(),
		"follows": n.cx.Name(int(status.Lead)), "voted": n.cx.Name(int(status.GetVote())),
		"log": entries, "version": len(committed), "committed": committed,
	}
}

func (n *node) State() (node, disk string) {
	if n.StatusKey {
		return digest(n.raw.Status()), digest(n.storage)
	}
	return digest(n.raw), digest(n.storage)
}

// newLogger writes to stderr if splitbrain collects the log.
func newLogger() raft.Logger {
	output := io.Discard
	if os.Getenv("SPLITBRAIN_LOG") != "" {
		output = os.Stderr
	}
	return &raft.DefaultLogger{Logger: log.New(output, "", 0)}
}
