// SPDX-License-Identifier: Apache-2.0

//go:build live

package flink

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/dataflowtest"
	"github.com/gust-stream/gust/internal/testbed"
)

const zone = "America/New_York"

type record struct{ Key, Time, Number, Frontier int64 }

func number(r *record) any {
	if r == nil {
		return "null"
	}
	return r.Number
}

func line(parts ...any) string { return strings.TrimSpace(fmt.Sprintln(parts...)) }

// generate returns records with distinct times, whose frontier advances by step. A record may be behind that by up to behind steps.
func generate(random *rand.Rand, count, step, behind int64) (records []record) {
	start, used := time.Date(2024, 1, 1, 0, 0, 0, 0, time.UTC).UnixMilli(), map[int64]bool{}
	for n := range count {
		frontier := start + n*step
		if t := frontier + (random.Int64N(10+behind)-behind)*step + random.Int64N(3); !used[t] {
			used[t], records = true, append(records, record{random.Int64N(12), t, n, frontier})
		}
	}
	return records
}

func flinkResults(t *testing.T, inputs map[string][]record) []string {
	t.Helper()
	testbed.NeedJava(t)
	testbed.JVMs(t, 1)
	dir := t.TempDir()
	for name, records := range inputs {
		var text []byte
		for _, r := range records {
			text = fmt.Appendln(text, r.Key, r.Time, r.Number, r.Frontier)
		}
		if err := os.WriteFile(filepath.Join(dir, name), text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	path := dir + ":" + testbed.NeedPart(t, "build/flink/table", "make flink-table") + "/*"
	var out []byte
	for _, argv := range [][]string{
		{"javac", "-proc:none", "-cp", path, "-d", dir, "testdata/Reference.java"},
		{"java", "-XX:TieredStopAtLevel=1", "-Djava.io.tmpdir=" + dir, "-Dorg.slf4j.simpleLogger.defaultLogLevel=error", "-cp", path, "Reference", dir, zone},
	} {
		var stderr bytes.Buffer
		cmd := exec.CommandContext(t.Context(), argv[0], argv[1:]...)
		cmd.Stderr = &stderr
		var err error
		if out, err = cmd.Output(); err != nil {
			t.Fatalf("%s: %v\n%.6000s", argv[0], err, &stderr)
		}
	}
	return strings.Split(strings.TrimSpace(string(out)), "\n")
}

func gustResults(t *testing.T, inputs map[string][]record) []string {
	t.Helper()
	loc, err := time.LoadLocation(zone)
	if err != nil {
		t.Fatal(err)
	}
	df := dataflow.New("reference")
	df.KeyGroups = 2
	sources, in := map[string]*dataflowtest.Input[record]{}, map[string]dataflow.KeyedStream[int64, record]{}
	for name := range inputs {
		sources[name] = dataflowtest.NewInput[record]()
		in[name] = dataflow.KeyBy(dataflow.From(df, name, sources[name]), func(r record) int64 { return r.Key })
	}
	a, b, w, sum := in["a"], in["b"], dataflow.Tumbling(10*time.Second), dataflow.Sum(func(r record) int64 { return r.Number })
	updates := dataflow.AggregateUpdates(in["late"], "lateness", dataflow.Sliding(10*time.Second, 4*time.Second), sum, dataflow.Firing{Lateness: 5 * time.Second})
	out := dataflowtest.Collect(dataflow.Union(
		dataflow.LeftIntervalJoin(a, b, "j1", -2*time.Second, 3*time.Second, func(l record, r *record) string { return line("left-interval", l.Number, number(r)) }),
		dataflow.FullIntervalJoin(a, b, "j2", -2*time.Second, 3*time.Second, func(l, r *record) string { return line("full-interval", number(l), number(r)) }),
		dataflow.LeftJoin(a, b, "j3", w, func(_ dataflow.Window, l record, r *record) string { return line("left-window", l.Number, number(r)) }),
		dataflow.FullJoin(a, b, "j4", w, func(_ dataflow.Window, l, r *record) string { return line("full-window", number(l), number(r)) }),
		dataflow.JoinTable(a, b, "j5", func(r record) bool { return r.Number%5 == 0 }, func(l record, r *record) string { return line("table", l.Number, number(r)) }),
		dataflow.Map(dataflow.Aggregate(in["year"], "days", dataflow.Days(loc), sum), func(r dataflow.Result[int64, int64]) string {
			return line("days", r.Key, r.Start.In(loc).Format(time.DateOnly), r.Value)
		}),
		dataflow.Map(updates, func(u dataflow.Update[int64, int64]) string {
			return line("lateness", u.Key, u.Start.UnixMilli(), u.Value)
		}),
	), "out")
	job := dataflowtest.Start(t, df)
	for name, records := range inputs {
		for i, r := range records {
			sources[name].SendAt(time.UnixMilli(r.Time), r)
			if sources[name].Mark(time.UnixMilli(r.Frontier)); name == "late" || i%100 == 0 {
				job.Drain()
			}
			if i%500 == 0 {
				job.Restart()
			}
		}
		sources[name].End()
	}
	job.Drain()
	return out.Take()
}

func TestOperatorsAgreeWithFlink(t *testing.T) {
	random := rand.New(rand.NewPCG(7, 7))
	inputs := map[string][]record{
		"a": generate(random, 2000, 500, 0), "b": generate(random, 2000, 500, 0),
		"late": generate(random, 1500, 500, 40), "year": generate(random, 20000, 30*60*1000, 0),
	}
	byOperator := func(lines []string) map[string][]string {
		groups := map[string][]string{}
		for _, text := range slices.Sorted(slices.Values(lines)) {
			name, rest, _ := strings.Cut(text, " ")
			groups[name] = append(groups[name], rest)
		}
		return groups
	}
	want, got := byOperator(flinkResults(t, inputs)), byOperator(gustResults(t, inputs))
	for _, name := range []string{"left-interval", "full-interval", "left-window", "full-window", "table", "days", "lateness"} {
		if len(want[name]) < 1000 || !slices.Equal(want[name], got[name]) {
			t.Errorf("%s: Flink has %d results, and gust %d (-Flink +gust):\n%.1500s", name, len(want[name]), len(got[name]), cmp.Diff(want[name], got[name]))
		}
	}
}
