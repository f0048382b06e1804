// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs regional components in Python, with keyed state and a broadcast, and changes their regions.

package federation

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
)

const zoned = `name: zoned
config:
  test.out: %s
  topology.message.timeout.secs: 10
  gust.topology.sites: {"*": [%s], rules: eu, sink: eu}
  gust.topology.regional: [%s]
  gust.topology.site.conf: {eu: {test.zone: eu}, us: {test.zone: us}, asia: {test.zone: asia}}
  gust.update.drain.secs: 3
  gust.update.healthy.secs: 1
spouts:
  - {id: events, command: python3 lines.py, fields: [line], parallelism: %d}
  - {id: rules, command: python3 lines.py, fields: [line]}
bolts:
  - {id: keep, command: python3 keep.py, parallelism: %d, fields: [line], inputs: [{from: events, fields: [line]}, {from: rules, grouping: all}]}
  - {id: sink, command: python3 sink.py, inputs: [{from: keep}]}
`

// zones is the topology of testdata/regions.
type zones struct {
	*testing.T
	dir string
}

func newZones(t *testing.T) zones {
	t.Helper()
	testbed.NeedPart(t, "build/multilang", "make multilang-children")
	z := zones{t, t.TempDir()}
	resources := filepath.Join(z.dir, "resources")
	library, err := os.ReadFile("../../../build/multilang/storm.py")
	testbed.Must(t, err, os.CopyFS(resources, os.DirFS("testdata/regions")))
	testbed.Must(t, os.CopyFS(filepath.Join(resources, "gust_state"), os.DirFS("../../../stateapi/python/gust_state")))
	testbed.Must(t, os.WriteFile(filepath.Join(resources, "storm.py"), library, 0o600))
	return z
}

// submit returns the command that submits a version, or updates to it. The lists are separated by commas.
func (z zones) submit(sites, regional string, spouts, keepers int) string {
	path := filepath.Join(z.dir, "zoned.yaml")
	testbed.Must(z.T, os.WriteFile(path, fmt.Appendf(nil, zoned, z.dir, sites, regional, spouts, keepers), 0o600))
	return "submit " + path + " --update"
}

// feed adds a line to the source of a spout in a site.
func (z zones) feed(source, line string) {
	file, err := os.OpenFile(filepath.Join(z.dir, source), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	testbed.Must(z.T, err)
	_, err = fmt.Fprintln(file, line)
	testbed.Must(z.T, err, file.Close())
}

// await waits until a file has all the given lines.
func (z zones) await(file string, lines ...string) {
	z.Helper()
	var text []byte
	p := poll()
	p.Explain = func() string { return string(text) }
	p.Until(z.T, fmt.Sprint(lines, " in ", file), func() bool {
		text, _ = os.ReadFile(filepath.Join(z.dir, file)) // It is absent at first.
		return !slices.ContainsFunc(lines, func(line string) bool { return !slices.Contains(strings.Split(string(text), "\n"), line) })
	})
}

// tap feeds us until a tap there has shown a tuple of its keepers.
func (z zones) tap(us *gustcluster.Site) {
	z.Helper()
	said := make(chan string, 1)
	go func() {
		text, _ := try(z.T, us, "tap zoned keep -n 1 --wait 30s")
		said <- text
	}()
	fed := 0
	poll().Until(z.T, "the tap", func() bool {
		fed++
		z.feed("events.us", fmt.Sprint("t", fed))
		return len(said) > 0
	})
	if text := <-said; !strings.Contains(text, " in us") {
		z.Errorf("the tap shows: %s", text)
	}
}

func TestRegionsAreAddedRescaledAndRemoved(t *testing.T) {
	all := startWithoutJava(t, "", "eu", "us", "asia")
	eu := all[0]
	us := all[1]
	asia := all[2]
	z := newZones(t)
	const regional = "events, keep"
	command(t, eu, z.submit("eu, us", regional, 1, 2))
	z.feed("events.eu", "e1")
	z.feed("events.us", "u1")
	z.feed("rules.eu", "r1")
	z.await("seen", "e1 in eu", "u1 in us", "r1 at eu/0", "r1 at eu/1", "r1 at us/0", "r1 at us/1")
	z.await("rules.eu.acked", "r1")
	awaitText(t, us, "state get zoned u1 --component keep", "us")
	if said, err := try(t, eu, "state get zoned u1 --component keep"); err == nil {
		t.Errorf("eu has the state of us: %s", said)
	}

	t.Log("a region is tapped and rebalanced by itself")
	z.tap(us)
	before := another(t, us, gustcluster.Worker{})
	command(t, eu, "storm rebalance zoned -w 0 -e us/keep=1")
	another(t, us, before)

	t.Log("the kind of a component with state cannot change")
	poll().Check(t, "the refusal", func() (bool, error) {
		said, _ := try(t, eu, z.submit("eu, us", "", 2, 2)+" --dry-run")
		return strings.Contains(said, "List it in gust.topology.regional"), nil
	})

	t.Log("each region rescales its state")
	succeeds(t, eu, z.submit("eu, us", regional, 1, 3))
	awaitText(t, us, "state get zoned u1 --component keep", "us")
	awaitText(t, eu, "state get zoned e1 --component keep", "eu")

	t.Log("asia replaces eu, whose rules then go to two other sites")
	command(t, eu, z.submit("us, asia", regional, 1, 3))
	z.feed("events.asia", "a1")
	z.feed("rules.eu", "r2")
	z.await("seen", "a1 in asia", "r2 at us/0", "r2 at us/2", "r2 at asia/0", "r2 at asia/2")

	t.Log("a lost region is removed, and then delivers what it has acked")
	eu.Daemon(gustcluster.Gateway).Kill()
	z.feed("events.asia", "a2")
	z.await("events.asia.acked", "a2")
	asia.Daemon(gustcluster.Gateway).Kill()
	testbed.Must(t, eu.StartDaemon(t.Context(), gustcluster.Gateway))
	succeeds(t, eu, z.submit("us", regional, 1, 3))
	z.feed("events.us", "u2")
	z.feed("rules.eu", "r3")
	z.await("seen", "u2 in us", "r3 at us/1")
	testbed.Must(t, asia.StartDaemon(t.Context(), gustcluster.Gateway))
	z.await("seen", "a2 in asia")
	awaitWorkers(t, asia, 0)
}

func TestTasksThatHaveFailedOverReturnAsAdvised(t *testing.T) {
	all := startWithoutJava(t, "", "eu", "us", "asia")
	eu := all[0]
	asia := all[2]
	configure(t, asia, "gust.site.standby: us")
	z := newZones(t)
	text := strings.Replace(fmt.Sprintf(zoned, z.dir, "asia, us", "", 2, 2), "sink: eu}", "sink: eu, keep: eu}", 1)
	text = strings.Replace(text, "{from: events, fields: [line]}", "{from: events}", 1)
	testbed.Must(t, os.WriteFile(filepath.Join(z.dir, "zoned.yaml"), []byte(text), 0o600))
	command(t, eu, "submit "+filepath.Join(z.dir, "zoned.yaml"))
	z.feed("events.asia", "a1")
	z.await("seen", "a1 in eu")
	awaitText(t, eu, "topology zoned", `the tasks of the spout "events" are divided among the sites asia, us`)
	awaitText(t, eu, "topology zoned", `the shuffle from "events" to "keep" crosses between sites`)

	asia.Daemon(gustcluster.Gateway).Kill()
	slide := advised(t, eu, "topology zoned", `a failover has left 1 task of "events" away from site asia`, "slide")
	testbed.Must(t, asia.StartDaemon(t.Context(), gustcluster.Gateway))
	awaitWorkers(t, asia, 0)
	succeeds(t, eu, slide)
	z.feed("events.asia", "a2")
	z.await("seen", "a2 in eu")
	poll().Check(t, "the problem to end", func() (bool, error) {
		return !strings.Contains(command(t, eu, "topology zoned"), "a failover has left"), nil
	})
}
