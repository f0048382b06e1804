// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file has the keyed states of a bolt in Python and of a persistent window slide and fail over, and a sink count exactly once.

package federation

import (
	"encoding/binary"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/ledger"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/testbed"
)

const keptInPython = `name: rows
config:
  test.out: %s
  topology.max.spout.pending: 200
  topology.message.timeout.secs: 10
  gust.topology.sites: {keep: us}
  gust.state.standby: wait
spouts:
  - {id: rows, command: python3 rows.py, fields: [key, n, value]}
bolts:
  - {id: keep, command: python3 keep.py, inputs: [{from: rows}], config: {topology.tick.tuple.freq.secs: 1}}
`

// submitKeeper runs a script as the bolt keep in us. Its spout emits what allow allows.
func submitKeeper(t *testing.T, eu *gustcluster.Site, script string) *rows {
	t.Helper()
	testbed.NeedPart(t, "build/multilang", "make multilang-children")
	r := &rows{T: t, dir: t.TempDir()}
	resources := filepath.Join(r.dir, "resources")
	testbed.Must(t, os.CopyFS(filepath.Join(resources, "gust_state"), os.DirFS("../../../stateapi/python/gust_state")))
	for name, path := range map[string]string{"storm.py": "../../../build/multilang/storm.py", "keep.py": script, "rows.py": "testdata/copies/rows.py"} {
		text, err := os.ReadFile(path)
		testbed.Must(t, err, os.WriteFile(filepath.Join(resources, name), text, 0o600))
	}
	for name, content := range map[string]string{"rows.yaml": fmt.Sprintf(keptInPython, r.dir), "limit": "", "acked": ""} {
		testbed.Must(t, os.WriteFile(filepath.Join(r.dir, name), []byte(content), 0o600))
	}
	command(t, eu, "submit "+filepath.Join(r.dir, "rows.yaml"))
	return r
}

// allow lets the spout get so far ahead of its acks, and says how many those are.
func (r *rows) allow(more int64) int {
	acked := r.acked()
	r.limit = max(r.limit, acked+more)
	testbed.Must(r.T, os.Truncate(filepath.Join(r.dir, "limit"), r.limit))
	return int(acked)
}

func TestStateOfAPythonBoltSlidesAndFailsOver(t *testing.T) {
	all := start(t, "", "eu", "us", "asia")
	eu, asia := all[0], all[2]
	configure(t, asia, "gust.site.standby: us")
	r := submitKeeper(t, eu, "../goworker/testdata/keep.py")
	counts := counter(t, filepath.Join(r.dir, "shell"), func() int { return r.allow(30) })
	counts()

	r.allow(2000) // the bolt takes 256 for each commit, so it is busy during the slide
	t.Log(command(t, eu, "slide rows keep --to asia"))
	counts()

	awaitText(t, eu, "site ls", "complete replicas of the states of 1 of 1 tasks")
	r.allow(2000)
	testbed.Must(t, asia.Crash())
	counts()
}

func TestEachHomeFindsItsOwnStates(t *testing.T) {
	all := start(t, "", "eu", "us", "asia")
	eu, us, asia := all[0], all[1], all[2]
	for _, c := range []struct {
		home  *gustcluster.Site
		rows  int64
		first string
	}{{eu, 20, "0"}, {asia, 7, "0"}, {us, 3, "0"}, {eu, 21, "20"}} {
		r, notes := submitKeeper(t, c.home, "testdata/once.py"), ""
		noted := func(prefix string) {
			poll().Check(t, "a count of "+prefix, func() (bool, error) {
				text, _ := os.ReadFile(filepath.Join(r.dir, "once"))
				notes = "\n" + string(text)
				return len(text) > 0 && strings.Contains(notes, "\n"+prefix), nil
			})
		}
		if noted(""); strings.Fields(notes)[0] != c.first {
			t.Fatalf("the topology of %s begins with %q", filepath.Base(c.home.Dir), notes)
		}
		r.allow(c.rows)
		noted(fmt.Sprint(c.rows, " "))
		testbed.Must(t, c.home.KillTopology(t.Context(), "rows"))
		awaitWorkers(t, us, 0)
	}
}

func TestASinkThatStoresIdsCountsExactlyOnce(t *testing.T) {
	all := start(t, "", "eu", "us")
	eu, us, ctx := all[0], all[1], t.Context()
	r := submitKeeper(t, eu, "testdata/once.py")
	var count, again int64
	await := func(least int64) {
		poll().Check(t, fmt.Sprint(least, " rows to be counted"), func() (bool, error) {
			notes, _ := os.ReadFile(filepath.Join(r.dir, "once"))
			for line := range strings.Lines(string(notes)) {
				_, _ = fmt.Sscanf(line, "%d %d\n", &count, &again) // the last may be half written
			}
			return count >= least, nil
		})
	}
	killGateway := func(s *gustcluster.Site) {
		s.Daemon(gustcluster.Gateway).Kill()
		testbed.Must(t, s.StartDaemon(ctx, gustcluster.Gateway))
	}
	for _, fault := range []func(){
		func() { killGateway(us) },
		func() { killGateway(eu) },
		func() { testbed.Must(t, another(t, us, gustcluster.Worker{}).Kill()) },
		func() { testbed.Must(t, us.Crash(), us.Start(ctx), us.StartDaemon(ctx, gustcluster.Gateway)) },
		func() { command(t, eu, "slide rows keep --to eu") },
	} {
		r.allow(1500) // the bolt takes 256 for each commit
		await(count + 300)
		fault()
		await(r.limit)
	}
	r.allow(10) // what still comes again is before these
	if await(r.limit); count != r.limit || again == 0 {
		t.Errorf("%d rows are counted as %d, and %d came again", r.limit, count, again)
	}
	t.Logf("%d rows, %d came again", count, again)
}

// The spout has 105 numbers for windows of 10, so five wait in the state of the window whenever the bolt changes sites.
func TestStateOfAWindowSlidesAndFailsOver(t *testing.T) {
	all := start(t, gustProvider+"gust.topology.sites: {recent: us}\ngust.state.standby: wait", "eu", "us", "asia")
	eu, asia, ctx, out := all[0], all[2], t.Context(), t.TempDir()
	configure(t, asia, "gust.site.standby: us")
	testbed.Must(t, eu.JavaSubmit(ctx, "org.gust.compat.KeyedState", "numbers", out, "compat.numbers=105"))
	state, err := eu.State(ctx)
	testbed.Must(t, err)
	defer state.Close()
	// settled waits for so many windows, and until all that the spout has emitted is committed.
	settled := func(windows int) (book ledger.Book) {
		t.Helper()
		poll().Check(t, fmt.Sprint(windows, " windows"), func() (_ bool, err error) {
			book, err = ledger.Read(out)
			return len(book.Verb("recent", "window")) >= windows && len(book.Verb("numbers", "acked")) >= 10*windows+5, err
		})
		now := time.Now().UnixMilli()
		poll().Check(t, "no tuple to wait", func() (bool, error) {
			r, err := sitestore.New(state).Report(ctx)
			return r.Time > now && !slices.ContainsFunc(r.Flows, func(f multisite.Flow) bool { return f.Waiting > 0 }), err
		})
		return book
	}
	// goesOn has the spout emit its last ten again. The next task must know of all earlier windows, and put the five that waited before them.
	goesOn := func(windows int) {
		t.Helper()
		testbed.Must(t, os.WriteFile(filepath.Join(out, "offsets", "numbers"), binary.BigEndian.AppendUint64(nil, 95), 0o600), another(t, eu, gustcluster.Worker{}).Kill())
		book, got := settled(windows+1), map[string]string{}
		for _, line := range slices.Concat(book.Verb("recent", "has"), book.Verb("recent", "window")) {
			got[line.Incarnation] += line.Cells[0] + " "
		}
		want := fmt.Sprint(10*windows, " 100,101,102,103,104,95,96,97,98,99 ")
		if !slices.Contains(slices.Collect(maps.Values(got)), want) {
			t.Fatalf("no task has %q: %q", want, got)
		}
	}
	settled(10)
	t.Log(command(t, eu, "slide numbers recent --to asia"))
	goesOn(10)

	awaitText(t, eu, "site ls", "complete replicas of the states of 1 of 1 tasks")
	testbed.Must(t, asia.Crash())
	awaitText(t, all[1], "events", "both miss site asia")
	goesOn(11)
}
