// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs the JAR on machines whose disks lose unsynced writes, and compares its states with the acks.

package outages

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/compat-tests/e2e/dataflow/rig"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/ledger"
	"github.com/gust-stream/gust/compat-tests/internal/netns"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi/replica"
)

const (
	name = "numbers"
	// idTasks is the number of tasks that keep the acked numbers, and allStates that of all the topology's states.
	idTasks   = 2
	allStates = 4
)

type cluster struct {
	*rig.Cluster

	t       *testing.T
	names   []string
	network *netns.Network
	disks   map[string]*testbed.PowerDisk
	plugs   map[string]func() // by the name of each machine that is off
	states  *statestore.Store
	out     string
	// givenUp are the acked numbers that were lost when the operator chose stale data.
	givenUp map[string]bool
}

func start(t *testing.T, workers int, names ...string) *cluster {
	t.Helper()
	c := &cluster{
		t: t, names: names, network: netns.New(t, names...), out: t.TempDir(),
		disks: map[string]*testbed.PowerDisk{}, plugs: map[string]func(){}, givenUp: map[string]bool{},
	}
	for _, machine := range names {
		c.disks[machine] = testbed.NewPowerDiskOf(t, 2<<30)
	}
	c.Cluster = rig.Start(t, rig.Options{
		Supervisors: names,
		Adjust: func(o *gustcluster.Options) {
			o.JVMs = workers
			o.More = append(o.More, gustcluster.ReplacesEarly)
			c.network.Place(o)
			for machine, disk := range c.disks {
				o.Local[machine] = filepath.Join(disk.Dir, machine)
			}
		},
	})
	c.states = c.States()
	c.Must(c.JavaSubmit(t.Context(), "org.gust.compat.PlainFields", name, c.out,
		fmt.Sprint("topology.workers=", workers), "compat.pause.ms=10", "topology.message.timeout.secs=15"))
	c.awaitWork()
	c.awaitRest()
	return c
}

func (c *cluster) await(what string, holds func() bool) {
	c.t.Helper()
	explain := func() string { return fmt.Sprintf("%s\n%+v", c.gust("topology", name), c.records()) }
	testbed.Poll{Limit: 4 * time.Minute, Every: 200 * time.Millisecond, Explain: explain}.Until(c.t, what, holds)
}

// gust returns the output of a command, whether or not it succeeds.
func (c *cluster) gust(args ...string) string {
	cmd := exec.CommandContext(c.t.Context(), testbed.Gust(c.t), args...)
	cmd.Env = append(cmd.Environ(), "STORM_CONF_DIR="+c.ClientConf())
	out, _ := cmd.CombinedOutput()
	return string(out)
}

func (c *cluster) records() []statestore.Record {
	c.t.Helper()
	records, _, err := c.states.Records(c.t.Context())
	c.Must(err)
	return records
}

// recordOfIDs returns the configuration of a state that keeps acked numbers.
func (c *cluster) recordOfIDs() replica.Config {
	c.t.Helper()
	records := c.records()
	return records[slices.IndexFunc(records, func(r statestore.Record) bool { return strings.HasPrefix(r.Def.Component, "ids") })].Config
}

// waiting returns the records of the states that wait for lost supervisors.
func (c *cluster) waiting() []statestore.Record {
	return slices.DeleteFunc(c.records(), func(r statestore.Record) bool { return len(r.Missing) == 0 })
}

func (c *cluster) machineOf(id replica.Peer) string {
	c.t.Helper()
	for _, machine := range c.names {
		if own, err := c.SupervisorID(machine); err == nil && own == string(id) {
			return machine
		}
	}
	c.t.Fatalf("no machine has the id %s", id)
	return ""
}

// awaitRest waits until every shard is on disk and has a replica, and no other is being built.
func (c *cluster) awaitRest() {
	c.t.Helper()
	isUnsettled := func(r statestore.Record) bool {
		bare := slices.ContainsFunc(r.Config.Copies, func(hosts []replica.Peer) bool { return len(hosts) == 0 })
		return bare || !r.Config.Opened || len(slices.Concat(r.Config.Learners...)) > 0
	}
	c.await("all replicas", func() bool {
		records := c.records()
		return len(records) == allStates && !slices.ContainsFunc(records, isUnsettled)
	})
}

// cutPower takes from a machine its network, its processes, its memory and whatever it has not synced.
func (c *cluster) cutPower(machine string) {
	c.t.Helper()
	c.plugs[machine] = c.network.Unplug(machine)
	c.disks[machine].Cut()
	c.Must(c.Site.Kill(machine))
	workers, err := c.Workers()
	c.Must(err)
	for _, w := range workers {
		if w.Supervisor == machine {
			c.Must(w.Kill())
		}
	}
	c.Must(os.RemoveAll(c.Memory(machine)))
}

// powerOn gives a machine its disk and its network back, but starts nothing.
func (c *cluster) powerOn(machine string) {
	c.t.Helper()
	c.disks[machine].Reboot()
	c.plugs[machine]()
	delete(c.plugs, machine)
}

func (c *cluster) reboot(machine string) {
	c.t.Helper()
	c.powerOn(machine)
	c.Must(c.StartDaemon(c.t.Context(), machine))
}

// replace starts a new supervisor on a machine that has lost its disk.
func (c *cluster) replace(machine string) {
	c.t.Helper()
	c.powerOn(machine)
	c.Must(os.RemoveAll(c.LocalDir(machine)))
	c.Must(c.WriteConfOf(machine))
	c.Must(c.StartDaemon(c.t.Context(), machine))
}

func (c *cluster) book() ledger.Book {
	c.t.Helper()
	book, err := ledger.Read(c.out)
	c.Must(err)
	return book
}

func (c *cluster) acked() map[string]bool {
	c.t.Helper()
	numbers := map[string]bool{}
	for _, line := range c.book().Verb("numbers", "acked") {
		numbers[line.Cells[0]] = true
	}
	return numbers
}

// awaitWork waits for more acks than can have been in progress.
func (c *cluster) awaitWork() {
	c.t.Helper()
	goal := len(c.acked()) + 110
	c.await("more acks", func() bool { return len(c.acked()) >= goal })
}

// lost restarts the workers, and returns the acked numbers that the new tasks do not find, other than the numbers in givenUp.
func (c *cluster) lost() []string {
	c.t.Helper()
	missing := c.acked()
	earlier := map[string]bool{}
	for _, line := range c.book()["ids"] {
		earlier[line.Incarnation] = true
	}
	workers, err := c.Workers()
	c.Must(err)
	for _, w := range workers {
		c.Must(w.Kill())
	}
	later := func(verb string) []ledger.Line {
		return slices.DeleteFunc(c.book().Verb("ids", verb), func(line ledger.Line) bool { return earlier[line.Incarnation] })
	}
	c.await("the new tasks to list their states", func() bool {
		tasks := map[int]bool{}
		for _, line := range later("init") {
			tasks[line.Task] = true
		}
		return len(tasks) == idTasks
	})
	for _, line := range later("has") {
		for number := range strings.SplitSeq(line.Cells[1], ",") {
			delete(missing, number)
		}
	}
	maps.DeleteFunc(missing, func(number string, _ bool) bool { return c.givenUp[number] })
	return slices.Sorted(maps.Keys(missing))
}

func (c *cluster) expectWhole() {
	c.t.Helper()
	if lost := c.lost(); len(lost) > 0 {
		c.t.Fatalf("the states lack %d acked numbers, such as %s", len(lost), lost[0])
	}
}

// chooseStale follows the advice of the problem, and checks that no number is lost which the stale data must have.
func (c *cluster) chooseStale(safe map[string]bool) {
	c.t.Helper()
	advice := []string{"state", "resolve", name, "--keep", "stale"}
	c.await("the advice", func() bool { return strings.Contains(c.gust("topology", name), "gust "+strings.Join(advice, " ")) })
	c.t.Log(c.gust(advice...))
	c.awaitWork()
	lost := c.lost()
	for _, number := range lost {
		if safe[number] {
			c.t.Fatalf("the stale data lacks %s, which was acked before its machine went off", number)
		}
		c.givenUp[number] = true
	}
	c.t.Logf("the operator has given up %d acked numbers", len(lost))
}
