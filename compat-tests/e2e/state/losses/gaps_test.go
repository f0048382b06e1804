// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file causes gaps, and compares their periods with the acks of the missing keys.

package losses

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster/stateview"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi/replica"
)

// ackDelay is how long after its commit a key's ack may be noted, in milliseconds. It is the topology's message timeout.
const ackDelay = 5000

// gaps returns the gaps that gust state ls shows.
func (c cluster) gaps() (all []replica.InputGap) {
	c.t.Helper()
	var lines []stateview.Line
	c.Must(json.Unmarshal([]byte(c.run("state", "ls", name, "--json")), &lines))
	for _, l := range lines {
		for _, g := range l.Gaps {
			all = append(all, g.InputGap)
		}
	}
	return replica.JoinGaps(all)
}

// forgetAcks empties the file of acks. The topology must not run.
func (c cluster) forgetAcks() { c.Must(os.Truncate(c.acked, 0)) }

// expectCovered checks that the period of a gap covers each of the acks whose key the states lack, and returns the number of these acks.
func (c cluster) expectCovered(tasks int, acks []ack) (missing int) {
	c.t.Helper()
	stored := c.storedKeys(tasks)
	gaps := c.gaps()
	for _, a := range acks {
		if stored[a.key] {
			continue
		}
		missing++
		covers := func(g replica.InputGap) bool { return g.From <= a.at && a.at <= g.Until+ackDelay }
		if !slices.ContainsFunc(gaps, covers) {
			c.t.Fatalf("the key %q was acked at %v and is missing, but the gaps are %v", a.key, time.UnixMilli(a.at).UTC(), gaps)
		}
	}
	return missing
}

// expectGap waits for the problem of a gap with a cause. It checks that keys are missing, and that this gap alone covers them.
func (c cluster) expectGap(tasks int, cause replica.GapCause) replica.InputGap {
	c.t.Helper()
	c.awaitAdvice("has a gap", cause.String(), "gust state accept "+name)
	if missing := c.expectCovered(tasks, c.acks()); missing == 0 {
		c.t.Fatal("no key is missing")
	}
	gaps := c.gaps()
	if slices.ContainsFunc(gaps, func(g replica.InputGap) bool { return g.Cause != cause }) {
		c.t.Fatalf("the gaps are %v, want only the cause %q", gaps, cause)
	}
	return gaps[0]
}

// update submits a version with further settings and arguments, and waits until it is healthy.
func (c cluster) update(tasks int, settings map[string]string, args ...string) {
	c.t.Helper()
	settings["TASKS"] = strconv.Itoa(tasks)
	settings["ACKED"] = c.acked
	c.Must(c.Submit(name, settings, append(args, "--update", "--keys", "text", "--trust-keys")...))
}

// runWithoutTheBolt lets a version without the stateful bolt consume input.
func (c cluster) runWithoutTheBolt() {
	c.t.Helper()
	c.update(1, map[string]string{"WITHOUT": "yes"}, "--remove", "keep")
	c.awaitAcks(50)
}

// withoutReplicas starts a topology whose states have only their primary's disk.
func withoutReplicas(t *testing.T, machines int) cluster {
	t.Helper()
	c := start(t, "", machines)
	c.update(1, map[string]string{}, "-c", "gust.state.copies=0")
	c.awaitAcks(largeKeys)
	return c
}

func TestARolledBackRemovalOfTheBoltLeavesAGap(t *testing.T) {
	c := started(t, "")
	began := time.Now().Truncate(time.Second).UnixMilli()
	c.runWithoutTheBolt()
	if listed := c.run("state", "ls"); !strings.Contains(listed, "gap: tasks [0 1] of keep in keys may lack input since ") {
		t.Errorf("the open gap is not listed:\n%s", listed)
	}
	if shown := c.run("topology", name); strings.Contains(shown, "has a gap") {
		t.Errorf("a state that was left behind on purpose is a problem:\n%s", shown)
	}
	if out := c.run("rollback", name); !strings.Contains(out, `the state "keep" comes back with a gap`) {
		t.Errorf("the rollback does not name the gap:\n%s", out)
	}
	c.awaitAcks(50)
	if gap := c.expectGap(2, replica.GapUnused); gap.From < began {
		t.Errorf("the gap %v begins before the update", gap)
	}

	t.Log("the gap outlasts a restart of Nimbus, a rescale and a kill")
	c.upgrade(gustcluster.Nimbus)
	c.awaitAcks(50)
	c.update(3, map[string]string{})
	c.expectGap(3, replica.GapUnused)
	c.Kill(name)
	testbed.Poll{Every: 500 * time.Millisecond}.Until(t, "the problem of the site", func() bool {
		shown, _ := c.gust("top", "--once") // A problem makes the command fail.
		return strings.Contains(shown, "has a gap")
	})

	if out := c.run("state", "accept", name); !strings.Contains(out, "accepted the gaps and halts of 3 states") {
		t.Errorf("the command says: %s", out)
	}
	c.submit(3, false)
	c.awaitAcks(50)
	if gaps := c.gaps(); len(gaps) > 0 {
		t.Errorf("the gaps %v are left", gaps)
	}
	for _, event := range []string{"state gap ", "state gap accepted"} {
		if events := c.run("events"); !strings.Contains(events, event) {
			t.Errorf("there is no event %q:\n%s", event, events)
		}
	}
}

func TestAnInactiveVersionWithoutTheBoltLeavesNoGap(t *testing.T) {
	c := started(t, "")
	c.Kill(name)
	c.Must(c.Submit(name, map[string]string{"WITHOUT": "yes", "ACKED": c.acked}, "--inactive", "--remove", "keep"))
	c.Await("its workers", func() bool { return len(c.WorkersNamed(name)) > 0 })
	c.Kill(name)
	c.submit(2, false)
	c.awaitAcks(50)
	c.expectWhole(2)
}

func TestDropLeavesAGapInEveryTask(t *testing.T) {
	c := started(t, "")
	c.update(3, map[string]string{}, "-c", "gust.state.on.change=drop")
	c.awaitAcks(50)
	c.awaitAdvice("the keyed state of 3 tasks")
	c.expectGap(3, replica.GapDropped)
}

func TestALostDiskWithoutAReplicaLeavesAGap(t *testing.T) {
	c := withoutReplicas(t, 2)
	c.Lose(c.primary())
	c.awaitAdvice("has a gap")
	c.awaitAcks(50)
	c.expectGap(1, replica.GapLost)
}

func TestAnOlderImageOfTheOnlyCopyLeavesAGap(t *testing.T) {
	c := withoutReplicas(t, 1)
	machine := c.primary()
	image := filepath.Join(t.TempDir(), "image")
	began := time.Now().UnixMilli()
	c.awaitAcks(50)
	c.turnOff(machine)
	c.copyDir(c.LocalDir(machine), image)
	c.turnOn(machine, "")
	c.awaitAcks(100)
	c.turnOff(machine)
	c.restore(machine, image)
	c.turnOn(machine, "")
	c.awaitAcks(50)
	if gap := c.expectGap(1, replica.GapImage); gap.From < began {
		t.Errorf("the gap %v begins long before the image", gap)
	}
}

func TestOnlyARemovalOfAllStatesAfterAKillLeavesNoGap(t *testing.T) {
	c := started(t, "")
	if out := c.run("state", "rm", name, "--task", "1", "--force", "--all-machines"); !strings.Contains(out, "gust state accept "+name) {
		t.Errorf("the command does not name the gap: %s", out)
	}
	c.awaitAdvice("the keyed state of 1 task")
	c.awaitAcks(50)
	c.expectGap(2, replica.GapRemoved)

	c.Kill(name)
	if out := c.run("state", "rm", name, "--all-machines"); strings.Contains(out, "gap") {
		t.Errorf("the command names a gap: %s", out)
	}
	c.forgetAcks()
	c.submit(3, false)
	c.awaitAcks(largeKeys)
	c.expectWhole(3)

	c.Kill(name)
	c.run("state", "rm", name, "--task", "0", "--all-machines")
	c.submit(3, false)
	c.awaitAcks(50)
	c.expectGap(3, replica.GapRemoved)
}

func TestAnImportThatReplacesTheStateLeavesAGap(t *testing.T) {
	c := started(t, "")
	exports := t.TempDir()
	c.run("state", "export", name, exports)
	c.awaitAcks(50)
	c.Kill(name)
	if out := c.run("state", "import", name, exports, "--force"); !strings.Contains(out, "gust state accept "+name) {
		t.Errorf("the command does not name the gap: %s", out)
	}
	c.submit(2, false)
	c.awaitAcks(50)
	c.expectGap(2, replica.GapImported)

	t.Log("an export keeps the gap")
	c.Kill(name)
	c.run("state", "export", name, exports)
	c.run("state", "rm", name, "--all-machines")
	c.run("state", "import", name, exports)
	c.submit(2, false)
	c.awaitAcks(50)
	c.expectGap(2, replica.GapImported)
}
