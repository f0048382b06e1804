// SPDX-License-Identifier: Apache-2.0

// This file measures whether the outage of a JAR and of a dataflow grows with their state.

package measure

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/gust-stream/gust/bench/flow"
	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/compat-tests/largeflow"
	"github.com/gust-stream/gust/internal/testbed"
)

const (
	outageJar      = "outage-jar"
	outageOneJVM   = "outage-jar-one"
	outageDataflow = "outage-dataflow"
	outageBytes    = 1.5e9
	outageEntry    = 100
)

func outages() Group {
	row := func(id, what string) report.Row {
		return report.Row{
			ID: id, Title: what + " with 1.5 GB: from the verdict on its lost machine until a commit, beyond the time with 1 MB", Gust: id,
			Unit: report.Seconds, Factor: 1, Target: "at most 1 s",
		}
	}
	rows := []report.Row{row(outageJar, "a JAR's field state"), row(outageOneJVM, "a JAR that stays on one worker"), row(outageDataflow, "a dataflow")}
	return Group{ID: "outages", Name: "outages of a JAR and a dataflow", Rows: rows, Measure: measureOutages}
}

// outageSubmit submits a topology with a number of entries. It writes its output to dir, in the form of package largeflow.
type outageSubmit func(ctx context.Context, c *rig.Cluster, entries int64, dir string) error

func measureOutages(ctx context.Context, r *Run) error {
	if r.skips(rig.Three) {
		return nil
	}
	for _, kind := range []struct {
		row    string
		submit outageSubmit
	}{{outageJar, submitLargeMap()}, {outageOneJVM, submitLargeMap("gust.state.spread.mb=0")}, {outageDataflow, r.submitLargeFlow}} {
		if !r.Wanted[kind.row] {
			continue
		}
		small, err := r.outageWith(ctx, 1e6, kind.submit)
		if err != nil {
			return fmt.Errorf("%s with 1 MB: %w", kind.row, err)
		}
		large, err := r.outageWith(ctx, outageBytes, kind.submit)
		if err != nil {
			return fmt.Errorf("%s: %w", kind.row, err)
		}
		r.Samples.AddTime(kind.row, large-small)
		r.note(kind.row, "%.2f s with 1.5 GB, and %.2f s with 1 MB", large.Seconds(), small.Seconds())
	}
	return nil
}

// submitLargeMap submits the JAR with further settings. By default, Nimbus divides a large lost state among several workers, whose JVMs
// then start on the same cores here.
func submitLargeMap(settings ...string) outageSubmit {
	return func(ctx context.Context, c *rig.Cluster, entries int64, dir string) error {
		common := []string{"compat.out=" + dir, fmt.Sprint("compat.entries=", entries/largeTasks), "gust.worker.java.fast=true"}
		return c.SubmitByJar(ctx, "org.gust.compat.LargeMap", largeName, slices.Concat(common, settings)...)
	}
}

func (r *Run) submitLargeFlow(ctx context.Context, c *rig.Cluster, entries int64, dir string) error {
	program, err := r.Site.NewFlowPrograms().Go(ctx, flowProgram)
	if err != nil {
		return err
	}
	settings, err := json.Marshal(largeflow.Job{Entries: entries, EntryBytes: outageEntry, Dir: dir})
	if err != nil {
		return fmt.Errorf("encode the job: %w", err)
	}
	return c.SubmitProgram(ctx, program, flow.LargeVariable+"="+string(settings))
}

// outageWith fills a state of a size, loses its machine, and returns the time from the verdict until the next commit.
func (r *Run) outageWith(ctx context.Context, bytes int64, submit outageSubmit) (took time.Duration, _ error) {
	shape := rig.Shape{Slots: 2, Hosts: largeHosts(), Conf: []string{"gust.worker.cds.enabled: false"}}
	err := r.with(ctx, rig.Three, shape, func(c *rig.Cluster) (err error) {
		ctx, cancel := context.WithTimeout(ctx, largeLimit)
		defer cancel()
		l := &largeRun{Run: r, Cluster: c, hosts: shape.Hosts}
		if _, err := c.Start(ctx); err != nil {
			return err
		}
		if l.state, err = c.State(ctx); err != nil {
			return err
		}
		defer l.state.Close()
		dir := filepath.Join(c.Out(), largeName)
		if err := os.Mkdir(dir, 0o700); err != nil {
			return err
		}
		if err := submit(ctx, c, bytes/outageEntry, dir); err != nil {
			return err
		}
		if err := awaitResult(ctx, dir, time.Time{}); err != nil {
			return err
		}
		r.Say("%d MB are in the state", bytes/1e6)
		took, err = l.outage(ctx, dir)
		return err
	})
	return took, err
}

func (l *largeRun) outage(ctx context.Context, dir string) (time.Duration, error) {
	if err := l.awaitReplicas(ctx); err != nil {
		return 0, err
	}
	primary, err := l.primary()
	if err := errors.Join(err, pause(ctx, calm), l.UncacheReplicas()); err != nil {
		return 0, err
	}
	loads, err := l.LoggedByAll(loadEnded)
	if err := errors.Join(err, l.LoseMachine(primary)); err != nil {
		return 0, err
	}
	if err := awaitResult(ctx, dir, time.Now()); err != nil {
		return 0, err
	}
	committed := time.Now()
	verdict, err := l.verdict(ctx)
	if err != nil {
		return 0, err
	}
	l.Say("the first commit came %.2f s after the verdict", committed.Sub(verdict).Seconds())
	if _, err := l.awaitLoads(ctx, loads+largeTasks); err != nil {
		return 0, err
	}
	return committed.Sub(verdict), awaitResult(ctx, dir, time.Now())
}

// awaitResult waits for a committed result that was computed after a time. A wrong result is an error.
func awaitResult(ctx context.Context, dir string, after time.Time) error {
	return testbed.Await(ctx, "a committed result", 20*time.Millisecond, func() (bool, error) {
		results, err := largeflow.Take(dir)
		if slices.ContainsFunc(results, func(r largeflow.Result) bool { return !r.Right }) {
			return false, errors.New("an entry had a wrong value, or a tuple has failed")
		}
		return slices.ContainsFunc(results, func(r largeflow.Result) bool { return r.At.After(after) }), err
	})
}

// verdict returns when Nimbus has declared the machine lost.
func (l *largeRun) verdict(ctx context.Context) (time.Time, error) {
	events, err := l.state.Events(ctx)
	at := slices.IndexFunc(events, func(e cluster.Event) bool { return e.Kind == "supervisor lost" })
	if err != nil || at < 0 {
		return time.Time{}, errors.Join(err, errors.New("no event says that the supervisor is lost"))
	}
	return time.UnixMilli(events[at].Time), nil
}
