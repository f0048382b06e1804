// SPDX-License-Identifier: Apache-2.0

// This file reads the command line and runs the groups of rows.

package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"github.com/gust-stream/gust/bench/measure"
	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
)

func main() { os.Exit(execute(os.Args[1:])) }

// readmeID selects the rows behind the README's table and its other figures, except for the public applications.
const readmeID = "readme"

func readmeRows() []string {
	return []string{
		"fast-count", "fast-count-kept", "memory", "start", "jar", "lost-crash", "update-jar-storm", "python-json", "fields-replica-20", "fields-random",
	}
}

type options struct {
	rows string
	reps int
	long int
	work int
	warm time.Duration
	prof time.Duration
	pend int
	flow float64
	size int64
	sick int64
	json string
	dir  string
	lock string
	side string
	keep bool
	list bool
}

func execute(args []string) int {
	var o options
	flags := flag.NewFlagSet("bench", flag.ContinueOnError)
	flags.StringVar(&o.rows, "rows", "", "comma-separated rows or groups of them (--list names both), or readme for the README's figures; default all")
	flags.IntVar(&o.reps, "reps", 5, "samples of each row on each side, unless another option or the row's method fixes their number")
	flags.IntVar(&o.long, "long-reps", 1, "samples of failover, leader-killed, recovery-1*, recovery-8 and lost-held, "+
		"and of Storm's side of failover-young, lost-* and update-jar-storm")
	flags.IntVar(&o.work, "worker-reps", 3, "samples of the groups go-worker, state-bolts, moves, dataflow, outages and postgres, "+
		"of fields-replica-20, fields-memory-*, fields-scan-* and fields-10m, and of gust's side of lost-* and update-*")
	flags.DurationVar(&o.warm, "warm-up", 20*time.Second, "warm-up of Flink, go-worker and state-bolts; "+
		"the rates of fast and fields get this or 30s, whichever is longer, and up to 90s more until they are steady")
	flags.Float64Var(&o.flow, "flow-scale", 1, "multiplies the fewest events of a dataflow's sample")
	flags.Int64Var(&o.size, "large-mb", 6000, "megabytes of keys and values in the rows about a large state")
	flags.Int64Var(&o.sick, "sick-mib", 512, "mebibytes of keys and values in the rows about a sick machine")
	flags.IntVar(&o.pend, "pending", 0, "another topology.max.spout.pending where the rows set one, below 0 none; for tries")
	flags.DurationVar(&o.prof, "profile", 0, "write profiles of this length, *.pprof for the group go-worker and *.jfr for the rates of fast and fields "+
		"whose sides take turns; use it with --dir or --keep")
	flags.StringVar(&o.json, "json", "", "also write every sample to this file, as JSON")
	flags.StringVar(&o.dir, "dir", "", "work in this directory, and keep it (default a temporary one)")
	flags.StringVar(&o.lock, "lock", "", "hold flock(2) on this file while something is measured, for machines that others use too")
	flags.StringVar(&o.side, "side", "", "measure only this side, stock or gust; for a look at what is slow, since nothing is compared then")
	flags.BoolVar(&o.keep, "keep", false, "keep the directory")
	flags.BoolVar(&o.list, "list", false, "list the rows and end")
	if err := flags.Parse(args); err != nil {
		if errors.Is(err, flag.ErrHelp) {
			return 0
		}
		return 2
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, o, os.Stdout, os.Stderr); err != nil {
		fmt.Fprintln(os.Stderr, "bench:", err)
		return 1
	}
	return 0
}

func printRows(out io.Writer, groups []measure.Group) {
	for _, g := range groups {
		fmt.Fprintf(out, "%s: %s\n", g.ID, g.Name)
		for _, row := range g.Rows {
			fmt.Fprintf(out, "  %-20s %s (%s)\n", row.ID, row.Title, row.Target)
		}
	}
	fmt.Fprintf(out, "%s: %s\n", readmeID, strings.Join(readmeRows(), ", "))
}

func run(ctx context.Context, o options, out, progress io.Writer) error {
	groups := measure.Groups()
	if o.list {
		printRows(out, groups)
		return nil
	}
	if o.side != "" && o.side != "stock" && o.side != "gust" {
		return fmt.Errorf("--side takes stock or gust, not %q", o.side)
	}
	if o.flow <= 0 {
		return fmt.Errorf("--flow-scale must be positive, not %g", o.flow)
	}
	if o.size <= 0 {
		return fmt.Errorf("--large-mb must be positive, not %d", o.size)
	}
	if o.sick <= 0 {
		return fmt.Errorf("--sick-mib must be positive, not %d", o.sick)
	}
	wanted, err := choose(groups, o.rows)
	if err != nil {
		return err
	}
	if o.dir == "" {
		if o.dir, err = os.MkdirTemp("", "gust-bench-"); err != nil {
			return fmt.Errorf("make a directory: %w", err)
		}
		if !o.keep {
			defer func() { _ = os.RemoveAll(o.dir) }() // a rest in the temporary directory harms nobody
		}
	}
	lock, err := measure.OpenLock(o.lock)
	if err != nil {
		return err
	}
	// Some containers set this for everything. It makes four writes of each message of a Python child, on both sides.
	if err := os.Unsetenv("PYTHONUNBUFFERED"); err != nil {
		return err
	}
	began := time.Now()
	m := &measure.Run{
		Wanted: wanted, Reps: o.reps, LongReps: o.long, WorkerReps: o.work, WarmUp: o.warm, Profile: o.prof, Pending: o.pend,
		FlowScale: o.flow, LargeBytes: o.size * 1e6, SickBytes: o.sick << 20, Side: o.side, Lock: lock, Samples: report.Samples{},
		Say: func(format string, args ...any) {
			fmt.Fprintf(progress, "%7.1fs  %s\n", time.Since(began).Seconds(), fmt.Sprintf(format, args...))
		},
	}
	if err := lock.Hold(ctx, func() (err error) {
		m.Site, err = rig.NewSite(ctx, o.dir)
		return err
	}); err != nil {
		return err
	}
	machine := report.Describe(ctx, m.Site)
	var faults []error
	for _, g := range groups {
		if !m.Wants(g) {
			continue
		}
		m.Say("%s", g.Name)
		if err := g.Measure(ctx, m); err != nil {
			// The other groups are still worth their time.
			m.Say("%s: %v", g.Name, err)
			faults = append(faults, fmt.Errorf("%s: %w", g.Name, err))
		}
		if ctx.Err() != nil {
			break
		}
	}
	r := report.New(machine, m.Rows(groups), m.Samples, m.Notes, time.Since(began))
	if err := r.Markdown(out); err != nil {
		return err
	}
	if o.json != "" {
		faults = append(faults, r.WriteJSON(o.json))
	}
	return errors.Join(faults...)
}

// choose gives the ids of the rows that are asked for, by their own ids, by their group's or by readmeID. Where a row and a group
// share an id, it selects the row.
func choose(groups []measure.Group, list string) (map[string]bool, error) {
	wanted := map[string]bool{}
	members := map[string][]string{readmeID: readmeRows()}
	var known []string
	for _, g := range groups {
		for _, row := range g.Rows {
			members[g.ID] = append(members[g.ID], row.ID)
		}
	}
	for _, g := range groups {
		for _, row := range g.Rows {
			known = append(known, row.ID)
			wanted[row.ID] = list == ""
			members[row.ID] = []string{row.ID}
		}
	}
	if list == "" {
		return wanted, nil
	}
	for id := range strings.SplitSeq(list, ",") {
		if members[id] == nil {
			return nil, fmt.Errorf("no row %q; there are %s", id, strings.Join(known, ", "))
		}
		for _, row := range members[id] {
			wanted[row] = true
		}
	}
	return wanted, nil
}
