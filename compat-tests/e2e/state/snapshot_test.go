// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file kills one and two peers in the middle of a snapshot: one that they are sent, and one that they make of their copies.

package state

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster/statestore"
)

// learning says whether some copy is still being made.
func (w *writer) learning() bool {
	state, err := w.site.State(w.ctx)
	w.must(err)
	defer state.Close()
	records, _, err := statestore.New(state).Records(w.ctx)
	w.must(err)
	return len(slices.Concat(records[0].Config.Learners...)) > 0
}

// Machines that join get their share over a slow link. The first victim comes back with its half-written files, the second never.
func TestPeersAreKilledWhileASnapshotComes(t *testing.T) {
	for _, c := range []struct {
		code             string
		copies           int
		joining, victims []string
	}{
		{"none", 2, []string{"next"}, []string{"next"}},
		{"none", 2, []string{"next", "last"}, []string{"next", "last"}},
		{"2-of-3", 3, []string{"next"}, []string{"a"}}, // every keeper is sent a new piece
		{"2-of-3", 3, []string{"next"}, []string{"next", "a"}},
	} {
		t.Run(fmt.Sprint(len(c.victims), "WithCode-", c.code), func(t *testing.T) {
			w, network := newWired(t, c.copies, "gust.state.erasure: "+c.code)
			w.fill()
			w.commit()
			network.Limit("owner", "8mbit")
			for _, name := range c.joining {
				w.start(name)
			}
			for _, name := range c.joining {
				w.await("a part of a snapshot on "+name, func() bool { return w.snapshotBytes(name) > 0 })
			}
			w.commit()
			w.site.Daemon(c.victims[0]).Kill()
			for _, name := range c.victims[1:] {
				w.lose(name)
			}
			if !w.learning() {
				t.Fatal("the snapshots were there before the fault")
			}
			network.Limit("owner", "10gbit")
			w.start(c.victims[0])
			w.commit()
			w.copied(c.copies)
			w.await("all to have their share", func() bool { return !w.learning() })
			w.lose("owner")
			w.lose("b")
			w.open("c")
			w.check()
		})
	}
}

// The owner is lost with them, so nobody can mend what they find on their disks.
func TestPeersAreKilledWhileTheyMakeASnapshot(t *testing.T) {
	for _, victims := range [][]string{{"a"}, {"a", "b"}} {
		t.Run(strconv.Itoa(len(victims)), func(t *testing.T) {
			patient := []string{"gust.nimbus.detection.timeout.secs: 60"}
			w := &writer{machines: newMachinesWith(t, patient, append([]string{"owner"}, victims...)...), truth: map[string]string{}}
			w.open("owner")
			w.commit()
			w.await("all copies", func() bool { return !w.learning() })
			w.await("the victims to stand still in a merge", func() bool {
				for i := range filled >> 12 {
					w.noise("noise"+strconv.Itoa(i), 1<<12)
				}
				w.commit()
				return w.freezeInMerges(victims)
			})
			w.lose("owner")
			for _, name := range victims {
				w.site.Daemon(name).Kill()
			}
			for _, name := range victims {
				w.start(name)
			}
			w.open("a")
			w.check()
		})
	}
}

// freezeInMerges stops keepers while each has the scratch table of a merge. False: one was missed, and all go on.
func (w *writer) freezeInMerges(names []string) bool {
	rests := func(name string) bool {
		scratch, err := filepath.Glob(filepath.Join(w.memory(name), "merge", "arena-*"))
		w.must(err)
		return len(scratch) == 0
	}
	left := slices.Clone(names)
	for began := time.Now(); len(left) > 0 && time.Since(began) < 3*time.Second; {
		if i := slices.IndexFunc(left, func(name string) bool { return !rests(name) }); i >= 0 {
			w.freeze(left[i])
			left = slices.Delete(left, i, i+1)
		}
	}
	if len(left) == 0 && !slices.ContainsFunc(names, rests) {
		return true
	}
	for _, name := range names {
		w.site.Daemon(name).Signal(syscall.SIGCONT)
	}
	return false
}
