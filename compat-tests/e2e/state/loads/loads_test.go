// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file has the rounds of faults.

//testrun:divide

package loads

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/compat-tests/largeflow"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

const defaultMegabytes = "160"

// round is a second fault during a load. The first primary is off, and returns at the latest when the fault has passed.
type round struct {
	name  string
	fault func(c *cluster, load replica.Config)
}

func rounds() []round {
	restart := func(c *cluster, names ...string) {
		c.cutPower(names...)
		c.reboot(names...)
	}
	return []round{
		{"the old primary returns", func(c *cluster, _ replica.Config) { c.reboot(slices.Clone(c.off)...) }},
		{"the new primary loses power", func(c *cluster, load replica.Config) { restart(c, c.machineOf(load.Owner)) }},
		{"a source loses power", func(c *cluster, load replica.Config) {
			sources := slices.Concat(load.Sources...)
			other := slices.IndexFunc(sources, func(p replica.Peer) bool { return p != load.Owner && c.machineOf(p) != "" })
			restart(c, c.machineOf(sources[max(other, 0)]))
		}},
		{"all machines lose power", func(c *cluster, _ replica.Config) { restart(c, c.running()...) }},
	}
}

// loseDuringLoads runs the rounds. newest checks the results so far, and returns when the newest committed one began.
func loseDuringLoads(c *cluster, newest func() time.Time) {
	t := c.t
	t.Helper()
	c.awaitCommit(newest)
	for _, r := range rounds() {
		c.awaitRest()
		c.limitLinks(c.slowRate())
		c.cutPower(c.machineOf(c.records()[0].Config.Owner))
		began := time.Now()
		c.awaitCommit(newest)
		load, loading := c.loading()
		if !loading {
			t.Fatalf("before %s, nothing was committed during the load", r.name)
		}
		t.Logf("committed during the load, %v after the loss; now %s", time.Since(began).Round(time.Millisecond), r.name)
		r.fault(c, load)
		c.awaitCommit(newest)
		c.limitLinks(fullRate)
		c.reboot(slices.Clone(c.off)...)
		c.awaitCommit(newest)
	}
	c.awaitRest()
}

// returnOneByOne cuts the power of all machines. The first to return gets the tasks, although it cannot recover most of their states.
func returnOneByOne(c *cluster, newest func() time.Time) {
	t := c.t
	t.Helper()
	c.awaitCommit(newest)
	c.awaitRest()
	owner := c.records()[0].Config.Owner
	primary := c.machineOf(owner)
	c.await("the inventory of the primary", func() bool { return c.inventoryBytes(owner) > c.bytes/2 })
	others := slices.DeleteFunc(c.running(), func(name string) bool { return name == primary })
	recoverable := c.recoverable()
	slices.SortStableFunc(others, func(a, b string) int { return cmp.Compare(len(recoverable[a]), len(recoverable[b])) })
	waits := func(r statestore.Record) bool { return len(r.Missing) > 0 }

	c.cutPower(c.running()...)
	c.reboot(others[0])
	c.await("a task that waits", func() bool { return slices.ContainsFunc(c.records(), waits) })
	c.reboot(primary)
	c.await("the end of the wait", func() bool { return !slices.ContainsFunc(c.records(), waits) })
	c.reboot(others[1:]...)
	c.awaitCommit(newest)
	c.awaitRest()
	for _, r := range c.records() {
		if r.Config.Owner != owner && !slices.Contains(recoverable[others[0]], r.Def.Name) {
			t.Errorf("the state of task %d was copied to %s, although %s had it", r.Def.Task, c.machineOf(r.Config.Owner), primary)
		}
	}
}

// recoverable lists for each machine the states of which it has a replica of every shard. It needs no other machine to recover those.
func (c *cluster) recoverable() map[string][]stateapi.Name {
	c.t.Helper()
	states := map[string][]stateapi.Name{}
	for _, r := range c.records() {
		for _, host := range r.Config.Copies[0] {
			if !slices.ContainsFunc(r.Config.Copies, func(hosts []replica.Peer) bool { return !slices.Contains(hosts, host) }) {
				name := c.machineOf(host)
				states[name] = append(states[name], r.Def.Name)
			}
		}
	}
	return states
}

// awaitCommit returns when something that began after the call has been committed.
func (c *cluster) awaitCommit(newest func() time.Time) {
	c.t.Helper()
	since := time.Now()
	c.await("a commit", func() bool { return newest().After(since) })
}

// submit runs a job of a kind, which writes to the directory out.
func submit(c *cluster, kind string) (out string) {
	c.t.Helper()
	out = c.t.TempDir()
	c.Must(os.WriteFile(filepath.Join(out, "acked"), nil, 0o600))
	c.Must(c.Submit("large", map[string]string{"KIND": kind, "OUT": out, "ENTRIES": strconv.FormatInt(c.bytes/entryBytes, 10)}))
	return out
}

func startLarge(t *testing.T) *cluster {
	t.Helper()
	megabytes, err := strconv.ParseInt(cmp.Or(os.Getenv("GUST_LOADS_MB"), defaultMegabytes), 10, 64)
	if err != nil {
		t.Fatalf("GUST_LOADS_MB: %v", err)
	}
	return start(t, megabytes*1e6)
}

// startSmall returns a cluster to which a small state counts as large.
func startSmall(t *testing.T) *cluster {
	t.Helper()
	return start(t, 16e6, "gust.state.spread.mb: 4")
}

func TestATopologyReadsItsModelThroughFaultsDuringLoads(t *testing.T) {
	checkTopology(startLarge(t), loseDuringLoads)
}

func TestADataflowIsExactThroughFaultsDuringLoads(t *testing.T) {
	checkDataflow(startLarge(t), loseDuringLoads)
}

func TestATopologyReturnsToItsStates(t *testing.T) { checkTopology(startSmall(t), returnOneByOne) }

func TestADataflowReturnsToItsStates(t *testing.T) { checkDataflow(startSmall(t), returnOneByOne) }

// checkTopology runs the topology through some faults, and compares what it reads with its model.
func checkTopology(c *cluster, faults func(c *cluster, newest func() time.Time)) {
	t := c.t
	t.Helper()
	out := submit(c, "topology")
	expectRight := func() {
		if what, err := os.ReadFile(filepath.Join(out, "wrong")); err == nil {
			t.Fatalf("%s", what)
		}
	}
	faults(c, func() time.Time {
		expectRight()
		acked, err := readModel(out)
		c.Must(err)
		if len(acked) == 0 {
			return time.Time{}
		}
		return time.UnixMicro(acked[len(acked)-1].version)
	})
	c.Must(os.WriteFile(filepath.Join(out, "check"), nil, 0o600))
	c.await("the check of all acked keys", func() bool {
		_, err := os.Stat(filepath.Join(out, "checked"))
		expectRight()
		return err == nil
	})
}

// checkDataflow runs the dataflow through some faults, and expects each result once.
func checkDataflow(c *cluster, faults func(c *cluster, newest func() time.Time)) {
	t := c.t
	t.Helper()
	out := submit(c, "dataflow")
	seen := map[int64]bool{}
	var last largeflow.Result
	faults(c, func() time.Time {
		results, err := largeflow.Take(out)
		c.Must(err)
		for _, r := range results {
			if !r.Right || seen[r.Number] {
				t.Fatalf("the result %+v is wrong, or has come twice", r)
			}
			seen[r.Number] = true
			if r.Number >= last.Number {
				last = r
			}
		}
		return last.At
	})
	if len(seen) != int(last.Number)+1 {
		t.Errorf("the output has %d of the results up to number %d", len(seen), last.Number)
	}
}
