// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file has the faults that leave a machine alive: a cut link, hung disks, and the freeze of a virtual machine.

package loads

import (
	"maps"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/stateapi/replica"
)

// rideOutSettings keep even replicas and sessions in place while a machine freezes for up to 30 s.
func rideOutSettings() []string {
	return []string{
		"gust.nimbus.detection.timeout.secs: 45", "nimbus.task.timeout.secs: 60", "supervisor.worker.timeout.secs: 60",
		"storm.zookeeper.session.timeout: 40000", "topology.message.timeout.secs: 90",
	}
}

func TestALoadMovesAwayFromACutLinkToItsOnlySource(t *testing.T) {
	checkTopology(start(t, 16e6), func(c *cluster, newest func() time.Time) {
		c.awaitCommit(newest)
		c.awaitRest()
		c.limitLinks(c.slowRate())
		c.cutPower(c.primary())
		c.awaitCommit(newest)
		load, loading := c.loading()
		if !loading {
			t.Fatal("nothing was committed during the load")
		}
		source := c.hostBesides(load.Owner, load.Sources)
		c.network.CutFrom(source, c.network.Hosts[c.machineOf(load.Owner)])
		c.awaitCommit(newest)
		c.limitLinks(fullRate)
	})
}

func TestASecondHungDiskIsSetAsideToo(t *testing.T) {
	checkTopology(start(t, 16e6), func(c *cluster, newest func() time.Time) {
		c.awaitCommit(newest)
		var thaws []func()
		for range 2 {
			c.awaitRest()
			config := c.records()[0].Config
			thaws = append(thaws, c.disks[c.hostBesides(config.Owner, config.Copies)].Freeze())
			c.awaitCommit(newest)
		}
		for _, thaw := range thaws {
			thaw()
		}
	})
}

func TestFrozenMachinesLoseNothing(t *testing.T) {
	checkTopology(start(t, 16e6), func(c *cluster, newest func() time.Time) {
		for _, length := range []time.Duration{10 * time.Second, 30 * time.Second} {
			c.freezeInTurn(length, newest)
		}
	})
}

func TestLongTimeoutsRideOutAFreeze(t *testing.T) {
	checkTopology(start(t, 16e6, rideOutSettings()...), func(c *cluster, newest func() time.Time) {
		c.awaitCommit(newest)
		c.awaitRest()
		workers := c.workerPIDs()
		epochs := c.epochs()
		c.freezeInTurn(30*time.Second, newest)
		if got := c.workerPIDs(); !slices.Equal(got, workers) {
			t.Errorf("the workers are %v, want %v", got, workers)
		}
		if got := c.epochs(); !maps.Equal(got, epochs) {
			t.Errorf("the epochs of the tasks are %v, want %v", got, epochs)
		}
	})
}

func (c *cluster) epochs() map[int32]uint64 {
	epochs := map[int32]uint64{}
	for _, r := range c.records() {
		epochs[r.Def.Task] = r.Config.Epoch
	}
	return epochs
}

func (c *cluster) primary() string { return c.machineOf(c.records()[0].Config.Owner) }

// hostBesides returns a machine from the lists of a record that is not its primary.
func (c *cluster) hostBesides(primary replica.Peer, lists [][]replica.Peer) string {
	hosts := slices.DeleteFunc(slices.Concat(lists...), func(p replica.Peer) bool { return p == primary })
	return c.machineOf(hosts[0])
}

func (c *cluster) workerPIDs(machines ...string) (pids []int) {
	c.t.Helper()
	workers, err := c.Workers()
	c.Must(err)
	for _, w := range workers {
		if len(machines) == 0 || slices.Contains(machines, w.Supervisor) {
			pids = append(pids, w.PID)
		}
	}
	return pids
}

// freezeInTurn freezes a replica host, the primary's machine, and that of Nimbus and ZooKeeper.
func (c *cluster) freezeInTurn(length time.Duration, newest func() time.Time) {
	c.t.Helper()
	replicaHost := func() string {
		config := c.records()[0].Config
		return c.hostBesides(config.Owner, config.Copies)
	}
	for _, choose := range []func() string{replicaHost, c.primary} {
		c.awaitCommit(newest)
		c.awaitRest()
		machine := choose()
		plug := c.network.Unplug(machine)
		thaw := c.stop(append(c.workerPIDs(machine), c.Daemon(machine).PID())...)
		c.Must(clock.Wait(c.t.Context(), length))
		plug()
		thaw()
	}
	c.awaitCommit(newest)
	thaw := c.stop(c.Daemon(gustcluster.Nimbus).PID(), c.Daemon(gustcluster.ZooKeeper).PID())
	c.Must(clock.Wait(c.t.Context(), length))
	thaw()
	c.awaitCommit(newest)
	c.awaitRest()
}

// stop keeps processes from running until thaw is called.
func (c *cluster) stop(pids ...int) (thaw func()) {
	signal := func(s syscall.Signal) {
		for _, pid := range pids {
			c.Must(syscall.Kill(pid, s))
		}
	}
	signal(syscall.SIGSTOP)
	return func() { signal(syscall.SIGCONT) }
}
