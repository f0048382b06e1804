// SPDX-License-Identifier: Apache-2.0

// This file runs stateful bolts over several supervisors and takes machines away from them, disks included.

package state

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/netns"
)

// machines are supervisors of one site, each with a disk and a memory of its own.
type machines struct {
	*bolts
	site *gustcluster.Site
}

// newMachines starts a site of supervisors with these names.
func newMachines(t *testing.T, names ...string) *machines {
	t.Helper()
	return newMachinesWith(t, nil, names...)
}

// newMachinesWith has more lines in every storm.yaml.
func newMachinesWith(t *testing.T, more []string, names ...string) *machines {
	t.Helper()
	return newMachinesOn(t, nil, more, names...)
}

// newMachinesOn has each in its namespace of a network, unless that is nil.
func newMachinesOn(t *testing.T, network *netns.Network, more []string, names ...string) *machines {
	t.Helper()
	return newMachinesIn(t, t.TempDir(), network, more, names...)
}

// newMachinesIn has their disks in a folder.
func newMachinesIn(t *testing.T, dir string, network *netns.Network, more []string, names ...string) *machines {
	t.Helper()
	return newMachinesUsing(t, sharedMemory, dir, network, more, names...)
}

// sharedMemory returns a new directory on the machine's tmpfs.
func sharedMemory(t *testing.T) string {
	t.Helper()
	memory, err := os.MkdirTemp("/dev/shm", "gust-machine-") //nolint:usetesting // it must be on a tmpfs
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := os.RemoveAll(memory); err != nil {
			t.Error(err)
		}
	})
	return memory
}

// newMachinesUsing takes each gust.state.dir from newMemory.
func newMachinesUsing(t *testing.T, newMemory func(*testing.T) string, dir string, network *netns.Network, more []string, names ...string) *machines {
	t.Helper()
	return startMachines(t, machineOptions(t, newMemory, dir, network, more, names...))
}

func machineOptions(t *testing.T, newMemory func(*testing.T) string, dir string, network *netns.Network, more []string, names ...string) gustcluster.Options {
	t.Helper()
	o := gustcluster.Options{
		Dir: dir, Supervisors: map[string]string{}, Slots: 2, MoreOf: map[string][]string{},
		More: []string{`topology.state.provider: "io.github.guststream.state.KeyValueStateProvider"`, "gust.worker.cds.enabled: false"},
	}
	o.More = append(o.More, more...)
	for _, name := range names {
		memory := newMemory(t)
		o.Supervisors[name] = "localhost"
		o.MoreOf[name] = []string{`gust.state.dir: "` + memory + `"`}
	}
	if network != nil {
		o.More = append(o.More, gustcluster.ReplacesEarly)
		network.Place(&o)
	}
	return o
}

func startMachines(t *testing.T, o gustcluster.Options) *machines {
	t.Helper()
	s := gustcluster.Prepare(t, o)
	ctx, cancel := context.WithTimeout(t.Context(), boltsLimit)
	t.Cleanup(cancel)
	t.Cleanup(func() {
		if err := s.Stop(); err != nil {
			t.Error(err)
		}
	})
	if err := s.Start(ctx); err != nil {
		t.Fatal(err)
	}
	m := &machines{site: s, bolts: &bolts{t: t, ctx: ctx, cluster: s, conf: filepath.Join(s.Dir, "conf"), out: t.TempDir()}}
	m.workers = func() ([]int, error) {
		workers, err := s.Workers()
		pids := make([]int, 0, len(workers))
		for _, w := range workers {
			pids = append(pids, w.PID)
		}
		return pids, err
	}
	return m
}

// submit submits the topology, two workers large, with more conf.
func (m *machines) submit(more ...string) {
	m.t.Helper()
	if err := m.site.JavaSubmit(m.ctx, cmp.Or(m.main, keyedState), m.args(append(more, "topology.workers=2")...)...); err != nil {
		m.t.Fatal(err)
	}
}

// busy waits until each of two supervisors has a worker, and gives their names.
func (m *machines) busy() []string {
	m.t.Helper()
	var names []string
	m.await("two supervisors to have workers", func() bool {
		workers, err := m.site.Workers()
		if err != nil {
			m.t.Fatal(err)
		}
		names = nil
		for _, w := range workers {
			names = append(names, w.Supervisor)
		}
		slices.Sort(names)
		names = slices.Compact(names)
		return len(names) == 2
	})
	return names
}

// lose takes a machine away: kill -9 of all its processes, and nothing is left of its disk and its memory.
func (m *machines) lose(name string) {
	m.t.Helper()
	workers, err := m.site.Workers()
	if err != nil {
		m.t.Fatal(err)
	}
	m.site.Daemon(name).Kill()
	for _, w := range workers {
		if w.Supervisor == name {
			if err := w.Kill(); err != nil {
				m.t.Fatal(err)
			}
		}
	}
	memory, err := filepath.Glob(filepath.Join(m.memory(name), "*"))
	if err != nil {
		m.t.Fatal(err)
	}
	for _, path := range append(memory, m.site.LocalDir(name)) {
		if err := os.RemoveAll(path); err != nil {
			m.t.Fatal(err)
		}
	}
}

func (m *machines) memory(name string) string {
	line := m.site.MoreOf[name][0]
	return line[len(`gust.state.dir: "`) : len(line)-1]
}

//testrun:quick
func TestBoltsLoseMachines(t *testing.T) {
	m := newMachines(t, "one", "two", "three")
	m.submit()
	m.acked(numbers / 6)
	m.expectFastPath()
	m.lose(m.busy()[0])
	m.acked(numbers)
	m.replaysExplain(m.judge(m.killWorkers))
}

// expectFastPath checks that each worker has the fast path, as it has for users. One that fails its self-test would go on without it.
func (b *bolts) expectFastPath() {
	b.t.Helper()
	logs, err := filepath.Glob(filepath.Join(b.cluster.LogDir("*"), "workers-artifacts", "*", "*", "worker.log"))
	if len(logs) == 0 {
		b.t.Fatalf("no worker has a log: %v", err)
	}
	for _, log := range logs {
		b.await(log+" to say that the fast path is on", func() bool {
			text, err := os.ReadFile(log)
			noFault(b.t, err)
			return strings.Contains(string(text), "The fast path is on")
		})
	}
}
