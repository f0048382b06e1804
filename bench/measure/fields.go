// SPDX-License-Identifier: Apache-2.0

// This file measures field state beside the same JAR without it, both on gust.

package measure

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
)

const (
	fieldsMain = "org.gust.compat.BenchFields"
	keepFields = "bench.keep=true"
	// fillLimit bounds the start of a bolt that first adds millions of keys.
	fillLimit = 15 * time.Minute
)

func fieldState() Group {
	replica := report.Row{
		ID: "fields-replica-20", Title: "acked word count with 20 pending, a replica and the fast path", Stock: "fields-replica-20 plain",
		Gust: "fields-replica-20 kept", Beside: "plain HashMap", Unit: report.PerSecond, Factor: 0.4, Target: "at least 0.4",
	}
	return Group{ID: "fields", Name: "field state", Measure: measureFields, Rows: slices.Concat(fieldMemoryRows(), fieldScanRows(), []report.Row{replica}, shapeRows())}
}

func measureFields(ctx context.Context, r *Run) error {
	if r.skips(rig.Gust) {
		return nil
	}
	steps := []func(context.Context) error{r.measureShapes, r.measureShapesAgainstRelease}
	for range r.WorkerReps {
		steps = append(steps, r.fieldRates, r.fieldMemory, r.fieldScans, r.tenMillionKeys)
	}
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}

// withFields runs the topology on a new cluster, and calls take once a component has begun to count.
func (r *Run) withFields(ctx context.Context, hosts int, component string, conf []string, take func(*rig.Cluster, rig.Stamp) error) error {
	shape := rig.Shape{
		Slots: 1, Hosts: twoHosts()[:hosts],
		Conf: []string{"gust.worker.cds.enabled: false"}, // making an archive would disturb the samples
	}
	return r.with(ctx, rig.Three, shape, func(c *rig.Cluster) error {
		if _, err := c.Start(ctx); err != nil {
			return err
		}
		conf = append(conf, "compat.out="+filepath.Join(c.Out(), "fields"))
		if err := c.SubmitByJar(ctx, fieldsMain, "fields", conf...); err != nil {
			return err
		}
		limited, cancel := context.WithTimeout(ctx, fillLimit)
		defer cancel()
		first, err := c.AwaitAck(limited, "fields/"+component, time.Time{})
		if err != nil {
			return err
		}
		return take(c, first)
	})
}

// fieldRate runs one side of a row on a new cluster, and returns the spout's rate in one span after the warm-up.
func (r *Run) fieldRate(ctx context.Context, row, side string, hosts int, conf []string) (rate float64, err error) {
	err = r.withFields(ctx, hosts, spoutID, conf, func(c *rig.Cluster, _ rig.Stamp) error {
		if err := r.warmUp(ctx, c, "fields", spoutID, row, side); err != nil {
			return err
		}
		from := time.Now()
		if err := pause(ctx, span); err != nil {
			return err
		}
		ledgers, err := c.Ledgers("fields", spoutID)
		if err != nil || len(ledgers) != 1 {
			return errors.Join(err, fmt.Errorf("the spout has started %d times", len(ledgers)))
		}
		rate, err = ledgers[0].Rate(from, from.Add(span))
		return err
	})
	return rate, err
}

func (r *Run) fieldRates(ctx context.Context) error {
	for _, run := range []struct {
		row, side      string
		conf           []string
		pending, hosts int
	}{
		{"fields-replica-20", "plain", nil, 20, 1},
		{"fields-replica-20", "kept", []string{keepFields, fastPathOn}, 20, 2},
	} {
		if !r.Wanted[run.row] {
			continue
		}
		conf := []string{fmt.Sprint("topology.max.spout.pending=", run.pending), fmt.Sprint("gust.state.copies=", run.hosts-1)}
		rate, err := r.fieldRate(ctx, run.row, run.side, run.hosts, slices.Concat(conf, run.conf))
		if err != nil {
			return err
		}
		r.Samples.Add(run.row+" "+run.side, rate)
		r.Say("%s, %s: %.0f sentences a second", run.row, run.side, rate)
	}
	return nil
}
