// SPDX-License-Identifier: Apache-2.0

// This file defines the rows about the Java fast path.

package measure

import (
	"context"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/internal/testbed/kafkatest"
)

const (
	fastMain = "org.gust.compat.BenchFast"
	// idleJob has no rate, because its spout stops emitting.
	idleJob = "fast-idle"
)

// fastJob is a topology that runs on Storm's worker and on the fast path. ledger names the component whose tasks count.
type fastJob struct {
	id, main, ledger string
	conf             []string
	// startLimit is set if the first ack may take longer than stepLimit.
	startLimit time.Duration
}

// fastJobs lists the jobs. Code outside gust limits two of them: the parser takes about a third of the fast worker's time in fast-json, and
// Trident's own code takes 85 % in fast-trident.
func fastJobs() []fastJob {
	const many, atTheEnd = "bench.executors=8", "bench.tally=true"
	return []fastJob{
		{id: "fast-count", main: fieldsMain, ledger: "spout"},
		{id: "fast-json", main: fastMain, ledger: "spout"},
		{id: "fast-workers", main: fieldsMain, ledger: "spout", conf: []string{"topology.workers=2"}},
		{id: "fast-unacked", main: fieldsMain, ledger: "sum", conf: []string{"topology.acker.executors=0", atTheEnd}},
		{id: "fast-trident", main: "org.gust.compat.BenchTrident", ledger: countID, conf: []string{"bench.words=10000", "topology.max.spout.pending=4"}},
		{id: "fast-kafka", main: fastMain, ledger: "sum", conf: []string{atTheEnd}},
		{id: "fast-quiet", main: fastMain, ledger: "spout", conf: []string{many, "bench.rate=1000"}},
		{id: idleJob, main: fastMain, ledger: "spout", conf: []string{many, "bench.rate=-1"}},
		{id: "fast-heavy", main: fastMain, ledger: "spout", conf: []string{"bench.rounds=400000"}},
	}
}

func fastPath() Group {
	row := func(job, figure, title string, unit report.Unit, factor float64, target string) report.Row {
		id := job + figure
		return report.Row{ID: id, Title: title, Stock: id + " stock", Gust: id + " fast", Unit: unit, Factor: factor, Target: target}
	}
	rate := func(job, title string, factor float64) report.Row {
		return row(job, "", title, report.PerSecond, factor, fmt.Sprintf("at least %g times", factor))
	}
	tuned := func(job string) report.Row {
		return report.Row{
			ID: job + "-tuned", Title: "the same against Storm with batches of 100 and parking", Stock: job + " tuned", Gust: job + " fast",
			Beside: "tuned", Unit: report.PerSecond, Target: "printed",
		}
	}
	kept := report.Row{
		ID: "fast-count-kept", Title: "the same with its HashMap kept on disk and in the default replica, against Storm's worker",
		Stock: "fast-count stock", Gust: "fast-count " + replicatedSide, Unit: report.PerSecond, Factor: 1, Target: "no slower",
	}
	return Group{ID: "fast", Name: "the Java fast path", Measure: measureFastPath, Rows: []report.Row{
		rate("fast-count", "acked word count in one Java worker, sentences", 6), tuned("fast-count"), kept,
		rate("fast-json", "acked JSON parse and count in one Java worker", 6),
		rate("fast-workers", "acked word count in two Java workers", 3),
		rate("fast-unacked", "word count without acks, words", 1.5),
		rate("fast-trident", "Trident word count, words", 1.5),
		rate("fast-kafka", "word count from Storm's Kafka spout, words", 1.5),
		row("fast-quiet", "-cpu", "26 executors at 1,000 tuples a second", report.Cores, 1.0/8, "at most 1/8"),
		row("fast-quiet", "-median", "their median latency", report.Seconds, 0.1, "at most 1/10"),
		row("fast-quiet", "-p99", "their 99th percentile", report.Seconds, 1, "no worse"),
		row(idleJob, "-cpu", "26 idle executors", report.Cores, 0.2, "at most 1/5"),
		rate("fast-heavy", "a bolt that computes for about 1 ms a tuple", 1),
	}}
}

func measureFastPath(ctx context.Context, r *Run) error {
	for _, job := range fastJobs() {
		if !slices.ContainsFunc(fastPath().Rows, func(row report.Row) bool { return r.Wanted[row.ID] && strings.HasPrefix(row.ID, job.id) }) {
			continue
		}
		compare := r.compareWorkers
		if job.id == "fast-kafka" {
			compare = r.compareFromKafka
		}
		if err := compare(ctx, job); err != nil {
			return fmt.Errorf("%s: %w", job.id, err)
		}
	}
	return nil
}

// compareFromKafka fills a topic with more sentences than either side can read.
func (r *Run) compareFromKafka(ctx context.Context, job fastJob) error {
	const batch, words, perSecond = 10_000, 10_000, 400_000
	dir := filepath.Join(r.Site.Dir, "kafka")
	defer func() { _ = os.RemoveAll(dir) }() // What is left goes with the site's directory.
	broker, err := kafkatest.Start(ctx, kafkatest.Options{Dir: dir, Java: []string{"-Xmx1g", "-XX:TieredStopAtLevel=1"}})
	if err != nil {
		return err
	}
	defer broker.Close()
	if err := broker.CreateTopic(ctx, "sentences", 1); err != nil {
		return err
	}
	sentences, records := make([][]byte, batch), make([]*kgo.Record, batch)
	for i := range batch * 8 {
		sentences[i%batch] = fmt.Appendf(sentences[i%batch], "word%d ", rand.IntN(words))
	}
	for range int(r.fastDuration().Seconds()) * perSecond / batch {
		for i, sentence := range sentences {
			records[i] = &kgo.Record{Topic: "sentences", Value: sentence}
		}
		if err := broker.Client.ProduceSync(ctx, records...).FirstErr(); err != nil {
			return fmt.Errorf("produce the sentences: %w", err)
		}
	}
	jars, err := filepath.Glob(filepath.Join(r.Site.Root, "build", "kafka", "spout", "*.jar"))
	if err != nil {
		return err
	}
	job.conf = append(job.conf, "bench.kafka="+broker.Plain, "--jars", strings.Join(jars, ","))
	return r.compareWorkers(ctx, job)
}
