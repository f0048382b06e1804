// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file takes machines away, disks included, from states whose snapshots are erasure-coded.

package state

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// listed waits until gust state ls says something.
func (m *machines) listed(text string) {
	m.t.Helper()
	m.await("gust state ls to say "+text, func() bool { return strings.Contains(m.gust("state", "ls"), text) })
}

// snapshotBytes is what the snapshots and pieces take that a machine keeps for others.
func (m *machines) snapshotBytes(name string) (bytes int64) {
	paths, _ := filepath.Glob(filepath.Join(m.site.LocalDir(name), "state", "copies", "base-*")) // the pattern is good
	for _, path := range paths {
		if info, err := os.Stat(path); err == nil {
			bytes += info.Size()
		}
	}
	return bytes
}

func TestCodedStateOutlivesOwnerAndTwoKeepers(t *testing.T) {
	const size = 24 << 20
	w := &writer{machines: newMachinesWith(t, []string{"gust.state.erasure: 3-of-5"}, "owner", "a", "b", "c", "d", "e"), truth: map[string]string{}}
	w.lose("e")
	w.open("owner")
	for i := range size >> 12 {
		w.noise("noise"+strconv.Itoa(i), 1<<12)
	}
	w.commit()
	w.listed("2-of-4 on 4 supervisors; add 1 supervisor for 3-of-5")
	w.start("e")
	w.listed("3-of-5 on 5 supervisors")
	for _, name := range []string{"a", "b", "c", "d", "e"} {
		w.await("a third of the state on "+name, func() bool {
			w.commit()
			bytes := w.snapshotBytes(name)
			return bytes >= size/3 && bytes < size*2/5
		})
	}
	w.site.Daemon("b").Kill() // its pieces are needed after a kill -9
	w.start("b")
	w.commit()
	w.copied(5)
	for _, name := range []string{"owner", "a", "d"} {
		w.lose(name)
	}
	w.open("e")
	w.check()
	w.commit()
	w.listed("2 replicas on 2 supervisors; add 3 supervisors for 3-of-5")
	w.lose("e")
	w.lose("b")
	w.open("c")
	w.check()
}

func TestCodedBoltsLoseTwoMachines(t *testing.T) {
	names := []string{"one", "two", "three", "four"}
	m := newMachines(t, names...)
	m.submit("gust.state.erasure=2-of-3", "topology.message.timeout.secs=15")
	m.acked(numbers / 6)
	m.copied(3)
	m.listed("2-of-3 on 3 supervisors")
	busy := m.busy()
	m.lose(busy[0])
	m.lose(slices.DeleteFunc(names, func(name string) bool { return slices.Contains(busy, name) })[0])
	m.acked(numbers)
	m.judge(m.killWorkers)
}
