// SPDX-License-Identifier: Apache-2.0

package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	gozk "github.com/go-zookeeper/zk"
	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

func stateOf(task int32) stateapi.Definition {
	return stateapi.Definition{Topology: "a/b & c", Owner: "", Component: "count/x", Task: task, Tasks: 4, Shards: 32, Encoder: "e"}
}

func recordOn(task int32, epoch uint64, owner replica.Peer) replica.SetRecord {
	return replica.SetRecord{Def: stateOf(task), Copies: 1, Config: replica.Config{Epoch: epoch, Owner: owner}}
}

// post collects the records that were delivered to a supervisor.
type post struct {
	mu  sync.Mutex
	got []replica.SetRecord
}

func (p *post) take(w replica.SetRecord) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.got = append(p.got, w)
}

func (p *post) epochs() (list []uint64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, w := range p.got {
		list = append(list, w.Config.Epoch)
	}
	return list
}

func TestRecordsAnswerReports(t *testing.T) {
	t.Parallel()
	z := startZK(t)
	nimbus, supervisor := z.connect(), z.connect()
	report := replica.Report{Def: stateOf(1), From: "s1", Wanted: true}
	for range 2 { // the second changes nothing
		if err := statestore.New(supervisor).SendReport(t.Context(), report); err != nil {
			t.Fatal(err)
		}
	}
	reports, err := statestore.New(nimbus).Reports(t.Context())
	if err != nil || len(reports) != 1 || !cmp.Equal(reports[0].Report, report) {
		t.Fatalf("got %+v, %v", reports, err)
	}
	step := statestore.Update{New: recordOn(1, 5, "s1"), Answers: reports, Tell: []replica.Peer{"s1"}}
	if err := statestore.New(nimbus).Apply(t.Context(), []statestore.Update{step}); err != nil {
		t.Fatal(err)
	}
	var p post
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- statestore.New(supervisor).WatchNotifications(ctx, "s1", p.take) }()
	testbed.Until(t, "the notification comes", func() bool { return slices.Equal(p.epochs(), []uint64{5}) })
	record, err := statestore.New(supervisor).Record(t.Context(), stateOf(1).Name)
	if err != nil || !record.Same(step.New) {
		t.Fatalf("got %+v, %v", record, err)
	}
	if left, err := statestore.New(nimbus).Reports(t.Context()); err != nil || len(left) != 0 {
		t.Fatalf("the report is still there: %v, %v", left, err)
	}

	// An update that is based on a withdrawn report or an outdated record is not applied.
	report.Epoch = 5
	if err := statestore.New(supervisor).SendReport(t.Context(), report); err != nil {
		t.Fatal(err)
	}
	if reports, err = statestore.New(nimbus).Reports(t.Context()); err != nil || len(reports) != 1 {
		t.Fatalf("got %v, %v", reports, err)
	}
	if err := statestore.New(supervisor).WithdrawReports(t.Context(), "s1"); err != nil {
		t.Fatal(err)
	}
	for name, bad := range map[string]statestore.Update{
		"withdrawn": {Old: record, New: recordOn(1, 6, "s1"), Answers: reports, Tell: []replica.Peer{"s1"}},
		"older":     {New: recordOn(1, 6, "s1"), Tell: []replica.Peer{"s1"}},
	} {
		if err := statestore.New(nimbus).Apply(t.Context(), []statestore.Update{bad}); !errors.Is(err, statestore.ErrChanged) {
			t.Errorf("%s: %v", name, err)
		}
	}
	removal := statestore.Update{Old: record, New: recordOn(1, 7, ""), Tell: []replica.Peer{"s1", "s2"}}
	if err := statestore.New(nimbus).Apply(t.Context(), []statestore.Update{removal}); err != nil {
		t.Fatal(err)
	}
	testbed.Until(t, "the second notification comes", func() bool { return slices.Equal(p.epochs(), []uint64{5, 7}) })
	if records, after, err := statestore.New(nimbus).Records(t.Context()); err != nil || len(records) != 0 || after != 7 {
		t.Errorf("after the removal: %v, after %d, %v", records, after, err)
	}
	cancel()
	if err := <-ended; !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

// TestManyLargeRecords applies more records at once than fit into one write.
func TestManyLargeRecords(t *testing.T) {
	t.Parallel()
	s := startZK(t).connect()
	var steps []statestore.Update
	for task := range int32(150) {
		w := recordOn(task, 1, "s1")
		w.Def.Encoder = strings.Repeat(fmt.Sprintf("%x", task*7919), 100)
		for shard := range 64 {
			w.Config.Copies = append(w.Config.Copies, []replica.Peer{replica.Peer(fmt.Sprintf("%08x-%04x-4c1d-9d3f-%012x", shard*7919*int(task+1), shard, shard*int(task+1)*104729)), "b", "c"})
		}
		steps = append(steps, statestore.Update{New: w, Tell: []replica.Peer{"s1", "s2"}})
	}
	if err := statestore.New(s).Apply(t.Context(), steps); err != nil {
		t.Fatal(err)
	}
	records, _, err := statestore.New(s).Records(t.Context())
	if err != nil || len(records) != len(steps) {
		t.Fatalf("%d records, %v", len(records), err)
	}
	slices.SortFunc(records, func(a, b statestore.Record) int { return int(a.Def.Task - b.Def.Task) })
	for i, w := range records {
		if diff := cmp.Diff(steps[i].New, w.Word, cmpopts.EquateEmpty()); diff != "" {
			t.Fatal(diff)
		}
	}
}

func TestDamagedNodesAboutReplicas(t *testing.T) {
	t.Parallel()
	z := startZK(t)
	s := z.connect()
	step := statestore.Update{New: recordOn(1, 3, "s1"), Tell: []replica.Peer{"s1"}}
	if err := statestore.New(s).Apply(t.Context(), []statestore.Update{step}); err != nil {
		t.Fatal(err)
	}
	if err := statestore.New(s).SetHost(t.Context(), "s1", statestore.Host{Addr: "a:1"}); err != nil {
		t.Fatal(err)
	}
	if err := statestore.New(s).SendReport(t.Context(), replica.Report{Def: stateOf(1), From: "s1"}); err != nil {
		t.Fatal(err)
	}
	raw, _, err := gozk.Connect([]string{z.addr}, 10*time.Second, gozk.WithLogInfo(false))
	if err != nil {
		t.Fatal(err)
	}
	defer raw.Close()
	newer, err := cluster.Pack([]byte(`{"version":2,"value":{}}`))
	if err != nil {
		t.Fatal(err)
	}
	flipped := slices.Clone(newer)
	flipped[len(flipped)/2] ^= 4
	bad := map[string][]byte{"1": newer[:10], "2": newer, "3": []byte("{"), "4": nil, "5": flipped}
	for _, dir := range []string{"words", "peers", "reports", "letters/s1"} {
		for name, data := range bad {
			if _, err := raw.Create("/storm/gust-copies/"+dir+"/"+name, data, 0, gozk.WorldACL(gozk.PermAll)); err != nil {
				t.Fatal(dir, err)
			}
		}
	}
	records, _, err := statestore.New(s).Records(t.Context())
	if err != nil || len(records) != 1 {
		t.Errorf("records: %v, %v", records, err)
	}
	if peers, err := statestore.New(s).Hosts(t.Context()); err != nil || len(peers) != 1 || peers["s1"].Addr != "a:1" {
		t.Errorf("peers: %v, %v", peers, err)
	}
	if reports, err := statestore.New(s).Reports(t.Context()); err != nil || len(reports) != 1 {
		t.Errorf("reports: %v, %v", reports, err)
	}
	// If a notification is unreadable, the records themselves are read instead.
	var p post
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- statestore.New(s).WatchNotifications(ctx, "s1", p.take) }()
	testbed.Until(t, "all notifications are taken", func() bool { return len(p.epochs()) == 1+len(bad) })
	cancel()
	if err := <-ended; !errors.Is(err, context.Canceled) {
		t.Errorf("the watch ended with %v", err)
	}
}

func TestTheKeyOfStatesIsMadeOnce(t *testing.T) {
	t.Parallel()
	z := startZK(t)
	s := z.connect()
	keys := make(chan []byte, 3)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() { ended <- statestore.New(s).WatchKey(ctx, func(key []byte) { keys <- key }) }()
	if key := <-keys; key != nil {
		t.Errorf("a key before there is one: %x", key)
	}
	for range 2 {
		if err := statestore.New(z.connect()).EnsureKey(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	if key := <-keys; len(key) != 32 || slices.Equal(key, make([]byte, 32)) {
		t.Errorf("the key is %x", key)
	}
	cancel()
	if err := <-ended; !errors.Is(err, context.Canceled) {
		t.Errorf("the watch ended with %v", err)
	}
	if len(keys) > 0 {
		t.Errorf("another key: %x", <-keys)
	}
}
