// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file has Python bolts on Go workers, whose copies and whose receiver are in a second site.

package federation

import (
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/topology/scaleout"
)

const copied = `name: rows
config:
  test.out: %s
  topology.max.spout.pending: 200
  topology.message.timeout.secs: 60
  gust.topology.sites: {sink: us, min.copies: [eu, us], max.copies: us, ordered.copies: [eu, us]}
  gust.topology.copies:
    sum: {merge: sum, key: [key], value: value, most: 2}
    min: {merge: min, key: [key], value: value, most: 2}
    max: {merge: max, key: [key], value: value, most: 1}
    concat: {merge: concat, most: 1, auto: true}
    ordered: {merge: ordered, most: 2}
spouts:
  - {id: rows, command: python3 rows.py, fields: [key, n, value]}
bolts:
  - {id: sink, command: python3 sink.py, inputs: [{from: sum}, {from: min}, {from: max}, {from: concat}, {from: ordered}]}
`

// rows is the folder through which the test speaks with the topology.
type rows struct {
	*testing.T
	dir   string
	limit int64
	// again says that old totals may come behind newer ones.
	again bool
}

func (r *rows) acked() int64 {
	info, err := os.Stat(filepath.Join(r.dir, "acked"))
	testbed.Must(r.T, err)
	return info.Size()
}

// flow keeps the spout emitting until something holds, and then waits until all rows are acked.
func (r *rows) flow(what string, holds func() bool) {
	r.Helper()
	poll().Check(r.T, what, func() (bool, error) {
		r.limit = max(r.limit, r.acked()+300)
		return holds(), os.Truncate(filepath.Join(r.dir, "limit"), r.limit)
	})
	poll().Check(r.T, "all rows to be acked", func() (bool, error) { return r.acked() == r.limit, nil })
}

// results are the last total of each key, and all numbers of the bolts that have no totals.
type results struct {
	Totals  map[string]int64
	Numbers map[string][]int64
}

// alone is what the bolts emit without copies.
func (r *rows) alone() results {
	want := results{map[string]int64{}, map[string][]int64{}}
	for n := range r.limit {
		key, value := "hot", n*7919%100003
		if n%5 == 0 {
			key = fmt.Sprint("cold", n%35)
		}
		if least, ok := want.Totals["min/default "+key]; !ok || value < least {
			want.Totals["min/default "+key] = value
		}
		want.Totals["max/default "+key] = max(want.Totals["max/default "+key], value)
		want.Totals["sum/default "+key] += value
		for i := range n % 3 {
			want.Numbers["concat/default"] = append(want.Numbers["concat/default"], 3*n+i)
		}
	}
	want.Numbers["ordered/default"] = want.Numbers["concat/default"]
	return want
}

func (r *rows) seen() results {
	got := results{map[string]int64{}, map[string][]int64{}}
	text, err := os.ReadFile(filepath.Join(r.dir, "seen"))
	testbed.Must(r.T, err)
	for line := range strings.Lines(string(text)) {
		var from, key string
		var n int64
		switch _, err := fmt.Sscanf(line, "%s %s %d\n", &from, &key, &n); {
		case err != nil: // it is being written
		case from == "concat/default" || from == "ordered/default":
			got.Numbers[from] = append(got.Numbers[from], n)
		default:
			if old, ok := got.Totals[from+" "+key]; !ok || !r.again || (n < old) == (from == "min/default") {
				got.Totals[from+" "+key] = n
			}
		}
	}
	slices.Sort(got.Numbers["concat/default"])
	return got
}

// await waits until the sink has what it would without copies, but for what allow takes out of it: an ack says only that a tuple is at the border.
func (r *rows) await(allow func(got, want results)) {
	r.Helper()
	want, diff := r.alone(), ""
	defer func() { r.Log(r.limit, "rows", diff) }()
	poll().Check(r.T, "the results of bolts without copies", func() (bool, error) {
		got := r.seen()
		allow(got, want)
		diff = cmp.Diff(want, got)
		return diff == "", nil
	})
}

func (r *rows) ran(bolt string) int {
	files, err := filepath.Glob(filepath.Join(r.dir, "ran."+bolt+".*"))
	testbed.Must(r.T, err)
	return len(files)
}

func submitRows(t *testing.T, s *gustcluster.Site) *rows {
	t.Helper()
	testbed.NeedPart(t, "build/multilang", "make multilang-children")
	r, text := &rows{T: t, dir: t.TempDir()}, copied
	for _, id := range []string{"sum", "min", "max", "concat", "ordered"} {
		text += "  - {id: " + id + ", command: python3 bolt.py, inputs: [{from: rows, fields: [key]}], fields: [key, value]}\n"
	}
	library, err := os.ReadFile("../../../build/multilang/storm.py")
	testbed.Must(t, err, os.CopyFS(filepath.Join(r.dir, "resources"), os.DirFS("testdata/copies")))
	for name, content := range map[string]string{"resources/storm.py": string(library), "rows.yaml": fmt.Sprintf(text, r.dir), "limit": "", "acked": "", "seen": ""} {
		testbed.Must(t, os.WriteFile(filepath.Join(r.dir, name), []byte(content), 0o600))
	}
	command(t, s, "submit "+filepath.Join(r.dir, "rows.yaml"))
	return r
}

// another waits for a site's one worker, if that is not the old one.
func another(t *testing.T, s *gustcluster.Site, old gustcluster.Worker) (w gustcluster.Worker) {
	t.Helper()
	poll().Check(t, "a new worker in "+filepath.Base(s.Dir), func() (bool, error) {
		workers, err := s.Workers()
		if len(workers) == 1 {
			w = workers[0]
		}
		return len(workers) == 1 && w.PID != old.PID, err
	})
	return w
}

func TestHelpersInASecondSite(t *testing.T) {
	all := start(t, "", "eu", "us")
	eu, us := all[0], all[1]
	r := submitRows(t, eu)
	near, far := another(t, eu, gustcluster.Worker{}), another(t, us, gustcluster.Worker{})
	poll().Check(t, "a slide, which needs the gateway's report", func() (bool, error) {
		_, err := try(t, eu, "slide rows sum.copies --tasks 1 --to us --dry-run")
		return err == nil, nil
	})
	command(t, eu, "slide rows sum.copies --tasks 1 --to us")
	another(t, eu, near)
	far = another(t, us, far)

	t.Log("the hot key is measured, and a dry run changes nothing")
	var changes []scaleout.Change
	r.flow("a hot key", func() bool {
		out, err := try(t, eu, "copy rows sum --by keys --dry-run --json")
		return err == nil && json.Unmarshal([]byte(out), &changes) == nil
	})
	if keys := changes[0].Route.Keys; keys[0].Text != "hot" || r.ran("sum") != 1 || strings.Contains(command(t, eu, "events"), "sum, task") {
		t.Fatalf("%d tasks of sum ran; %+v", r.ran("sum"), changes)
	}
	for line, want := range map[string]string{"sink": "has no helper instances", "sum --copies 3": "room for 1 to 2", "nothing": "no bolt nothing"} {
		if out, err := try(t, eu, "copy rows "+line); err == nil || !strings.Contains(out, want) {
			t.Errorf("gust copy rows %s: %v: %s", line, err, out)
		}
	}

	t.Log("copies come by command and by the policy, under load")
	testbed.Must(t, os.WriteFile(filepath.Join(r.dir, "slow"), nil, 0o600))
	left := []string{"sum --by keys", "min --by keys", "max --by range", "ordered --by keys"}
	r.flow("all copies to run", func() bool {
		left = slices.DeleteFunc(left, func(line string) bool {
			_, err := try(t, eu, "copy rows "+line)
			return err == nil
		})
		if r.ran("concat") == 2 {
			testbed.Must(t, os.RemoveAll(filepath.Join(r.dir, "slow")))
		}
		return r.ran("sum")+r.ran("min")+r.ran("max")+r.ran("concat")+r.ran("ordered") == 13
	})
	r.await(func(_, _ results) {})
	events := command(t, eu, "events")
	t.Log(events)
	if !strings.Contains(events, "it does not keep up") || !strings.Contains(events, "shares its hot keys (") {
		t.Error("the events do not tell of it")
	}
	if strings.Contains(events, `"hot"`) {
		t.Error("the events show the value of a key")
	}

	t.Log("the far worker dies under load: nothing that was acked is missing, also of what its copies had summed up")
	r.again = true
	from, killed := r.limit, false
	r.flow("rows before and after its death", func() bool {
		if !killed && r.acked() > from {
			killed = true
			testbed.Must(t, far.Kill())
		}
		return r.acked() > from+600
	})
	command(t, eu, "copy rows sum --off")
	from = r.limit
	r.flow("rows without copies", func() bool { return r.acked() > from+300 })
	r.await(func(got, want results) {
		for from, numbers := range got.Numbers {
			got.Numbers[from] = slices.Compact(slices.Sorted(slices.Values(numbers)))
		}
		for key, total := range got.Totals {
			if strings.HasPrefix(key, "sum/") {
				got.Totals[key] = min(total, want.Totals[key])
			}
		}
	})
}
