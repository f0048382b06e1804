// SPDX-License-Identifier: Apache-2.0

// This file kills supervisors and Nimbus at any moment while a client of the state server commits, without a topology.

package state

import (
	"encoding/json"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/site"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/client"
)

// writer commits to the state of a task and knows what it has committed.
type writer struct {
	*machines
	state *client.State
	txid  int64
	truth map[string]string
}

func (w *writer) dial(machine string, wait time.Duration) (*client.State, error) {
	return client.Open(w.ctx, client.Config{Socket: filepath.Join(w.memory(machine), "state.sock"), Wait: wait}, stateapi.Definition{
		Name: stateapi.Name{Topology: "alone", Component: "bolt", Task: 1}, Tasks: 1, Shards: 8, Encoder: "bytes",
	})
}

// open opens the state on a machine.
func (w *writer) open(machine string) {
	w.t.Helper()
	s, err := w.dial(machine, time.Minute)
	if err != nil {
		w.t.Fatal(err)
	}
	w.t.Cleanup(func() { _ = s.Close() }) // its machine may be gone
	w.state = s
}

// commit prepares and commits some keys.
func (w *writer) commit() {
	w.t.Helper()
	w.txid++
	for range 50 {
		key := strconv.Itoa(rand.IntN(5000))
		w.truth[key] = strconv.FormatInt(w.txid, 10)
		w.must(w.state.Put([]byte(key), []byte(w.truth[key])))
	}
	w.must(w.state.Prepare(w.txid))
	w.must(w.state.Commit(w.txid))
}

func (w *writer) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatalf("txid %d: %v", w.txid, err)
	}
}

func (w *writer) check() {
	w.t.Helper()
	for key, want := range w.truth {
		got, there, err := w.state.Get(nil, []byte(key))
		if err != nil || !there || string(got) != want {
			w.t.Fatalf("%s is %.40q (%t), want %.40q: %v", key, got, there, want, err)
		}
	}
}

// whole waits until gust state ls says that all copies are there.
func (w *writer) whole() {
	w.t.Helper()
	text := ""
	w.await("all copies", func() bool {
		text = w.gust("state", "ls", "--json")
		var lines []struct {
			Copies struct {
				Complete bool
				Nodes    map[string]int
			}
		}
		w.must(json.Unmarshal([]byte(text), &lines))
		for _, l := range lines { // those of machines that are lost stay for a while
			if l.Copies.Complete && len(l.Copies.Nodes) > 0 {
				return true
			}
		}
		return false
	})
}

func TestCopiesOutliveEverybody(t *testing.T) {
	names := []string{"one", "two", "three"}
	w := &writer{machines: newMachines(t, names...), truth: map[string]string{}}
	w.open("one")
	w.commit()
	w.whole()
	for range 6 { // somebody dies while there are commits, and comes back with his disk
		victim := append([]string{site.Nimbus}, names...)[rand.IntN(4)]
		t.Logf("%s dies after txid %d", victim, w.txid)
		moment := time.Duration(rand.IntN(20)) * time.Millisecond // anywhere in a commit
		back := make(chan error, 1)
		go func() {
			time.Sleep(moment) //nolint:forbidigo // it picks a random moment and waits for no condition
			w.site.Daemon(victim).Kill()
			if victim == site.Nimbus {
				back <- nil
				return
			}
			_, err := w.site.Launch(victim)
			back <- err
		}()
		for range 20 {
			w.commit()
		}
		w.must(<-back)
		if victim == site.Nimbus { // commits need none
			w.must(w.site.StartDaemon(w.ctx, victim))
		}
	}
	w.check()
	const fetched = "state was recovered from its replicas"
	if log, err := os.ReadFile(w.site.Daemon("one").Log); err != nil || strings.Contains(string(log), fetched) {
		t.Errorf("the loss of a process had something fetched: %v\n%s", err, log)
	}
	for i, next := range []string{"two", "three"} {
		w.whole()
		w.commit()
		w.lose(names[i])
		w.open(next)
		w.await("the fetch to be logged", func() bool { return strings.Contains(w.site.Daemon(next).Output(), fetched) })
		w.check()
		w.commit()
	}
	// Nobody is left who could have copies. The state is lost with the last machine until people accept that.
	w.lose("three")
	w.must(w.site.StartDaemon(w.ctx, "one"))
	opened := make(chan struct{})
	go func() {
		defer close(opened)
		w.open("one")
	}()
	w.await("the loss to be told", func() bool { return strings.Contains(w.gust("state", "ls"), "lost with ") })
	select {
	case <-opened:
		t.Fatal("a lost state is open")
	default:
	}
	if said := w.gust("state", "rm", "alone", "--lost"); !strings.Contains(said, "gave up the states of 1 tasks") {
		t.Error(said)
	}
	<-opened
	if _, there, err := w.state.Get(nil, []byte("1")); there || err != nil {
		t.Errorf("a state that was given up has keys: %t, %v", there, err)
	}
}
