// This file measures the CPU of a call that visits all entries of a kept map.

package measure

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gust-stream/gust/bench/report"
	"github.com/gust-stream/gust/bench/rig"
)

// A scan may take scanFactor times the plain heap's CPU, and scanAllowance more.
const (
	scanFactor    = 3
	scanAllowance = time.Second
)

// fieldScan is a bolt of the class Scans.
type fieldScan struct {
	bolt, title string
	keys        int
}

func (s fieldScan) row() string { return "fields-scan-" + s.bolt }

func allFieldScans() []fieldScan {
	return []fieldScan{{"expire", "removeIf over 1 million mutable values", 1_000_000}, {"sort", "sorting 500,000 entries", 500_000}}
}

func fieldScanRows() (rows []report.Row) {
	for _, scan := range allFieldScans() {
		rows = append(rows, report.Row{
			ID: scan.row(), Title: "the worker's CPU for " + scan.title, Stock: scan.row() + " bound", Gust: scan.row() + " kept",
			Beside: "3 times the plain heap's, plus 1 s", Unit: report.Seconds, Factor: 1, Target: "no more",
		})
	}
	return rows
}

func (r *Run) fieldScans(ctx context.Context) error {
	for _, scan := range allFieldScans() {
		if !r.Wanted[scan.row()] {
			continue
		}
		plain, err := r.cpuOfScan(ctx, scan)
		if err != nil {
			return err
		}
		kept, err := r.cpuOfScan(ctx, scan, keepFields)
		if err != nil {
			return err
		}
		r.Samples.AddTime(scan.row()+" plain", plain)
		r.Samples.AddTime(scan.row()+" bound", scanFactor*plain+scanAllowance)
		r.Samples.AddTime(scan.row()+" kept", kept)
		r.Say("%s: %.2f s on the heap, and %.2f s with field state", scan.row(), plain.Seconds(), kept.Seconds())
	}
	return nil
}

// cpuOfScan returns the time that the bolt has measured. The bolt begins to count only after that.
func (r *Run) cpuOfScan(ctx context.Context, scan fieldScan, conf ...string) (cpu time.Duration, err error) {
	conf = append(conf, "bench.bolt="+scan.bolt, fmt.Sprint("bench.words=", scan.keys), "bench.rate=20")
	err = r.withFields(ctx, 1, countID, conf, func(c *rig.Cluster, _ rig.Stamp) error {
		ledgers, err := c.Ledgers("fields", countID)
		if err != nil || len(ledgers) != 1 {
			return errors.Join(err, fmt.Errorf("%s has started %d times", countID, len(ledgers)))
		}
		times := ledgers[0].TookIn(time.Time{}, time.Now())
		if len(times) != 1 {
			return fmt.Errorf("%s has recorded %d scans", countID, len(times))
		}
		cpu = times[0]
		return nil
	})
	return cpu, err
}
