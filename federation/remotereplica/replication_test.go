// SPDX-License-Identifier: Apache-2.0

// This file tests slides and failovers of keyed state, also with faults and with misbehaving peers.

package remotereplica

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/peer"
	"github.com/gust-stream/gust/stateapi/shard"
	"github.com/gust-stream/gust/thrift/storm"
)

// prepareSlide takes a slide through its steps in both sites, and returns the placement that ends it without applying it.
func prepareSlide(t *testing.T, from, to *site) multisite.Placement {
	t.Helper()
	next := announceSlide(t, from, to)
	for next.Bringing != nil {
		next = advanceSlide(t, from, to, next)
	}
	return next
}

// announceSlide announces a slide, and returns the placement that follows the announcement.
func announceSlide(t *testing.T, from, to *site) multisite.Placement {
	t.Helper()
	announced, err := from.topology().Slide("eu", multisite.Slide{Component: "count", To: to.name})
	testbed.Must(t, err)
	return advanceSlide(t, from, to, announced)
}

// advanceSlide gives both sites a placement, and returns the next one once it is due.
func advanceSlide(t *testing.T, from, to *site, announced multisite.Placement) (next multisite.Placement) {
	t.Helper()
	from.setPlacement(announced)
	to.setPlacement(announced)
	often.Until(t, "the end of the step", func() (due bool) {
		next, due = from.topology().Next(map[string]multisite.View{from.name: from.view(), to.name: to.view()}, 0)
		return due
	})
	return next
}

// takeOver moves the task to us, without eu learning of it.
func takeOver(t *testing.T, us *site) {
	t.Helper()
	next, err := us.topology().Slide("eu", multisite.Slide{From: "eu", To: "us", Away: []string{"eu"}, Copies: map[int32]multisite.Replica{1: us.replicaStatus()}})
	testbed.Must(t, err)
	us.setPlacement(next)
}

// shortContext returns a context for calls that must not succeed, however long they are given.
func shortContext(t *testing.T) context.Context {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	t.Cleanup(cancel)
	return ctx
}

func TestASlideUnderLoadAndBack(t *testing.T) {
	t.Parallel()
	eu, us := startPair(t, countsTopology())
	old, long := eu.open(t, "count"), strings.Repeat("x", 100_000)
	for i := range 30 {
		testbed.Must(t, eu.write(t.Context(), old, put(fmt.Sprint("long", i), long)))
	}
	var answered atomic.Int64
	ended := make(chan error, 1)
	go func() {
		var err error
		for i := int64(1); err == nil; i++ {
			if err = eu.write(t.Context(), old, put(strconv.FormatInt(i, 10), "there")); err == nil {
				answered.Store(i)
			}
		}
		ended <- err
	}()
	next := prepareSlide(t, eu, us)
	then := answered.Load()
	often.Until(t, "commits during the announcement", func() bool { return answered.Load() > then+5 })
	us.setPlacement(next)
	successor, then := us.open(t, "count"), answered.Load()
	if _, err := us.store.Commit(t.Context(), successor, 17); err != nil {
		t.Errorf("the rest of a checkpoint of the new site: %v", err)
	}
	eu.setPlacement(next)
	if err := <-ended; !errors.Is(err, stateapi.ErrFenced) {
		t.Errorf("the old primary gets %v", err)
	}
	for i := range answered.Load() {
		if us.get(t, successor, strconv.FormatInt(i+1, 10)) != "there" {
			t.Fatalf("commit %d of %d is lost; the successor began at %d", i+1, answered.Load(), then)
		}
	}
	if _, err := eu.store.Open(t.Context(), definition("count"), 0); !errors.Is(err, stateapi.ErrFenced) {
		t.Errorf("an opening in the old site: %v", err)
	}

	var change stateapi.Batch
	change.Delete([]byte("1"))
	change.Put([]byte("2"), []byte("new"))
	testbed.Must(t, us.store.Prepare(t.Context(), successor, 18, change.Bytes()))
	if _, err := us.store.Commit(t.Context(), successor, 19); !errors.Is(err, stateapi.ErrUnknownPrepare) {
		t.Errorf("a commit of another txid: %v", err)
	}
	_, err := us.store.Commit(t.Context(), successor, 18)
	testbed.Must(t, err)
	if again := us.open(t, "count"); us.get(t, again, "2") != "new" {
		t.Error("a second opening has brought the replica in again")
	}
	next = prepareSlide(t, us, eu)
	eu.setPlacement(next)
	back := eu.open(t, "count")
	if eu.get(t, back, "1") != "" || eu.get(t, back, "2") != "new" || eu.get(t, back, "long29") != long {
		t.Error("the slide back has not brought the new state")
	}
}

func TestCommitsWaitForALostTargetOnlyInTheLastStep(t *testing.T) {
	t.Parallel()
	eu, us := startPair(t, countsTopology())
	session := eu.open(t, "count")
	last := announceSlide(t, eu, us)
	us.stopStore() // no home abandons the slide in this test
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	testbed.Must(t, eu.write(ctx, session, put("a", "1")))

	us.startStore(t, 1<<28)
	next := advanceSlide(t, eu, us, advanceSlide(t, eu, us, last))
	us.stopStore()
	if eu.write(shortContext(t), session, put("b", "1")) == nil {
		t.Error("a commit is answered that the target lacks")
	}
	us.setPlacement(next)
	us.startStore(t, 1<<28)
	if us.get(t, us.open(t, "count"), "a") != "1" {
		t.Error("what was committed while the replica lagged is lost")
	}
}

func TestAStateGoesOnFromASiteThatNeverOpenedIt(t *testing.T) {
	t.Parallel()
	eu, us := startPair(t, countsTopology())
	testbed.Must(t, eu.write(t.Context(), eu.open(t, "count"), put("a", "1")))
	us.setPlacement(prepareSlide(t, eu, us))
	eu.setPlacement(prepareSlide(t, us, eu))
	if eu.get(t, eu.open(t, "count"), "a") != "1" {
		t.Error("the state is lost")
	}
}

func TestAStateArrivesBeforeItsWorkerAsks(t *testing.T) {
	t.Parallel()
	eu, us := startPair(t, withStandby(multisite.Wait))
	testbed.Must(t, eu.write(t.Context(), eu.open(t, "count"), put("a", "1")))
	takeOver(t, us)
	us.mu.Lock()
	us.assignment = &storm.Assignment{ExecutorNodePort: map[storm.ExecutorID]*storm.NodeInfo{{1, 1}: {Node: "m"}}}
	us.mu.Unlock()
	often.Until(t, "the arrival", func() bool {
		w, _ := us.StateWord(t.Context(), definition("count").Name)
		return w.Came != ""
	})
	if us.get(t, us.open(t, "count"), "a") != "1" {
		t.Error("the state is lost")
	}
}

func TestCommitsWaitForAStandbyOrLeaveItBehind(t *testing.T) {
	t.Parallel()
	for mode, goesOn := range map[multisite.ReplicationMode]bool{multisite.Wait: false, multisite.Lag: true} {
		eu, us := startPair(t, withStandby(mode))
		session := eu.open(t, "count")
		often.Until(t, "a complete replica", func() bool { return us.replicaStatus().Whole })
		us.stopStore()
		ctx := t.Context()
		if !goesOn {
			ctx = shortContext(t)
		}
		if err := eu.write(ctx, session, put("a", "1")); (err == nil) != goesOn {
			t.Fatalf("%s, without the standby: %v", mode, err)
		}
		back := time.Now()
		us.startStore(t, 1<<28)
		often.Until(t, "the replica to catch up", func() bool {
			since := time.Since(back) // measured first, or a pause between the two calls would make an old replica seem new
			c := us.replicaStatus()
			return c.BehindMs < since.Milliseconds()-1 && c.Whole
		})
		if !goesOn {
			testbed.Must(t, eu.write(t.Context(), session, put("a", "1")))
		}
		takeOver(t, us)
		if us.get(t, us.open(t, "count"), "a") != "1" {
			t.Errorf("%s: a commit is lost", mode)
		}
	}
}

func TestTheStatesOfATaskAreOfOneCheckpointAlsoAfterARestart(t *testing.T) {
	t.Parallel()
	eu, us := startPair(t, withStandby(multisite.Wait))
	sessions := map[string]uint64{}
	for state, txid := range map[string]int64{"count": 7, "count/window": 7, "count/other": 8} {
		sessions[state] = eu.open(t, state)
		testbed.Must(t, eu.store.Prepare(t.Context(), sessions[state], txid, put("a", "1")))
	}
	_, err := eu.store.Commit(t.Context(), sessions["count"], 7)
	testbed.Must(t, err)
	takeOver(t, us)
	us.stopStore()
	us.startStore(t, 1<<28)
	for state, want := range map[string]string{"count": "1", "count/window": "1", "count/other": "", "count/new": ""} {
		if got := us.get(t, us.open(t, state), "a"); got != want {
			t.Errorf("%s has %q", state, got)
		}
	}
	often.Until(t, "the replicas to go", func() bool { return len(us.remoteStore.Load().store.Namespaces()) == 0 })
}

func TestNoTaskBeginsWithoutItsReplica(t *testing.T) {
	t.Parallel()
	eu, us := startPair(t, withStandby(multisite.Wait))
	testbed.Must(t, eu.write(t.Context(), eu.open(t, "count"), put("a", "1")))
	takeOver(t, us)
	us.stopStore()
	path := filepath.Join(us.dir, "depot", indexFile)
	text, err := os.ReadFile(path)
	testbed.Must(t, err)
	newer := []byte(`{"Version":2}`)
	for _, bad := range []string{string(text[:len(text)/2]), strings.Replace(string(text), "count", "mount", 1), fmt.Sprintf("%s\n%s", newer, checksum(newer))} {
		testbed.Must(t, os.WriteFile(path, []byte(bad), 0o600))
		if err := us.newStore(0).Run(t.Context()); !strings.Contains(fmt.Sprint(err), path) {
			t.Errorf("index %q: %v", bad, err)
		}
	}
	testbed.Must(t, os.RemoveAll(filepath.Dir(path)))
	us.startStore(t, 1<<28)
	often.Until(t, "the reason", func() bool {
		_, err := us.store.Open(t.Context(), definition("count"), 0)
		if err == nil {
			t.Fatal("the state is open, and empty")
		}
		return strings.Contains(err.Error(), "the replica of the state is missing")
	})
}

func TestASlideToAFullRemoteStoreIsGivenUp(t *testing.T) {
	t.Parallel()
	eu, us := startPair(t, countsTopology())
	us.stopStore()
	us.startStore(t, 2<<20)
	session, value, random := eu.open(t, "count"), make([]byte, 100_000), rand.NewChaCha8([32]byte{})
	for i := range 50 {
		_, _ = random.Read(value)
		testbed.Must(t, eu.write(t.Context(), session, put(strconv.Itoa(i), string(value))))
	}
	next := prepareSlide(t, eu, us)
	if next.Sites["count"][0] != "eu" || !strings.Contains(next.Why, "no room") {
		t.Fatalf("%+v", next)
	}
	testbed.Must(t, eu.write(t.Context(), session, put("a", "1")))
}

func TestOnlyATasksOwnerIsHeard(t *testing.T) {
	t.Parallel()
	eu, us := startPair(t, withStandby(multisite.Wait))
	good := Hello{Topology: "counts-1", Task: 1, State: "count", Shards: 1, Epoch: 5}
	_, err := eu.call(t.Context(), "us", good)
	testbed.Must(t, err)
	for i, spoil := range []func(*Hello){
		func(h *Hello) { h.Topology = "other" }, func(h *Hello) { h.Task = 2 }, func(h *Hello) { h.State = "../count" }, func(h *Hello) { h.Tenure = "0.9" },
		func(h *Hello) { h.Shards = 3 }, func(h *Hello) { h.Epoch = 4 }, func(h *Hello) { h.State += "/" + strings.Repeat("x", 300) },
	} {
		hello := good
		spoil(&hello)
		if _, err := eu.call(t.Context(), "us", hello); err == nil {
			t.Errorf("hello %d is taken", i)
		}
	}
	if err := us.remoteStore.Load().Receive(t.Context(), "asia", good, nil, nil); err == nil {
		t.Error("a site that does not run the task is heard")
	}
	for i := range multisite.MaxStates {
		hello := good
		hello.State += "/" + strconv.Itoa(i)
		if _, err := eu.call(t.Context(), "us", hello); (err == nil) != (i < multisite.MaxStates-1) {
			t.Errorf("further state %d: %v", i, err)
		}
	}

	often.Until(t, "the port", func() bool { port, _ := us.DepotPort(t.Context()); return port != 0 })
	port, _ := us.DepotPort(t.Context())
	unauthenticated, err := net.Dial("tcp", fmt.Sprint("127.0.0.1:", port))
	testbed.Must(t, err)
	defer func() { _ = unauthenticated.Close() }()
	if peer.Greet(unauthenticated, []byte("a guess"), true) == nil || newFrameConn(unauthenticated).roundTrip(frameHeader{Kind: kindHello, Hello: good}) == nil {
		t.Error("an unauthenticated connection is served")
	}
}

func TestNoStreamIsAcceptedUntilItsEntryIsStored(t *testing.T) {
	t.Parallel()
	eu, us := startPair(t, withStandby(multisite.Wait))
	index := filepath.Join(us.dir, "depot", indexFile)
	testbed.Must(t, os.RemoveAll(index), os.MkdirAll(filepath.Join(index, "obstacle"), 0o700))
	hello := Hello{Topology: "counts-1", Task: 1, State: "count", Shards: 1}
	for attempt := range 2 {
		if _, err := eu.call(t.Context(), "us", hello); err == nil {
			t.Fatalf("attempt %d is accepted although the index cannot be written", attempt)
		}
	}
	testbed.Must(t, os.RemoveAll(index))
	_, err := eu.call(t.Context(), "us", hello)
	stored, readErr := os.ReadFile(index)
	testbed.Must(t, err, readErr)
	if !strings.Contains(string(stored), "counts-1") {
		t.Errorf("the index is %s", stored)
	}
}

// FuzzStream checks that any bytes on a stream leave either a complete replica or no namespace at all.
func FuzzStream(f *testing.F) {
	frames := func(heads ...frameHeader) []byte {
		var all strings.Builder
		for _, h := range heads {
			_ = peer.WriteFrame(&all, h, put("a", "1")[:8])
		}
		return []byte(all.String())
	}
	f.Add([]byte("\xff\xff\xff\x7f\xff\xff\xff\x7f"))
	f.Add(frames(frameHeader{Kind: kindKeys}))
	f.Add(frames(frameHeader{Kind: kindBase})[:20])
	f.Add(frames(frameHeader{Kind: kindSync, InSync: true}))
	f.Add(frames(frameHeader{Kind: kindBase, Base: shard.Finish{Prepared: true}}))
	f.Add(frames(frameHeader{Kind: kindBase}, frameHeader{Kind: kindChange, Change: shard.KindCommit}, frameHeader{Kind: kindSync, InSync: true}))
	f.Add(frames(frameHeader{Kind: kindBase}, frameHeader{Kind: kindChange, Change: 6}, frameHeader{Kind: kindSync, InSync: true}))
	f.Fuzz(func(t *testing.T, data []byte) {
		_, us := startPair(t, withStandby(multisite.Wait))
		d := us.remoteStore.Load()
		near, far := net.Pipe()
		defer func() { _ = far.Close() }()
		us.parts.Go(func() { _, _ = io.Copy(io.Discard, near) })
		us.parts.Go(func() {
			_, _ = near.Write(data)
			_ = near.Close()
		})
		_ = d.Receive(t.Context(), "eu", Hello{Topology: "counts-1", Task: 1, State: "count", Shards: 1}, far, func() error { return nil })
		if kept := d.store.Namespaces(); len(kept) > 0 != us.replicaStatus().Whole {
			t.Errorf("%d states are left, and the replica is %+v", len(kept), us.replicaStatus())
		}
	})
}
