// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file tests what supervisors do with the assignment of a rebalance.

import (
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/localstate"
	"github.com/gust-stream/gust/thrift/storm"
)

// startedAt gives all executors of an assignment a start time, and marks it as a rebalance's if it is above 1.
func startedAt(a *storm.Assignment, at int64) *storm.Assignment {
	for id := range a.ExecutorNodePort {
		a.ExecutorStartTimeSecs[id] = at
	}
	if at > 1 {
		cluster.SetRebalancedAt(a, at)
	}
	return a
}

func TestTheConfOfARebalanceArrivesAtOnce(t *testing.T) {
	t.Parallel()
	site := newSite(t, 2, map[string]any{"supervisor.localizer.update.blob.interval.secs": int64(3600)})
	sup, _ := site.start(patient)
	rebalance := func(at int64, port int, conf map[string]any) {
		site.Nimbus.submit(topology, conf)
		site.Nimbus.set(topology, startedAt(assignmentOn(sup.ID(), site.plan.Ports[port]), at))
		site.push(sup)
	}
	rebalance(1, 0, nil)
	_, pid := site.oneWorker(true)
	for port := range 2 { // first on the same port, and then on another
		rebalance(int64(2+port), port, map[string]any{"changed": port})
		_, pid = site.oneWorker(true, pid)
		version, err := os.ReadFile(filepath.Join(site.layout().Topology(topology), localstate.TopologyConf+localstate.VersionSuffix))
		if site.ok(err); strings.TrimSpace(string(version)) != site.Nimbus.version(topology+"-stormconf.ser") {
			t.Errorf("the new worker on port %d has the old conf", port)
		}
	}
	rebalance(4, 1, map[string]any{"changed": 1}) // as when a new leader repeats the rebalance
	site.until("the worker counts as up to date", func() bool {
		sup.mu.Lock()
		defer sup.mu.Unlock()
		return sup.ports[site.plan.Ports[1]].workerSince.Load() == 4
	})
	if _, same := site.oneWorker(true); same != pid {
		t.Error("the worker was restarted for an unchanged conf")
	}
}

func TestNoWorkerStartsBesideAnOldOneOnAnotherMachine(t *testing.T) {
	t.Parallel()
	first, old, pid := slowToEnd(t, time.Hour)
	second := newSite(t, 1, nil)
	second.plan.ZooKeeper = first.plan.ZooKeeper
	fresh, _ := second.start(func(cfg *Config) {
		patient(cfg)
		cfg.Slot.KillGrace = time.Hour
	})
	first.until("the first supervisor is registered", func() bool {
		info, err := first.State.Supervisor(t.Context(), old.ID())
		return err == nil && info != nil
	})
	a := assignmentOn(old.ID(), first.plan.Ports[0], first.plan.Ports[0])
	a.ExecutorNodePort[storm.ExecutorID{1, 1}] = &storm.NodeInfo{Node: fresh.ID(), Port: []int64{int64(second.plan.Ports[0])}}
	second.Nimbus.submit(topology, nil)
	second.Nimbus.set(topology, startedAt(a, 2))
	second.push(fresh)
	// An answer to the second supervisor makes the first one poll, because it has not heard of the rebalance.
	waits := func(what string) {
		polls := first.Nimbus.pollCount()
		first.until(what, func() bool { return first.Nimbus.pollCount() > polls+1 })
		if len(second.workerPids(false)) > 0 {
			t.Fatal("a new worker can connect to the old one")
		}
	}
	second.until("the launch is ordered", func() bool {
		fresh.mu.Lock()
		defer fresh.mu.Unlock()
		return fresh.ports[second.plan.Ports[0]].workerSince.Load() == 2
	})
	waits("the first supervisor is asked")
	first.Nimbus.set(topology, a)
	first.push(old)
	waits("the old worker is being stopped")
	first.ok(syscall.Kill(pid, syscall.SIGKILL))
	second.oneWorker(true)
}

func TestAConfThatNoWorkerUsesIsReplacedUnderIt(t *testing.T) {
	t.Parallel()
	site := newSite(t, 1, map[string]any{"supervisor.localizer.update.blob.interval.secs": int64(3600)})
	sup, _ := site.start(patient)
	rebalance := func(at int64, conf map[string]any) {
		site.Nimbus.submit(topology, conf)
		site.Nimbus.set(topology, startedAt(assignmentOn(sup.ID(), site.plan.Ports[0]), at))
		site.push(sup)
	}
	rebalance(1, nil)
	_, pid := site.oneWorker(true)
	rebalance(2, map[string]any{"topology.priority": 1})
	site.until("the new conf is in place", func() bool {
		conf, err := localstate.ReadConf(site.layout().Topology(topology))
		return err == nil && conf.Has("topology.priority")
	})
	if _, same := site.oneWorker(true); same != pid {
		t.Error("the worker was restarted for a key of the scheduler")
	}
}
