// SPDX-License-Identifier: Apache-2.0

// This file measures what a word count with kept fields on Storm's Kafka spout counts twice, and what preventing that costs.

package measure

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kafkatest"
	"github.com/gust-stream/gust/internal/testbed/kafkawords"
)

const (
	positionPlanned = "kafka-planned"
	positionCrash   = "kafka-crash"
	positionLost    = "kafka-lost"
	positionPause   = "kafka-drain"
	positionRate    = "kafka-rate"
	// positionRateBefore is the series of the last release.
	positionRateBefore = "kafka-rate released"

	positionLimit = 15 * time.Minute
	// backlogRecords is the backlog. Its first third warms the worker up.
	backlogRecords = 3_000_000
)

func kafkaPosition() Group {
	rows := []report.Row{
		{
			ID: positionPlanned, Title: "words counted twice after an update, a rollback, a rebalance, a drain, and a kill with a wait",
			Gust: positionPlanned, Unit: report.Tuples, Factor: 0.5, Target: "none",
		},
		{ID: positionCrash, Title: "input counted twice after kill -9 of one of three workers", Gust: positionCrash, Unit: report.Seconds, Factor: 1, Target: "at most 1 s"},
		{ID: positionLost, Title: "words lost in all of these", Gust: positionLost, Unit: report.Tuples, Factor: 0.5, Target: "none"},
		{ID: positionPause, Title: "drain of a worker: longest time without a commit", Gust: positionPause, Unit: report.Seconds, Factor: 5, Target: "at most 5 s"},
		{
			ID: positionRate, Title: "records from a backlog, against the last release", Stock: positionRateBefore, Gust: positionRate, Beside: "last release",
			Unit: report.PerSecond, Factor: 0.95, Target: "at least 0.95",
		},
	}
	return Group{ID: "kafka-position", Name: "kept fields and Storm's Kafka spout", Rows: rows, Measure: func(ctx context.Context, r *Run) error {
		if r.skips(rig.Three) {
			return nil
		}
		return r.measurePosition(ctx)
	}}
}

func (r *Run) measurePosition(ctx context.Context) (err error) {
	dir := filepath.Join(r.Site.Dir, "kafka-position")
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	jar, err := kafkawords.BuildJar(ctx, dir)
	if err != nil {
		return err
	}
	broker, err := kafkatest.Start(ctx, kafkatest.Options{Dir: filepath.Join(dir, "broker")})
	if err != nil {
		return err
	}
	defer broker.Close()
	if r.wantsAny(positionPlanned, positionCrash, positionLost, positionPause) {
		if err := r.operateWords(ctx, &kafkawords.Job{Name: "words", Jar: jar, Out: filepath.Join(dir, "words"), Broker: broker}); err != nil {
			return err
		}
	}
	if !r.Wanted[positionRate] {
		return nil
	}
	return r.compareBacklogRates(ctx, &kafkawords.Job{Name: "backlog", Jar: jar, Out: filepath.Join(dir, "out"), Broker: broker})
}

// withWords starts a cluster with the fast path, as users have it.
func (r *Run) withWords(ctx context.Context, job *kafkawords.Job, shape rig.Shape, do func(context.Context, *rig.Cluster) error) error {
	shape.Slots = 2
	shape.FastPath = true
	return r.with(ctx, rig.Three, shape, func(c *rig.Cluster) error {
		ctx, cancel := context.WithTimeout(ctx, positionLimit)
		defer cancel()
		job.Gust = c.Output
		if _, err := c.Start(ctx); err != nil {
			return err
		}
		return do(ctx, c)
	})
}

// wordsStep is an operation, and the phase whose words show its errors.
type wordsStep struct {
	phase string
	run   func() error
}

// operateWords uses one cluster. Wrong words are added up over all operations, because a median would hide a single loss.
func (r *Run) operateWords(ctx context.Context, job *kafkawords.Job) error {
	if err := job.Create(ctx); err != nil {
		return err
	}
	shape := rig.Shape{Hosts: []string{"127.0.0.2", "127.0.0.3", "127.0.0.4"}, Conf: []string{"gust.update.healthy.secs: 1"}}
	return r.withWords(ctx, job, shape, func(ctx context.Context, c *rig.Cluster) error {
		crashes := r.crashSteps(ctx, c, job)
		stop := job.Feed(ctx)
		if err := errors.Join(runWordsSteps(ctx, job, append(r.plannedSteps(ctx, c, job), crashes...)), stop()); err != nil {
			return err
		}
		wrong, err := job.Compare(ctx)
		if err != nil {
			return err
		}
		r.Say("%s: the wrong counts are %+v", positionPlanned, wrong)
		var all kafkawords.Errors
		for _, found := range wrong {
			all.Twice += found.Twice
			all.Lost += found.Lost
		}
		for _, crash := range crashes {
			twice := wrong[crash.phase].Twice
			all.Twice -= twice
			r.Samples.Add(positionCrash, float64(twice)/(kafkawords.Rate*kafkawords.WordsPerRecord))
		}
		r.Samples.Add(positionPlanned, float64(all.Twice))
		r.Samples.Add(positionLost, float64(all.Lost))
		return nil
	})
}

// runWordsSteps lets the topology run steadily with the words of a phase before its operation, and catch up after it.
func runWordsSteps(ctx context.Context, job *kafkawords.Job, steps []wordsStep) error {
	for _, step := range steps {
		job.Begin(step.phase)
		err := pause(ctx, 2*steadyFor)
		if err == nil {
			err = step.run()
		}
		if err == nil {
			err = job.AwaitCommitted(ctx)
		}
		if err != nil {
			return fmt.Errorf("%s: %w", step.phase, err)
		}
	}
	return nil
}

// plannedSteps operate two workers. The last step submits three, so that most spouts survive a crash.
func (r *Run) plannedSteps(ctx context.Context, c *rig.Cluster, job *kafkawords.Job) []wordsStep {
	submit := func(workers int) func() error {
		return func() error {
			_, err := job.Submit(ctx, fmt.Sprint("topology.workers=", workers), fmt.Sprint("words.spouts=", workers), "words.strategy=EARLIEST")
			return err
		}
	}
	withWait := func(workers int, args ...string) error {
		if err := c.Command(ctx, append(args, "-w", "5")...); err != nil {
			return err
		}
		return testbed.Await(ctx, "the end of the wait", 100*time.Millisecond, func() (bool, error) {
			running, err := c.RunningWorkers()
			return len(running) == workers, err
		})
	}
	if !r.wantsAny(positionPlanned, positionLost, positionPause) {
		return []wordsStep{{"submit", submit(3)}}
	}
	steps := []wordsStep{
		{"submit", submit(2)},
		{"update", submit(2)},
		{"rollback", func() error { return c.Command(ctx, "rollback", job.Name, "--to", "1") }},
	}
	for rep := range r.WorkerReps {
		steps = append(steps, wordsStep{fmt.Sprint("drain", rep), func() error { return r.drainWords(ctx, c, job) }})
	}
	killAndSubmit := func() error {
		if err := withWait(0, "storm", "kill", job.Name); err != nil {
			return err
		}
		return submit(3)()
	}
	rebalance := func() error { return withWait(1, "storm", "rebalance", job.Name, "-n", "1") }
	return append(steps, wordsStep{"rebalance", rebalance}, wordsStep{"kill", killAndSubmit})
}

func (r *Run) crashSteps(ctx context.Context, c *rig.Cluster, job *kafkawords.Job) (steps []wordsStep) {
	if !r.wantsAny(positionCrash, positionLost) {
		return nil
	}
	for rep := range r.WorkerReps {
		steps = append(steps, wordsStep{fmt.Sprint("crash", rep), func() error { return killAWorker(ctx, c, job) }})
	}
	return steps
}

// killAWorker kills the worker with the lowest pid, and so normally each in turn. It returns when the topology has recovered.
func killAWorker(ctx context.Context, c *rig.Cluster, job *kafkawords.Job) error {
	running, err := c.RunningWorkers()
	if err != nil {
		return err
	}
	if len(running) == 0 {
		return errors.New("no worker runs")
	}
	if err := errors.Join(running[0].Kill(), pause(ctx, steadyFor)); err != nil {
		return err
	}
	return job.AwaitCommitted(ctx)
}

// drainWords drains the machine of a worker. Offsets follow the acks within 0.1 s, so their pause stands for the pause of the acks.
func (r *Run) drainWords(ctx context.Context, c *rig.Cluster, job *kafkawords.Job) error {
	running, err := c.RunningWorkers()
	if err != nil || len(running) == 0 {
		return errors.Join(err, errors.New("no worker is known"))
	}
	host := c.HostOf(running[0])
	drained := make(chan error, 1)
	go func() {
		err := c.Command(ctx, "drain", host)
		if err == nil {
			err = job.AwaitCommitted(ctx)
		}
		drained <- err
	}()
	var longest time.Duration
	var last int64
	for advanced := time.Now(); len(drained) == 0 && pause(ctx, 20*time.Millisecond) == nil; {
		committed, err := job.Committed(ctx)
		longest = max(longest, time.Since(advanced))
		if err == nil && committed > last {
			last = committed
			advanced = time.Now()
		}
	}
	r.Samples.AddTime(positionPause, longest)
	return errors.Join(<-drained, c.Command(ctx, "drain", host, "--undo"))
}

// compareBacklogRates lets both builds read the same topic in turn. Each cluster is new, so EARLIEST applies.
func (r *Run) compareBacklogRates(ctx context.Context, job *kafkawords.Job) error {
	released, err := testbed.Released()
	if err := errors.Join(err, job.Create(ctx)); err != nil {
		return err
	}
	const batch = 10_000
	for range backlogRecords / batch {
		if err := job.Fill(ctx, batch); err != nil {
			return err
		}
	}
	for range r.WorkerReps {
		for series, binary := range map[string]string{positionRate: "", positionRateBefore: released} {
			// A new cluster would build its class-data archive during the measurement.
			shape := rig.Shape{Binary: binary, Conf: []string{"gust.worker.cds.enabled: false"}}
			err := r.withWords(ctx, job, shape, func(ctx context.Context, _ *rig.Cluster) error { return r.readBacklog(ctx, job, series) })
			if err != nil {
				return fmt.Errorf("%s: %w", series, err)
			}
		}
	}
	return nil
}

// readBacklog takes each counting task's rate from its own samples, between a third and nine tenths of the backlog.
func (r *Run) readBacklog(ctx context.Context, job *kafkawords.Job, series string) error {
	if _, err := job.Submit(ctx, "words.strategy=EARLIEST", "words.spouts=1", "topology.max.spout.pending=5000"); err != nil {
		return err
	}
	const words = backlogRecords * kafkawords.WordsPerRecord
	var first, last []kafkawords.Sample
	for {
		samples, err := job.Samples(ctx)
		if err != nil {
			return err
		}
		var counted int64
		for _, s := range samples {
			counted += s.Total()
		}
		if counted > words*9/10 {
			break
		}
		if counted >= words/3 && first == nil {
			first = samples
		} else if first != nil {
			last = samples
		}
	}
	if last == nil {
		return errors.New("the backlog was read too quickly for two samples")
	}
	var rate float64
	for task := range first {
		rate += float64(last[task].Total()-first[task].Total()) / last[task].Time.Sub(first[task].Time).Seconds()
	}
	r.Samples.Add(series, rate/kafkawords.WordsPerRecord)
	return nil
}
