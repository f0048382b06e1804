// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file has the keyed states of a bolt in Python and of a persistent window slide and fail over.

package federation

import (
	"encoding/binary"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/ledger"
	"github.com/gust-stream/gust/compat-tests/site"
	"github.com/gust-stream/gust/federation/span"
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

func TestStateOfAPythonBoltSlidesAndFailsOver(t *testing.T) {
	all := start(t, "", "eu", "us", "asia")
	eu, asia, r := all[0], all[2], &rows{T: t, dir: t.TempDir()}
	configure(t, asia, "gust.site.standby: us")
	resources := filepath.Join(r.dir, "resources")
	must(t, os.CopyFS(filepath.Join(resources, "gust_state"), os.DirFS("../../stateapi/python/gust_state")))
	for _, path := range []string{"../../build/multilang/storm.py", "../goworker/testdata/keep.py", "testdata/copies/rows.py"} {
		text, err := os.ReadFile(path)
		must(t, err, os.WriteFile(filepath.Join(resources, filepath.Base(path)), text, 0o600))
	}
	for name, content := range map[string]string{"rows.yaml": fmt.Sprintf(keptInPython, r.dir), "limit": "", "acked": ""} {
		must(t, os.WriteFile(filepath.Join(r.dir, name), []byte(content), 0o600))
	}
	command(t, eu, "submit "+filepath.Join(r.dir, "rows.yaml"))
	allow := func(more int64) int {
		acked := r.acked()
		r.limit = max(r.limit, acked+more)
		must(t, os.Truncate(filepath.Join(r.dir, "limit"), r.limit))
		return int(acked)
	}
	counts := counter(t, filepath.Join(r.dir, "shell"), func() int { return allow(30) })
	counts()

	allow(2000) // the bolt takes 256 for each commit, so it is busy during the slide
	t.Log(command(t, eu, "slide rows keep --to asia"))
	counts()

	awaitText(t, eu, "site ls", "whole copies of the states of 1 of 1 tasks")
	allow(2000)
	must(t, asia.Crash())
	counts()
}

// The spout has 105 numbers for windows of 10, so five wait in the state of the window whenever the bolt changes sites.
func TestStateOfAWindowSlidesAndFailsOver(t *testing.T) {
	all := start(t, gustProvider+"gust.topology.sites: {recent: us}\ngust.state.standby: wait", "eu", "us", "asia")
	eu, asia, ctx, out := all[0], all[2], t.Context(), t.TempDir()
	configure(t, asia, "gust.site.standby: us")
	must(t, eu.JavaSubmit(ctx, "org.gust.compat.KeyedState", "numbers", out, "compat.numbers=105"))
	state, err := eu.State(ctx)
	must(t, err)
	defer state.Close()
	// settled waits for so many windows, and until all that the spout has emitted is committed.
	settled := func(windows int) (book ledger.Book) {
		t.Helper()
		until(t, fmt.Sprint(windows, " windows"), func() (_ bool, err error) {
			book, err = ledger.Read(out)
			return len(book.Verb("recent", "window")) >= windows && len(book.Verb("numbers", "acked")) >= 10*windows+5, err
		})
		now := time.Now().UnixMilli()
		until(t, "no tuple to wait", func() (bool, error) {
			r, err := state.SiteReport(ctx)
			return r.Time > now && !slices.ContainsFunc(r.Flows, func(f span.Flow) bool { return f.Waiting > 0 }), err
		})
		return book
	}
	// goesOn has the spout emit its last ten again. The next task must know of all earlier windows, and put the five that waited before them.
	goesOn := func(windows int) {
		t.Helper()
		must(t, os.WriteFile(filepath.Join(out, "offsets", "numbers"), binary.BigEndian.AppendUint64(nil, 95), 0o600), another(t, eu, site.Worker{}).Kill())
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

	awaitText(t, eu, "site ls", "whole copies of the states of 1 of 1 tasks")
	must(t, asia.Crash())
	awaitText(t, all[1], "events", "both miss site asia")
	goesOn(11)
}
