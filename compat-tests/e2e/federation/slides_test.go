// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file moves running tasks between sites, and has stateful bolts in two.

package federation

import (
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/ledger"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/testbed"
)

func submitWords(t *testing.T, s *gustcluster.Site) books {
	t.Helper()
	out := books(t.TempDir())
	testbed.Must(t, s.JavaSubmit(t.Context(), "org.gust.compat.WordCount", "words", string(out), "compat.rows=200000", "compat.pause.ms=5",
		"topology.message.timeout.secs=10", "executor.metrics.frequency.secs=2", "compat.fresh=1"))
	out.acked(t)
	return out
}

func TestSlidesAndFailOvers(t *testing.T) {
	all := start(t, `gust.topology.sites: {"*": [eu, us], count: asia}`, "eu", "us", "asia")
	eu, us, asia, ctx := all[0], all[1], all[2], t.Context()
	configure(t, eu, "gust.site.standby: us")
	configure(t, asia, "gust.site.standby: us")
	out := submitWords(t, eu)
	for _, slide := range []string{"count --tasks 1 --to us", "count --to eu", "count --to asia"} {
		t.Log(command(t, eu, "slide words "+slide))
		out.acked(t)
		out.counted(t)
	}

	t.Log("the site that counts is lost, and comes back with an old placement")
	lost := time.Now()
	testbed.Must(t, asia.Crash())
	poll().Check(t, "the fail-over", func() (bool, error) { return strings.Contains(command(t, us, "events"), "both miss site asia"), nil })
	t.Logf("its standby follows after %v", time.Since(lost))
	out.acked(t)
	out.counted(t)
	testbed.Must(t, asia.Start(ctx))
	testbed.Must(t, asia.StartDaemon(ctx, gustcluster.Gateway))
	poll().Check(t, "asia to hear of it", func() (bool, error) { return strings.Contains(command(t, asia, "events"), "both miss site asia"), nil })
	awaitWorkers(t, asia, 0)

	t.Log("the home is lost; what it had acked and not sent comes with its return")
	testbed.Must(t, eu.Crash())
	out.acked(t)
	testbed.Must(t, eu.Start(ctx), eu.StartDaemon(ctx, gustcluster.Gateway))
	poll().Check(t, "eu to hear of it", func() (bool, error) { return strings.Contains(command(t, eu, "events"), "both miss site eu"), nil })
	awaitWorkers(t, eu, 0)
	out.counted(t)
	t.Log(command(t, us, "site ls"))
}

func TestAnOverloadedSiteGivesWorkAway(t *testing.T) {
	all := start(t, `gust.topology.sites: {"*": eu}`, "eu", "us")
	eu, us := all[0], all[1]
	configure(t, eu, "gust.balance.cores: 0.0001\ngust.balance.auto: true\ngust.balance.contracts: {us: {pay: 2}}")
	configure(t, us, "gust.balance.cores: 20\ngust.balance.contracts: {eu: {cores: 10, price: 2}}")
	out := submitWords(t, eu)
	poll().Check(t, "advice", func() (bool, error) {
		return strings.Contains(command(t, eu, "site balance --dry-run"), "site us accepts"), nil
	})
	awaitWorkers(t, us, 1)
	out.acked(t)
	out.counted(t)
	t.Log(command(t, eu, "events"))
}

func TestEachSiteMakesItsOwnCheckpoints(t *testing.T) {
	all := start(t, "topology.state.provider: io.github.guststream.state.KeyValueStateProvider\n"+`gust.topology.sites: {sum: [eu, us]}`, "eu", "us")
	eu, us, ctx, out := all[0], all[1], t.Context(), t.TempDir()
	const rows = 3000
	var book ledger.Book
	await := func(what string, holds func() bool) {
		poll().Check(t, what, func() (_ bool, err error) {
			book, err = ledger.Read(out)
			return holds(), err
		})
	}
	us.Daemon(gustcluster.Gateway).Kill()
	eu.Daemon(gustcluster.Gateway).Kill()
	testbed.Must(t, eu.JavaSubmit(ctx, "org.gust.compat.Stateful", "sums", out, "compat.rows=3000", "topology.message.timeout.secs=10"))
	await("the supervisor to miss its gateway", func() bool {
		return strings.Contains(testbed.Tail(filepath.Join(eu.Dir, "one.out")), "gust gateway does not answer")
	})
	awaitWorkers(t, eu, 0)
	testbed.Must(t, eu.StartDaemon(ctx, gustcluster.Gateway))
	await("eu to commit alone", func() bool { return ledger.Distinct(book.Verb("words", "acked"), 0) == rows })
	alone := len(book["seen"])
	testbed.Must(t, us.StartDaemon(ctx, gustcluster.Gateway))
	await("us to commit some", func() bool { return len(book["seen"]) > alone+300 })
	workers, err := us.Workers()
	testbed.Must(t, err, workers[0].Kill())
	state, err := eu.State(ctx)
	testbed.Must(t, err)
	defer state.Close()
	await("all to be committed and seen", func() bool {
		r, err := sitestore.New(state).Report(ctx)
		return err == nil && r.Flows[0].Waiting == 0 && ledger.Distinct(book["seen"], 4) == rows
	})
	// A sum that was not committed is lost with its worker, so a word's last one counts: that of the later start, if it has any.
	want, got, counted := map[string]int{}, map[string]int{}, map[int]bool{}
	lines, killed := book.Verb("sum", "sum"), strconv.Itoa(workers[0].PID)+"-"
	later := slices.DeleteFunc(slices.Clone(lines), func(l ledger.Line) bool { return strings.HasPrefix(l.Incarnation, killed) })
	for _, line := range append(lines, later...) {
		word := line.Cells[0]
		got[word], _ = strconv.Atoi(line.Cells[1])
		if index, _ := strconv.Atoi(line.Cells[2]); !counted[index] {
			want[word], counted[index] = want[word]+index, true
		}
	}
	for word, sum := range want {
		if got[word] < sum {
			t.Errorf("the state of %s is %d, its rows add up to %d", word, got[word], sum)
		}
	}
}

// Nothing is replayed within this test's time, so twenty tuples that a slide loses on their way to the gateway stop the spout.
func TestASpoutGoesOnWhileItsBoltSlides(t *testing.T) {
	all := start(t, "gust.topology.sites: {count: asia}", "eu", "us", "asia")
	eu, out := all[0], books(t.TempDir())
	testbed.Must(t, eu.JavaSubmit(t.Context(), "org.gust.compat.WordCount", "words", string(out), "compat.rows=2000000", "topology.message.timeout.secs=3600",
		"topology.max.spout.pending=20"))
	goesOn := func() {
		first := -1
		poll().Check(t, "more acks", func() (bool, error) {
			book, err := ledger.Read(string(out))
			acked := book.Verb("sentences", "acked")
			if first < 0 {
				first = len(acked)
			}
			return len(acked) > first+1000, err
		})
	}
	goesOn()
	for _, to := range []string{"us", "asia"} {
		t.Log(command(t, eu, "slide words count --to "+to))
		goesOn()
	}
	out.counted(t)
}
