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

	"github.com/gust-stream/gust/compat-tests/largeflow"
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
	awaitCommit := func() {
		t.Helper()
		since := time.Now()
		c.await("a commit", func() bool { return newest().After(since) })
	}
	awaitCommit()
	for _, r := range rounds() {
		c.awaitRest()
		c.limitLinks(c.slowRate())
		c.cutPower(c.machineOf(c.records()[0].Config.Owner))
		began := time.Now()
		awaitCommit()
		load, loading := c.loading()
		if !loading {
			t.Fatalf("before %s, nothing was committed during the load", r.name)
		}
		t.Logf("committed during the load, %v after the loss; now %s", time.Since(began).Round(time.Millisecond), r.name)
		r.fault(c, load)
		awaitCommit()
		c.limitLinks(fullRate)
		c.reboot(slices.Clone(c.off)...)
		awaitCommit()
	}
	c.awaitRest()
}

func submit(t *testing.T, kind string) (c *cluster, out string) {
	t.Helper()
	megabytes, err := strconv.ParseInt(cmp.Or(os.Getenv("GUST_LOADS_MB"), defaultMegabytes), 10, 64)
	if err != nil {
		t.Fatalf("GUST_LOADS_MB: %v", err)
	}
	c = start(t, megabytes*1e6)
	out = t.TempDir()
	c.Must(os.WriteFile(filepath.Join(out, "acked"), nil, 0o600))
	c.Must(c.Submit("large", map[string]string{"KIND": kind, "OUT": out, "ENTRIES": strconv.FormatInt(c.bytes/entryBytes, 10)}))
	return c, out
}

func TestATopologyReadsItsModelThroughFaultsDuringLoads(t *testing.T) {
	c, out := submit(t, "topology")
	expectRight := func() {
		if what, err := os.ReadFile(filepath.Join(out, "wrong")); err == nil {
			t.Fatalf("%s", what)
		}
	}
	loseDuringLoads(c, func() time.Time {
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

func TestADataflowIsExactThroughFaultsDuringLoads(t *testing.T) {
	c, out := submit(t, "dataflow")
	seen := map[int64]bool{}
	var last largeflow.Result
	loseDuringLoads(c, func() time.Time {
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
