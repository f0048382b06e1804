// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file takes machines away in the middle of commits and of recoveries, from under a client that knows what it has committed.

package state

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/netns"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

func (m *machines) start(name string) {
	m.t.Helper()
	if err := m.site.StartDaemon(m.ctx, name); err != nil {
		m.t.Fatal(err)
	}
}

// copied waits until every shard of every state has so many copies, all on machines that run.
func (m *machines) copied(copies int) {
	m.t.Helper()
	state, err := m.site.State(m.ctx)
	if err != nil {
		m.t.Fatal(err)
	}
	defer state.Close()
	runs := map[replica.Peer]bool{}
	for name := range m.site.Supervisors {
		if id, err := m.site.SupervisorID(name); err == nil { // a lost machine has none
			runs[replica.Peer(id)] = true
		}
	}
	lacks := func(peers []replica.Peer) bool {
		return len(peers) < copies || slices.ContainsFunc(peers, func(p replica.Peer) bool { return !runs[p] })
	}
	m.await("all copies", func() bool {
		records, _, err := statestore.New(state).Records(m.ctx)
		for _, w := range records {
			if !w.Config.Opened || slices.ContainsFunc(w.Config.Copies, lacks) {
				return false
			}
		}
		return err == nil && len(records) > 0
	})
}

// balanced waits until the replicas are spread over so many machines, and none is moving. A peer that is frozen while it handles a request
// of such a move is sent nothing more.
func (m *machines) balanced(hosts int) {
	m.t.Helper()
	state, err := m.site.State(m.ctx)
	if err != nil {
		m.t.Fatal(err)
	}
	defer state.Close()
	m.await("the replicas to be balanced", func() bool {
		records, _, err := statestore.New(state).Records(m.ctx)
		if err != nil || len(records) == 0 {
			return false
		}
		c, held := records[0].Config, map[replica.Peer]int{}
		for _, p := range slices.Concat(c.Copies...) {
			held[p]++
		}
		return len(held) == hosts && len(slices.Concat(slices.Concat(c.Learners, c.Joining)...)) == 0
	})
}

// tables is how many bytes of memory a machine's states take.
func (w *writer) tables(name string) (bytes int64) {
	files, err := filepath.Glob(filepath.Join(w.memory(name), "arena-*"))
	w.must(err)
	for _, file := range files {
		if info, err := os.Stat(file); err == nil {
			bytes += info.Sys().(*syscall.Stat_t).Blocks * 512 //nolint:errcheck // always so on Linux
		}
	}
	return bytes
}

// noise puts a value that does not get shorter when it is compressed.
func (w *writer) noise(key string, length int) {
	value := make([]byte, length)
	_, _ = rand.Read(value) // never fails
	w.truth[key] = string(value)
	w.must(w.state.Put([]byte(key), value))
}

// filled is how many bytes fill puts.
const filled = 24 << 20

// fill commits all but the last of them.
func (w *writer) fill() {
	for i := range filled >> 10 {
		if w.noise("noise"+strconv.Itoa(i), 1<<10); i%1000 == 0 {
			w.commit()
		}
	}
}

// newWired has a state on "owner", with its copies on "a", "b" and "c". "next" and "last" do not run yet, so they have none.
func newWired(t *testing.T, copies int, more ...string) (*writer, *netns.Network) {
	t.Helper()
	names := []string{"owner", "a", "b", "c", "next", "last"}
	network := netns.New(t, names...)
	w := &writer{machines: newMachinesOn(t, network, append(more, fmt.Sprint("gust.state.copies: ", copies)), names...), truth: map[string]string{}}
	t.Cleanup(func() {
		if t.Failed() {
			for _, name := range append(names, gustcluster.Nimbus) {
				t.Logf("%s:\n%s", name, w.site.Daemon(name).Output())
			}
		}
	})
	w.lose("next")
	w.lose("last")
	w.open("owner")
	w.commit()
	w.copied(copies)
	return w, network
}

func TestKillsInARecovery(t *testing.T) {
	restart := func(name string) func(*writer) {
		return func(w *writer) {
			w.site.Daemon(name).Kill()
			w.start(name)
		}
	}
	for _, c := range []struct {
		name   string
		copies int
		fault  func(*writer)
		owner  string // in the end
	}{
		{"TheOnlyCopyStartsAgain", 1, restart("a"), "next"},
		{"OnePeerIsLost", 2, func(w *writer) { w.lose("a") }, "next"},
		{"TwoPeersAreLost", 3, func(w *writer) { w.lose("a"); w.lose("b") }, "next"},
		{"TheSuccessorStartsAgain", 1, restart("next"), "next"},
		{"TheSuccessorIsLost", 1, func(w *writer) { w.lose("next"); w.start("last") }, "last"},
		{"NimbusStartsAgain", 1, restart(gustcluster.Nimbus), "next"},
	} {
		t.Run(c.name, func(t *testing.T) {
			w, network := newWired(t, c.copies)
			w.fill()
			w.txid++
			w.must(w.state.Prepare(w.txid)) // Storm would only ever send COMMIT for it
			limit := func(rate string) {
				for _, name := range []string{"a", "b", "c"} {
					network.Limit(name, rate)
				}
			}
			limit("4mbit")
			w.lose("owner")
			w.start("next")
			before := w.tables("next")
			stop := w.askFor("next")
			w.await("a part of the state to arrive", func() bool { return w.tables("next") > before+filled/8 })
			stop() // A client can open the state before all keys have arrived, so its success says nothing.
			if strings.Contains(w.site.Daemon("next").Output(), "state was recovered from its replicas") {
				t.Fatal("the recovery was over before the fault")
			}
			c.fault(w)
			limit("10gbit")
			w.open(c.owner)
			w.must(w.state.Commit(w.txid))
			w.check()
			w.commit()
			w.copied(1) // and these are as good as the old ones
			w.lose(c.owner)
			w.open("c")
			w.check()
		})
	}
}

// TestTheOnlyCopyIsLostInARebalance needs the owner that the state has just left.
func TestTheOnlyCopyIsLostInARebalance(t *testing.T) {
	w, network := newWired(t, 1)
	w.fill()
	w.commit()
	network.Limit("a", "1mbit")
	before, stop := w.tables("b"), w.askFor("b")
	w.await("a part of the state to arrive", func() bool { return w.tables("b") > before+filled/8 })
	if stop() {
		t.Fatal("the state had come before the fault")
	}
	w.lose("a")
	w.open("b")
	w.commit()
	w.check()
}

// askFor has a client wait for the state on a machine. stop ends that, and says whether it had got it.
func (w *writer) askFor(machine string) (stop func() bool) {
	ctx, cancel := context.WithCancel(w.ctx)
	opened := make(chan bool, 1)
	go func() {
		for ctx.Err() == nil {
			if s, err := w.dial(machine, 200*time.Millisecond); err == nil {
				_ = s.Close() // it has changed nothing
				opened <- true
				return
			}
		}
		opened <- false
	}()
	return func() bool {
		cancel()
		return <-opened
	}
}

// TestPeersAreLostInAChange stops peers, so that a prepare or a commit that has begun cannot have ended when they are killed.
func TestPeersAreLostInAChange(t *testing.T) {
	for _, victims := range [][]string{{"a"}, {"a", "b"}} {
		for _, step := range []string{"Prepare", "Commit"} {
			t.Run(fmt.Sprint(len(victims), "In", step), func(t *testing.T) {
				w, _ := newWired(t, len(victims))
				w.balanced(3)
				for i := range 200 {
					w.noise(strconv.Itoa(i), 100)
				}
				w.txid++
				call := w.state.Prepare
				if step == "Commit" {
					w.must(call(w.txid))
					call = w.state.Commit
				}
				for _, name := range victims {
					w.freeze(name)
				}
				done := make(chan error, 1)
				go func() { done <- call(w.txid) }()
				w.await("the change to lie unread at a peer", func() bool { return w.unread("a") })
				if len(done) > 0 {
					t.Fatalf("it returned without all copies: %v", <-done)
				}
				for _, name := range victims {
					w.lose(name)
				}
				w.must(<-done)
				w.copied(1)
				w.lose("owner")
				w.open("c")
				w.must(w.state.Commit(w.txid))
				w.check()
			})
		}
	}
}

// freeze stops a supervisor and waits for each of its threads: until then one of them could still read.
func (w *writer) freeze(name string) {
	d := w.site.Daemon(name)
	d.Signal(syscall.SIGSTOP)
	w.await(name+" to stand still", func() bool {
		threads, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/stat", d.PID()))
		w.must(err)
		return !slices.ContainsFunc(threads, func(path string) bool {
			stat, err := os.ReadFile(path)
			return err != nil || !strings.Contains(string(stat), ") T ")
		})
	})
}

// unread says whether bytes wait at a machine's port for copies.
func (w *writer) unread(name string) bool {
	argv := slices.Concat(w.site.Under[name], []string{"ss", "-Htn", "state", "established", fmt.Sprint("sport = :", w.site.PeersPort(name))})
	out, err := exec.CommandContext(w.ctx, argv[0], argv[1:]...).Output()
	w.must(err)
	return regexp.MustCompile(`(?m)^[1-9]`).Match(out)
}

// TestTwoOwners cuts an owner off from Nimbus and the cluster state, but not from its copies: only they can tell it that its time is over.
func TestTwoOwners(t *testing.T) {
	w, network := newWired(t, 1)
	network.Cut("owner")
	w.commit() // which needs neither
	old := w.state
	w.start("next")
	w.open("next")
	for key := range w.truth {
		w.must(old.Put([]byte(key), []byte("of the old owner")))
	}
	if err := old.Prepare(w.txid + 1); !errors.Is(err, stateapi.ErrFenced) && !errors.Is(err, stateapi.ErrNotReady) {
		t.Errorf("the old owner prepares: %v", err)
	}
	w.commit()
	w.copied(1)
	w.lose("next")
	w.open("a")
	w.check()
}

// TestExtremesComeBack has the longest value and the shortest key go to a copy in a batch, and from there on in images.
func TestExtremesComeBack(t *testing.T) {
	w, _ := newWired(t, 1)
	w.noise("", 64<<20)
	w.commit()
	for _, way := range [][2]string{{"owner", "a"}, {"a", "b"}, {"b", "c"}} {
		w.copied(1)
		w.lose(way[0])
		w.open(way[1])
		w.check()
		w.commit()
	}
}
