// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file changes the topology of java/Changing.java, and compares its results with those of a run that had the change from the beginning.

package kafka

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/gust-stream/gust/internal/testbed"
)

// edits are the arguments of Changing. An empty value leaves its key out.
type edits map[string]string

func (e edits) with(changes ...string) edits {
	next := maps.Clone(e)
	for _, change := range changes {
		key, value, _ := strings.Cut(change, "=")
		next[key] = value
	}
	return next
}

func (e edits) number(key string) int {
	n, _ := strconv.Atoi(e[key]) // The test has written it.
	return n
}

// results returns what a topology computes from some words.
func (e edits) results(words []string) map[string]int64 {
	want := map[string]int64{}
	for _, word := range words {
		kind := "short"
		if len(word) > e.number("longest") {
			kind = "long"
		}
		want[word]++
		want[e["kinds.prefix"]+kind]++
		want[fmt.Sprint("slot/", len(word)/e.number("width")%e.number("slots"))]++
		want["letters"] += int64(len(word) * e.number("weight"))
	}
	return want
}

// ordinaryChanges need no flag. All words have at least four letters.
func ordinaryChanges(brokers string) []string {
	return []string{
		"times=yes", "fix=yes", "sink=archive", "counts=3", "shortest=3", "host=db2.example.com", "built=2027-01-09T12:00:00Z", "splits=3",
		"spouts=2", "split=tokenize", "spout=sentences", "poll=50", "report.url=https://example.com/new", "report.password=changed",
		"topology.message.timeout.secs=45", "topology.max.spout.pending=500", "topology.workers=2", "sink=", "strategy=UNCOMMITTED_EARLIEST",
		"brokers=" + brokers + "," + strings.Replace(brokers, "127.0.0.1", "localhost", 1),
	}
}

// shapingChanges returns changes that differ from those of other rounds, and give wrong results if the state continues.
func shapingChanges(round int) []string {
	return []string{
		fmt.Sprint("slots=", 4+round), fmt.Sprint("width=", 2+round), fmt.Sprint("longest=", 6+round), fmt.Sprint("weight=", 2+round),
		fmt.Sprint("kinds.prefix=", round, "th/"),
	}
}

// otherSources has changes after which a bolt would have another state or other input.
var otherSources = []string{"group=second", "gust.state.fields=", "count=tally", "unstorable=yes"}

type changing struct {
	*words
	running edits
	input   []string
}

func startChanging(t *testing.T) *changing {
	t.Helper()
	w := startWords(t, "java/Changing.java")
	c := &changing{words: w, running: edits{}.with("name="+w.Name, "brokers="+w.Broker.Plain, "out="+w.Out, "group=first", "strategy=EARLIEST",
		"poll=100", "spout=lines", "spouts=1", "split=split", "splits=1", "count=count", "counts=2", "shortest=1", "host=db.example.com", "built=2027-01-01",
		"slots=3", "width=1", "longest=5", "weight=1", "kinds.prefix=kind/", "report.password=first", "gust.state.fields=auto")}
	c.deploy(c.running)
	c.expectResults()
	return c
}

func (c *changing) try(e edits) error {
	args := []string{"storm", "jar", "-c", "gust.topology.update=true", c.Jar, "Changing"}
	for key, value := range e {
		if value != "" {
			args = append(args, key+"="+value)
		}
	}
	_, err := c.Gust(c.ctx, args...)
	return err
}

// deploy submits or updates, with some settings that hold for this command alone.
func (c *changing) deploy(e edits, once ...string) {
	c.t.Helper()
	testbed.Must(c.t, c.try(e.with(once...)))
	c.running = e
}

// expectResults writes further words, and compares the results once both bolts have the last of them.
func (c *changing) expectResults() {
	c.t.Helper()
	for extra := range 20 {
		c.input = append(c.input, fmt.Sprintf("w%03d%s", len(c.input), strings.Repeat("x", extra)), "often")
	}
	testbed.Must(c.t, c.Write(c.ctx, strings.Join(c.input[len(c.input)-40:], " ")))
	want := c.running.results(c.input)
	files := []string{"lengths"}
	for task := range c.running.number("counts") {
		files = append(files, fmt.Sprint("counts-", task))
	}
	var got map[string]int64
	c.await("the last word", func() bool {
		got = c.sum(files)
		return got[c.input[len(c.input)-2]] > 0
	})
	if diff := cmp.Diff(want, c.sum(files)); diff != "" {
		c.await("the results, which differ by "+diff, func() bool { return maps.Equal(want, c.sum(files)) })
	}
}

// sum adds the figures that some tasks write next.
func (c *changing) sum(files []string) map[string]int64 {
	c.t.Helper()
	samples, err := c.SamplesOf(c.ctx, files...)
	testbed.Must(c.t, err)
	sum := map[string]int64{}
	for _, s := range samples {
		for key, count := range s.Counts {
			if count != 0 {
				sum[key] += count
			}
		}
	}
	return sum
}

func (c *changing) id() string {
	c.t.Helper()
	id, err := c.site.TopologyID(c.ctx, c.Name)
	testbed.Must(c.t, err)
	return id
}

// isRefusal fails the test for any other error. Each refusal names a way to go on.
func (c *changing) isRefusal(err error) bool {
	c.t.Helper()
	ways := []string{"--accept ", "--remove ", "gust state rescale "}
	if err != nil && !slices.ContainsFunc(ways, func(way string) bool { return strings.Contains(err.Error(), way) }) {
		c.t.Fatal(err)
	}
	return err != nil
}

// replace tries a command that replaces the running version, and reports whether it was refused.
func (c *changing) replace(next edits, command func() error) bool {
	c.t.Helper()
	before := c.id()
	if !c.isRefusal(command()) {
		c.running = next
		return false
	}
	if id := c.id(); id != before {
		c.t.Fatalf("the refusal has replaced %s by %s", before, id)
	}
	return true
}

func (c *changing) byUpdate(next edits) bool {
	c.t.Helper()
	return c.replace(next, func() error { return c.try(next) })
}

// byRollback first puts the changed version into the history. That version gets no input, so the state stays as it is.
func (c *changing) byRollback(next edits) bool {
	c.t.Helper()
	for _, e := range []edits{next, c.running} {
		if err := c.try(e); err != nil {
			advice := regexp.MustCompile(`-c '(gust.update.accepted=[^']+)'`).FindStringSubmatch(err.Error())
			if advice == nil {
				c.t.Fatal(err)
			}
			c.deploy(e, advice[1])
		}
	}
	return c.replace(next, func() error {
		_, err := c.Gust(c.ctx, "rollback", c.Name)
		return err
	})
}

func (c *changing) bySubmit(next edits) bool {
	c.t.Helper()
	c.kill()
	return c.submitOrReturn(next)
}

// byImport chooses a strategy that begins at the group's offsets, because nothing shows that those match an imported state.
func (c *changing) byImport(next edits) bool {
	c.t.Helper()
	location := filepath.Join(c.t.TempDir(), "export")
	c.gust("state", "export", c.Name, location)
	c.kill()
	c.gust("state", "rm", c.Name, "--all-machines")
	c.gust("state", "import", c.Name, location)
	c.running = c.running.with("strategy=UNCOMMITTED_EARLIEST")
	return c.submitOrReturn(next.with("strategy=UNCOMMITTED_EARLIEST"))
}

func (c *changing) submitOrReturn(next edits) bool {
	c.t.Helper()
	if c.isRefusal(c.try(next)) {
		c.deploy(c.running)
		return true
	}
	c.running = next
	return false
}

func TestTwentyOrdinaryChangesNeedNoFlag(t *testing.T) {
	c := startChanging(t)
	for _, change := range ordinaryChanges(c.Broker.Plain) {
		t.Log(change)
		c.deploy(c.running.with(change))
		c.expectResults()
	}
}

func TestRandomChangesGiveRightResultsOrAreRefused(t *testing.T) {
	c := startChanging(t)
	seed := uint64(time.Now().UnixNano())
	t.Logf("the seed is %d", seed)
	dice := rand.New(rand.NewPCG(seed, 0))
	pick := func(changes []string) string { return changes[dice.IntN(len(changes))] }
	round := 0
	for _, way := range []struct {
		name  string
		enter func(edits) bool
	}{{"update", c.byUpdate}, {"rollback", c.byRollback}, {"submit", c.bySubmit}, {"import", c.byImport}} {
		for _, harms := range []bool{true, false, true} {
			round++
			ordinary := ordinaryChanges(c.Broker.Plain)
			harmful := append(shapingChanges(round), otherSources...)
			if way.name == "rollback" { // A new field and other sources cannot get into the history without an effect on the state.
				ordinary = slices.DeleteFunc(ordinary, func(change string) bool { return change == "times=yes" })
				harmful = shapingChanges(round)
			}
			changes := []string{fmt.Sprint("built=", round), pick(ordinary), pick(ordinary)}
			if harms {
				changes = append(changes, pick(harmful))
			}
			refused := way.enter(c.running.with(changes...))
			t.Logf("%s with %q: refused is %t", way.name, changes, refused)
			c.expectResults()
		}
	}
}

func TestEachShapingChangeIsRefused(t *testing.T) {
	c := startChanging(t)
	for _, change := range append(shapingChanges(1), otherSources...) {
		if !c.byUpdate(c.running.with(change)) {
			t.Fatalf("the update with %s is not refused", change)
		}
	}
	c.expectResults()
}

// TestAFailedVersionLeavesTheStateAsItWas has a version that cannot create its histogram.
func TestAFailedVersionLeavesTheStateAsItWas(t *testing.T) {
	c := startChanging(t)
	for _, choice := range []string{"gust.update.accepted=lengths/slots=-1", "gust.update.removed=lengths"} {
		err := c.try(c.running.with("slots=-1", choice, "gust.update.healthy.secs=10", "gust.update.deadline.secs=30"))
		if err == nil || !strings.Contains(err.Error(), "the old data is kept until this version is healthy") {
			t.Fatalf("the update with %s gives %v", choice, err)
		}
		c.expectResults()
	}
	c.await("the removal of the copies", func() bool { return !strings.Contains(c.gust("state", "ls"), "__before") })
}

func TestAStateHasAGapOnceItsBoltCannotBeStored(t *testing.T) {
	c := startChanging(t)
	c.deploy(c.running.with("threads=yes"))
	c.expectResults()
	c.expectNoGap()
	testbed.Must(t, c.Write(c.ctx, "thread"))
	c.input = append(c.input, "thread")
	c.awaitOutput("auto could no longer store the fields of its bolt", "state", "ls")
	c.expectResults()
}

func TestASpoutWithoutItsOffsetsWaitsForAnAcceptance(t *testing.T) {
	c := startChanging(t)
	c.kill()
	deletion := kmsg.DeleteGroupsRequest{Groups: []string{c.running["group"]}}
	deleted, err := deletion.RequestWith(c.ctx, c.Broker.Client)
	testbed.Must(t, err)
	testbed.Must(t, kerr.ErrorForCode(deleted.Groups[0].ErrorCode))
	c.deploy(c.running)
	c.awaitOutput("state-halted", "topology", c.Name, "--json")
	c.expectSaid(c.gust("topology", c.Name), "has lost its offsets", "gust state accept")
	want := c.running.results(c.input)["letters"]
	if got := c.sum([]string{"lengths"})["letters"]; got != want {
		t.Fatalf("the halted spout has changed the sum from %d to %d", want, got)
	}
	c.gust("state", "accept", c.Name)
	c.input = slices.Concat(c.input, c.input)
	c.expectResults()
	c.await("the end of the problem", func() bool { return !strings.Contains(c.gust("topology", c.Name, "--json"), "state-halted") })
}
