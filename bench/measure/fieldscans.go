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

// scanAllowance is the CPU that the target allows beyond a multiple of the plain heap's.
const scanAllowance = time.Second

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
			ID: scan.row(), Title: "the worker's CPU for " + scan.title + ", for gust beyond 1 s", Stock: scan.row() + " plain", Gust: scan.row() + " kept",
			Beside: "plain heap", Unit: report.Seconds, Factor: 3, Target: "at most 3 times",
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
		r.Samples.AddTime(scan.row()+" kept", max(kept-scanAllowance, 0))
		r.Say("%s: %.2f s on the heap, and %.2f s with field state", scan.row(), plain.Seconds(), kept.Seconds())
	}
	return nil
}

// cpuOfScan returns the time that the bolt has measured. The bolt begins to count only after that.
func (r *Run) cpuOfScan(ctx context.Context, scan fieldScan, conf ...string) (cpu time.Duration, err error) {
	conf = append(conf, "bench.bolt="+scan.bolt, fmt.Sprint("bench.words=", scan.keys), "bench.rate=20")
	err = r.withFields(ctx, 1, countID, conf, func(c *rig.Cluster, _ rig.Stamp) error {
		if err := pause(ctx, span); err != nil {
			return err
		}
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
