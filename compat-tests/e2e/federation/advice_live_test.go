// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file follows the advice that problems and refusals give for several sites.

package federation

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/testbed"
)

func startWithoutJava(t *testing.T, conf string, names ...string) []*gustcluster.Site {
	t.Helper()
	return startSites(t, gustcluster.NoJVMs, map[string]string{"one": "localhost"}, conf, names...)
}

// advised repeats a command, which may fail, until it prints a reason. It returns the arguments of the command that is advised after that.
func advised(t *testing.T, s *gustcluster.Site, line, reason, words string) (advice string) {
	t.Helper()
	pattern := regexp.MustCompile(`(?s)` + reason + `.*?gust (` + words + `[^;,"\n]*)`)
	var said string
	defer func() { t.Log(said) }()
	poll().Check(t, "the advice for: "+reason, func() (bool, error) {
		said, _ = try(t, s, line) // Refusals advise too.
		return pattern.MatchString(said), nil
	})
	return pattern.FindStringSubmatch(said)[1]
}

// succeeds repeats a command until Nimbus has learned of a change.
func succeeds(t *testing.T, s *gustcluster.Site, line string) {
	t.Helper()
	var said string
	defer func() { t.Log(said) }()
	poll().Check(t, "gust "+line, func() (bool, error) {
		var err error
		said, err = try(t, s, line)
		return err == nil, nil
	})
}

// endRows kills the topology of submitKeeper, and removes what its components have noted.
func (r *rows) endRows(sites ...*gustcluster.Site) (file string) {
	r.Helper()
	testbed.Must(r.T, sites[0].KillTopology(r.Context(), "rows"))
	for _, s := range sites {
		awaitWorkers(r.T, s, 0)
	}
	testbed.Must(r.T, os.Remove(filepath.Join(r.dir, "once")), os.Truncate(filepath.Join(r.dir, "limit"), 0))
	return filepath.Join(r.dir, "rows.yaml")
}

func TestAStaleStateIsRemovedAsAdvised(t *testing.T) {
	all := startWithoutJava(t, "", "us", "eu")
	us := all[0]
	r := submitKeeper(t, us, "testdata/once.py")
	r.countsTo(20)
	succeeds(t, us, "slide rows keep --to eu")
	r.countsTo(30)
	submit := "submit " + r.endRows(all...)
	command(t, us, advised(t, us, submit, "has gone to site eu", "state rm"))
	command(t, us, submit+" -c gust.state.take.stale=true")
	r.beginsWith("0")
}

func TestTheStateOfAPeersFormerUserIsRemovedAsAdvised(t *testing.T) {
	all := startWithoutJava(t, "", "eu", "us")
	eu := all[0]
	us := all[1]
	r := submitKeeper(t, eu, "testdata/once.py")
	r.countsTo(20)
	file := r.endRows(all...)
	for _, daemon := range []string{gustcluster.Nimbus, gustcluster.Gateway} {
		path := filepath.Join(us.ConfDir(daemon), "storm.yaml")
		text, err := os.ReadFile(path)
		testbed.Must(t, err, os.WriteFile(path, []byte(strings.Replace(string(text), "may: [run]", "may: [run], user: partner", 1)), 0o600))
	}
	configure(t, us, "")
	succeeds(t, eu, "submit "+file)
	command(t, us, advised(t, eu, "top --once", "its user is now partner", "state rm"))
	r.beginsWith("0")
}

func TestTasksSlideAwayFromABlockedBorder(t *testing.T) {
	all := startWithoutJava(t, "", "eu", "us", "asia")
	eu := all[0]
	us := all[1]
	r := submitKeeper(t, eu, "testdata/acker.py")
	arrivals := func() int {
		text, _ := os.ReadFile(filepath.Join(r.dir, "acker")) // It is absent at first.
		return strings.Count(string(text), "\n")
	}
	awaitArrivals := func(n int) {
		poll().Check(t, "the rows to arrive", func() (bool, error) { return arrivals() >= n, nil })
	}
	r.allow(50)
	awaitArrivals(50)
	testbed.Must(t, us.Crash())
	testbed.Must(t, os.Truncate(filepath.Join(r.dir, "limit"), 100))
	slide := advised(t, eu, "top --once", "no tuples pass to site us", "slide")
	command(t, eu, strings.Replace(slide, "SITE", "asia", 1))
	awaitArrivals(100)
}

func TestASiteReturnsToADataflowAsAdvised(t *testing.T) {
	program := filepath.Join(t.TempDir(), "threesites")
	harness.Build(t, program, "./threesites")
	all := startWithoutJava(t, "gust.update.healthy.secs: 1", "eu", "us", "asia")
	eu := all[0]
	us := all[1]
	update := "submit " + program + " --update"
	command(t, eu, update)
	awaitText(t, eu, "site ls --json", `"component": "out.us.outbox"`)

	t.Setenv("WITHOUT_US", "true")
	command(t, eu, update+" --remove numbers-us --remove out.us.outbox --remove out.us.inbox")
	awaitWorkers(t, us, 0)
	t.Setenv("WITHOUT_US", "")
	command(t, eu, update+" --dry-run")
	succeeds(t, eu, "state rm threesites --component out.us.inbox --all-machines") // It might also have expired.
	command(t, us, advised(t, eu, update+" --dry-run", "site us still has the state", "state rm"))
	succeeds(t, eu, update+" --dry-run")
	if said := command(t, eu, update); !strings.Contains(said, "running and healthy") {
		t.Error(said)
	}
	awaitWorkers(t, us, 1)
}

func TestATaskReachesAnotherSiteAsAdvised(t *testing.T) {
	all := startWithoutJava(t, "", "eu", "us", "asia")
	eu := all[0]
	asia := all[2]
	for _, daemon := range []string{gustcluster.Nimbus, gustcluster.Gateway} {
		path := filepath.Join(confOf(asia, daemon), "storm.yaml")
		text, err := os.ReadFile(path)
		testbed.Must(t, err, os.WriteFile(path, []byte(strings.ReplaceAll(string(text), "may: [run]", "may: []")), 0o600))
	}
	configure(t, asia, "")
	y := newTally(t, eu)
	command(t, eu, y.submit(tallyVersion{}))
	y.awaitAll(2)

	slide := advised(t, eu, "move tally us/tally", "site us moves its own tasks", "slide")
	slide = strings.Fields(slide)[0] + " tally tally --to asia"
	grant := advised(t, eu, slide, "does not let site eu run topologies", "site grant")
	command(t, asia, grant+" eu run")
	command(t, eu, slide)
	awaitWorkers(t, all[1], 0)
	y.awaitAcks()
}
