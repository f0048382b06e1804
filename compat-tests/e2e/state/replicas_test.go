// SPDX-License-Identifier: Apache-2.0

// This file kills supervisors and Nimbus at any moment while a client of the state server commits, without a topology.

package state

import (
	"encoding/json"
	"math/rand/v2"
	"path/filepath"
	"strconv"
	"time"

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
		Topology: "alone", Component: "bolt", Task: 1, Tasks: 1, Shards: 8, Encoder: "bytes",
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
