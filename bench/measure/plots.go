// SPDX-License-Identifier: Apache-2.0

// This file draws what a run has measured.

package measure

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/gust-stream/gust/bench/report"
)

// WritePlots draws into a directory those plots for which something was measured, and leaves the others as they are. None at all is an error.
func (r *Run) WritePlots(dir string) error {
	recoveries := recoveryCurves(r.Samples)
	if len(r.Curves)+len(recoveries) == 0 {
		return errors.New("nothing to plot: no row of sizes or of recovery over limited links was measured")
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return fmt.Errorf("plot: %w", err)
	}
	draw := func(file, title, across, up string, curves []report.Curve) error {
		if len(curves) == 0 {
			return nil
		}
		return report.WritePlot(filepath.Join(dir, file), title, across, up, curves)
	}
	return errors.Join(
		draw("state-size.svg", "Memory of keyed state while it grows", "million entries", "bytes an entry", r.Curves),
		draw("state-recovery.svg", "512 MB of keyed states of a lost machine come back", "peers, each sending 200 Mbit/s", "seconds", recoveries),
	)
}

// recoveryCurves are the times by the number of peers, and the least that their links allow.
func recoveryCurves(samples report.Samples) []report.Curve {
	measured, floor := report.Curve{Name: "gust", Marked: true}, report.Curve{Name: "time on the wire alone"}
	for peers := 1.0; peers <= 8; peers *= 2 {
		if times := samples[fmt.Sprint("recovery ", peers)]; len(times) > 0 {
			measured.Points = append(measured.Points, [2]float64{peers, report.Median(times)})
			floor.Points = append(floor.Points, [2]float64{peers, linkTime / peers})
		}
	}
	if len(measured.Points) == 0 {
		return nil
	}
	return []report.Curve{measured, floor}
}
