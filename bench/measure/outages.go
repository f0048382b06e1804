// SPDX-License-Identifier: Apache-2.0

// This file measures the outage of a JAR and of a dataflow after the loss of their machine, with a small and with a large state.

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
	outageLargeBytes = 1.5e9
	outageSmallBytes = 1e6
	outageEntry      = 100
	// oneWorkerTarget is the longest outage that a JAR on one worker should have, whatever the size of its state.
	oneWorkerTarget = 12 * time.Second
)

// outageSubmit submits a topology with a number of entries. It writes its output to dir, in the form of package largeflow.
type outageSubmit func(ctx context.Context, c *rig.Cluster, entries int64, dir string) error

// outageCase is a job with one size of state. A nil submit stands for the dataflow, and a target of 0 for none.
type outageCase struct {
	id, title string
	bytes     int64
	submit    outageSubmit
	target    time.Duration
}

func outageCases() []outageCase {
	jar := submitLargeMap()
	oneWorker := submitLargeMap("gust.state.spread.mb=0")
	return []outageCase{
		{"outage-jar", "a JAR with 1.5 GB of field state", outageLargeBytes, jar, 0},
		{"outage-jar-small", "a JAR with 1 MB of field state", outageSmallBytes, jar, 0},
		{"outage-jar-one", "a JAR with 1.5 GB that stays on one worker", outageLargeBytes, oneWorker, oneWorkerTarget},
		{"outage-jar-one-small", "a JAR with 1 MB that stays on one worker", outageSmallBytes, oneWorker, oneWorkerTarget},
		{"outage-dataflow", "a dataflow with 1.5 GB", outageLargeBytes, nil, 0},
		{"outage-dataflow-small", "a dataflow with 1 MB", outageSmallBytes, nil, 0},
	}
}

func outages() Group {
	var rows []report.Row
	for _, o := range outageCases() {
		row := report.Row{
			ID: o.id, Title: o.title + ": from the loss of its machine until all tasks ack again", Gust: o.id, Unit: report.Seconds, Target: "printed",
		}
		if o.target > 0 {
			row.Factor = o.target.Seconds()
			row.Target = fmt.Sprintf("at most %.0f s", row.Factor)
		}
		rows = append(rows, row)
	}
	return Group{ID: "outages", Name: "outages of a JAR and a dataflow", Rows: rows, Measure: measureOutages}
}

// measureOutages lets the cases take turns. Each sample has a new cluster, because a recovery can change the number of workers.
func measureOutages(ctx context.Context, r *Run) error {
	if r.skips(rig.Three) {
		return nil
	}
	for range r.WorkerReps {
		for _, o := range outageCases() {
			if !r.Wanted[o.id] {
				continue
			}
			if o.submit == nil {
				o.submit = r.submitLargeFlow
			}
			if err := r.sampleOutage(ctx, o); err != nil {
				return fmt.Errorf("%s: %w", o.id, err)
			}
		}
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

// sampleOutage fills a state on a cluster with default settings, and takes one sample of the outage after the loss of its machine.
func (r *Run) sampleOutage(ctx context.Context, o outageCase) error {
	shape := rig.Shape{Slots: 2, Hosts: largeHosts(), FastPath: true}
	return r.with(ctx, rig.Three, shape, func(c *rig.Cluster) (err error) {
		ctx, cancel := context.WithTimeout(ctx, largeLimit)
		defer cancel()
		l := &largeRun{Run: r, Cluster: c, hosts: shape.Hosts}
		if _, err := c.Start(ctx); err != nil {
			return err
		}
		if err := awaitArchive(ctx, c); err != nil {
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
		if err := o.submit(ctx, c, o.bytes/outageEntry, dir); err != nil {
			return err
		}
		if err := awaitResult(ctx, dir, time.Time{}); err != nil {
			return err
		}
		r.Say("%s: %d MB are in the state", o.id, o.bytes/1e6)
		return l.outage(ctx, o.id, dir)
	})
}

// awaitArchive waits for the class-data archive. A supervisor builds it once, when it starts, and so long before a real fault.
func awaitArchive(ctx context.Context, c *rig.Cluster) error {
	ctx, cancel := context.WithTimeout(ctx, stepLimit)
	defer cancel()
	return c.AwaitArchive(ctx)
}

// outage takes a sample of the time from the loss of the worker's machine until the next result. A result shows that all tasks work again,
// because each tuple of the JAR goes to all tasks, and because the dataflow's output is committed by a checkpoint of all tasks.
func (l *largeRun) outage(ctx context.Context, row, dir string) error {
	if err := l.awaitReplicas(ctx); err != nil {
		return err
	}
	primary, err := l.primary()
	if err := errors.Join(err, pause(ctx, calm), l.UncacheReplicas()); err != nil {
		return err
	}
	loads, err := l.LoggedByAll(loadEnded)
	if err != nil {
		return err
	}
	lost := time.Now()
	if err := l.LoseMachine(primary); err != nil {
		return err
	}
	// The old worker can still produce a result between lost and its death, and that result must not count.
	if err := awaitResult(ctx, dir, time.Now()); err != nil {
		return err
	}
	took := time.Since(lost)
	if err := l.sayOutage(ctx, row, lost, took); err != nil {
		return err
	}
	// The sample counts only if the whole state arrives and the results stay right.
	if _, err := l.awaitLoads(ctx, loads+largeTasks); err != nil {
		return err
	}
	if err := awaitResult(ctx, dir, time.Now()); err != nil {
		return err
	}
	l.Samples.AddTime(row, took)
	return nil
}

// sayOutage prints an outage with the time of Nimbus's verdict and the new workers, which explain most of it.
func (l *largeRun) sayOutage(ctx context.Context, row string, lost time.Time, took time.Duration) error {
	verdict, err := l.verdict(ctx)
	if err != nil {
		return err
	}
	workers, err := l.Workers()
	if err != nil {
		return err
	}
	archived := 0
	for _, pid := range workers {
		if usesArchive(pid) {
			archived++
		}
	}
	l.Say("%s: all tasks ack again after %.2f s; the verdict came after %.2f s, and %d of %d new workers use the class-data archive",
		row, took.Seconds(), verdict.Sub(lost).Seconds(), archived, len(workers))
	return nil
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
