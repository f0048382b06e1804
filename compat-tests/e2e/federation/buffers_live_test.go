// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file replaces versions of a topology while its gateways hold acked tuples, and rescales its keyed state.

package federation

import (
	"cmp"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/releasedapi"
)

const tallied = `name: tally
config:
  test.out: %[1]s
  test.fault: %[2]q
  topology.max.spout.pending: 100
  topology.acker.executors: %[3]d
  gust.topology.sites: {events: %[4]s, %[5]s: %[6]s}
  gust.update.drain.secs: 3
  gust.update.healthy.secs: 2
spouts:
  - {id: events, command: python3 events.py, fields: [event, key]}
bolts:
  - {id: %[5]s, command: python3 tally.py, parallelism: %[7]d, inputs: [{from: events, fields: [key]}], config: {topology.tick.tuple.freq.secs: 1}}
`

// tally is the topology of testdata/tally.
type tally struct {
	*testing.T
	home *gustcluster.Site
	dir  string
}

// tallyVersion is what differs from a spout in eu, and a bolt "tally" with two tasks in us. More ackers shift all other task ids.
type tallyVersion struct {
	fault, spoutSite, bolt, boltSite string
	ackers, tasks                    int
}

func newTally(t *testing.T, home *gustcluster.Site) *tally {
	t.Helper()
	testbed.NeedPart(t, "build/multilang", "make multilang-children")
	y := &tally{T: t, home: home, dir: t.TempDir()}
	resources := filepath.Join(y.dir, "resources")
	library, err := os.ReadFile("../../../build/multilang/storm.py")
	testbed.Must(t, err, os.CopyFS(resources, os.DirFS("testdata/tally")))
	testbed.Must(t, os.CopyFS(filepath.Join(resources, "gust_state"), os.DirFS("../../../stateapi/python/gust_state")))
	testbed.Must(t, os.WriteFile(filepath.Join(resources, "storm.py"), library, 0o600), os.WriteFile(filepath.Join(y.dir, "acked"), nil, 0o600))
	return y
}

// submit returns the command that submits a version, or updates to it.
func (y *tally) submit(v tallyVersion) string {
	y.Helper()
	path := filepath.Join(y.dir, "tally.yaml")
	text := fmt.Sprintf(tallied, y.dir, v.fault, cmp.Or(v.ackers, 1), cmp.Or(v.spoutSite, "eu"), cmp.Or(v.bolt, "tally"), cmp.Or(v.boltSite, "us"),
		cmp.Or(v.tasks, 2))
	testbed.Must(y.T, os.WriteFile(path, []byte(text), 0o600))
	return "submit " + path + " --update"
}

func (y *tally) acked() []string {
	text, err := os.ReadFile(filepath.Join(y.dir, "acked"))
	testbed.Must(y.T, err)
	lines := strings.Split(string(text), "\n")
	return lines[:len(lines)-1]
}

func (y *tally) awaitAcks() {
	y.Helper()
	before := len(y.acked())
	poll().Check(y.T, "more acks", func() (bool, error) { return len(y.acked()) > before+100, nil })
}

// jam makes the bolt of a version with the fault "fail" stop, and waits until acked tuples have piled up for it.
func (y *tally) jam() {
	y.Helper()
	testbed.Must(y.T, os.WriteFile(filepath.Join(y.dir, "stuck"), nil, 0o600))
	y.awaitAcks()
}

// awaitAll waits until the tasks of the running version have every event that is acked by now, and each key in one state.
func (y *tally) awaitAll(tasks int) {
	y.Helper()
	y.awaitAcks()
	id, err := y.home.TopologyID(y.Context(), "tally")
	testbed.Must(y.T, err)
	missing := y.acked()
	defer func() { y.Logf("%d of %d acked events are missing", len(missing), len(y.acked())) }()
	poll().Check(y.T, "all acked events to be in the states of "+id, func() (bool, error) {
		files, _ := filepath.Glob(filepath.Join(y.dir, "has."+id+".*.json"))
		holders := map[string]string{}
		stored := map[string]bool{}
		for _, file := range files {
			var state map[string][]string
			text, err := os.ReadFile(file)
			testbed.Must(y.T, err, json.Unmarshal(text, &state))
			for key, events := range state {
				if holders[key] != "" {
					return false, fmt.Errorf("%s is in %s and in %s", key, holders[key], file)
				}
				holders[key] = file
				for _, event := range events {
					stored[event] = true
				}
			}
		}
		missing = slices.DeleteFunc(missing, func(event string) bool { return stored[event] })
		return len(files) == tasks && len(missing) == 0, nil
	})
}

// fails runs a command that must fail and say some things.
func (y *tally) fails(line string, texts ...string) {
	y.Helper()
	said, err := try(y.T, y.home, line)
	y.Log(said)
	if err == nil || slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(said, text) }) {
		y.Fatalf("gust %s ended with %v, and should have said %q", line, err, texts)
	}
}

// awaitHealthy waits until the version with a number has settled.
func (y *tally) awaitHealthy(number int) {
	y.Helper()
	poll().Check(y.T, fmt.Sprint("version ", number, " to be healthy"), func() (bool, error) {
		events := command(y.T, y.home, "events")
		return slices.ContainsFunc(strings.Split(events, "\n"), func(line string) bool {
			return strings.Contains(line, fmt.Sprintf("version %d,", number)) && strings.Contains(line, "is healthy")
		}), nil
	})
}

func TestBufferedTuplesOutlastBadVersions(t *testing.T) {
	eu := startWithoutJava(t, "", "eu", "us")[0]
	y := newTally(t, eu)
	command(t, eu, y.submit(tallyVersion{}))
	y.awaitAll(2)

	t.Log("a version that rescales the member's state fails every tuple, and is rolled back automatically")
	y.jam()
	y.fails(y.submit(tallyVersion{fault: "fail", ackers: 2, tasks: 3}), "in site us, the bolt tally fails more tuples than it acks")
	y.awaitHealthy(3)
	y.awaitAll(2)

	for _, escape := range []func() string{func() string { return "rollback tally" }, func() string { return y.submit(tallyVersion{ackers: 3}) }} {
		t.Log("a version gets stuck after its trial, and is replaced")
		testbed.Must(t, os.Remove(filepath.Join(y.dir, "stuck")))
		command(t, eu, y.submit(tallyVersion{fault: "fail", ackers: 2}))
		y.jam()
		t.Log(command(t, eu, escape()))
		y.awaitAll(2)
	}
}

func TestTheBuffersOfASiteThatLeavesAreDelivered(t *testing.T) {
	all := startWithoutJava(t, "", "eu", "us", "asia")
	eu := all[0]
	y := newTally(t, eu)
	command(t, eu, y.submit(tallyVersion{fault: "fail", spoutSite: "asia"}))
	y.awaitAll(2)
	y.jam()

	t.Log("an update of a healthy version is given up if it would leave the tuples behind")
	y.fails(y.submit(tallyVersion{bolt: "other"})+" --remove tally", "tally no longer reads the stream default of events")

	t.Log("the spout leaves asia, whose gateway has the tuples, and the bolt gets another name")
	t.Log(command(t, eu, y.submit(tallyVersion{bolt: "sum", tasks: 3})+" --rename tally=sum"))
	y.awaitAll(3)
	awaitWorkers(t, all[2], 0)
	poll().Check(t, "asia to delete the old buffers", func() (bool, error) {
		dirs, err := filepath.Glob(filepath.Join(all[2].LocalDir(gustcluster.Gateway), "gateway", "tally-eu-1-*"))
		return len(dirs) == 0, err
	})
}

func TestAGatewayHandsOverAfterSeveralUpdates(t *testing.T) {
	all := startWithoutJava(t, "", "eu", "us")
	eu := all[0]
	us := all[1]
	gateways := withTwoGateways(t, us)
	y := newTally(t, eu)
	command(t, eu, y.submit(tallyVersion{fault: "fail", spoutSite: "us", boltSite: "eu"}))
	y.awaitAll(2)

	t.Log("one gateway alone has acked tuples, and stays away while the other takes over")
	gateways.processes[1].Kill()
	y.jam()
	gateways.processes[0].Kill()
	gateways.start(t, 1)
	awaitRoles(t, us, 1, "unreachable")
	y.awaitAcks()
	// Tuples are acked in us before eu has heard from the new gateway, and until then eu refuses an update.
	succeeds(t, eu, y.submit(tallyVersion{spoutSite: "us", boltSite: "eu", ackers: 2})+" --dry-run")
	for ackers := 2; ackers <= 4; ackers++ {
		command(t, eu, y.submit(tallyVersion{spoutSite: "us", boltSite: "eu", ackers: ackers}))
	}
	gateways.start(t, 0)
	y.awaitAll(2)
}

func TestTuplesForARemovedBoltWaitForItsReturn(t *testing.T) {
	eu := startWithoutJava(t, "", "eu", "us")[0]
	y := newTally(t, eu)
	command(t, eu, y.submit(tallyVersion{bolt: "first"}))
	y.awaitAll(2)
	command(t, eu, y.submit(tallyVersion{fault: "fail"})+" --remove first")
	y.jam()
	jammed := y.acked()
	command(t, eu, "rollback tally")
	awaitText(t, eu, "top --once", "tuples of an earlier version")

	command(t, eu, y.submit(tallyVersion{})+" --remove first")
	poll().Check(t, "the last tuple for the removed bolt", func() (bool, error) {
		files, err := filepath.Glob(filepath.Join(y.dir, "has.*.json"))
		return slices.ContainsFunc(files, func(file string) bool {
			text, _ := os.ReadFile(file)
			return strings.Contains(string(text), `"`+jammed[len(jammed)-1]+`"`)
		}), err
	})
	poll().Check(t, "the problem to end", func() (bool, error) {
		return !strings.Contains(command(t, eu, "top --once"), "tuples of an earlier version"), nil
	})
}

func TestAnUpdateRescalesTheStatesOfSites(t *testing.T) {
	for site, other := range map[string]string{"eu": "us", "us": "eu"} {
		t.Run(site, func(t *testing.T) {
			all := startWithoutJava(t, "gust.state.standby: wait", "eu", "us")
			eu := all[0]
			configure(t, eu, "gust.site.standby: us\n")
			configure(t, all[1], "gust.site.standby: eu\n")
			y := newTally(t, eu)
			version := func(tasks int) string { return y.submit(tallyVersion{spoutSite: "us", boltSite: site, tasks: tasks}) }
			lists := func(wanted func(multisite.Holding) bool) (bool, error) {
				var report sitestore.Report
				err := json.Unmarshal([]byte(command(t, eu, "site ls --json")), &report)
				return slices.ContainsFunc(report.Holdings, wanted), err
			}
			replicated := func(tasks int) {
				awaitText(t, eu, "site ls", fmt.Sprintf("complete replicas of the states of %d of %[1]d tasks", tasks))
				if site == "eu" {
					return
				}
				// The replicas can arrive before the member's list of its states, and the home then takes them for the only copies.
				poll().Check(t, "the home to learn of the member's states", func() (bool, error) {
					return lists(func(h multisite.Holding) bool {
						return h.For == "" && int(h.Tasks) == tasks && len(h.Histories) == tasks
					})
				})
			}
			command(t, eu, version(2))
			y.awaitAll(2)
			replicated(2)
			spread := tallyVersion{spoutSite: "us", boltSite: "[" + site + ", " + other + "]", tasks: 3}
			y.fails(y.submit(spread), "tally has keyed state, which an update can rescale or rename only if")

			y.fails(version(3)+" -c gust.update.keys=kryo", "does not write keys in the format kryo")
			y.awaitAll(2)
			t.Log(command(t, eu, version(3)))
			y.awaitAll(3)
			replicated(3)
			poll().Check(t, "the replicas from before the rescale to be deleted", func() (bool, error) {
				listed, err := lists(func(h multisite.Holding) bool { return h.For != "" && h.Tasks == 2 })
				return !listed, err
			})
			t.Log(command(t, eu, "rollback tally"))
			y.awaitAll(2)
			replicated(2)
		})
	}
}

func TestARollbackFollowsAStateThatHasSlid(t *testing.T) {
	eu := startWithoutJava(t, "", "eu", "us", "asia")[0]
	y := newTally(t, eu)
	command(t, eu, y.submit(tallyVersion{tasks: 3})+` -c gust.topology.site.workers={"us":1}`)
	y.awaitAll(3)
	awaitText(t, eu, "slide tally tally --to asia", "are now in site asia")

	t.Log("a bad version is rolled back to one whose conf has the bolt in us")
	y.jam()
	y.fails(y.submit(tallyVersion{fault: "fail", boltSite: "asia", tasks: 3}), "fails more tuples than it acks")
	y.awaitHealthy(3)
	y.awaitAll(3)

	t.Log("an update and a rollback follow the slide of one task")
	command(t, eu, "slide tally tally --tasks 1 --to us")
	command(t, eu, y.submit(tallyVersion{boltSite: "[asia, asia, us]", tasks: 3, ackers: 2}))
	command(t, eu, "rollback tally")
	y.awaitAll(3)

	t.Log("a rollback undoes a rename, but not the slide after it")
	command(t, eu, "slide tally tally --from us --to asia")
	command(t, eu, y.submit(tallyVersion{bolt: "sum", boltSite: "asia", tasks: 3})+" --rename tally=sum")
	y.awaitAll(3)
	command(t, eu, "slide tally sum --to eu")
	command(t, eu, "rollback tally")
	y.awaitAll(3)
}

func TestARenameThatAMemberCannotMakeIsRolledBack(t *testing.T) {
	eu := startWithoutJava(t, "", "eu", "us")[0]
	y := newTally(t, eu)
	command(t, eu, y.submit(tallyVersion{bolt: "first"}))
	y.awaitAll(2)
	command(t, eu, y.submit(tallyVersion{})+" --remove first")
	testbed.Must(t, os.Truncate(filepath.Join(y.dir, "acked"), 0))
	y.awaitAll(2)
	y.fails(y.submit(tallyVersion{bolt: "first"})+" --rename tally=first", "was rolled back to version 2", "cannot rename tally to first")
	y.awaitAll(2)
}

func TestAReleasedGatewayKeepsAVersionWithBufferedTuples(t *testing.T) {
	all := startWithoutJava(t, "", "eu", "us")
	eu := all[0]
	us := all[1]
	us.Daemon(gustcluster.Gateway).Stop()
	us.Binary = releasedapi.Binary(t, "0.3.0")
	testbed.Must(t, us.StartDaemon(t.Context(), gustcluster.Gateway))
	y := newTally(t, eu)
	command(t, eu, y.submit(tallyVersion{spoutSite: "us", boltSite: "eu"}))
	y.awaitAll(2)
	t.Log(command(t, eu, y.submit(tallyVersion{spoutSite: "us", boltSite: "eu", fault: "fail", tasks: 3})))
	y.jam()
	y.fails("rollback tally", "that an update would lose, because site us")
	testbed.Must(t, os.Remove(filepath.Join(y.dir, "stuck")))
	y.awaitAll(3)
}
