// SPDX-License-Identifier: Apache-2.0

// This file measures what a long allowed lateness costs the records that are on time.

package measure

import (
	"context"
	"fmt"
	"time"

	"github.com/gust-stream/gust/bench/report"
)

// punctualRecords fill the windows of a day more than a hundred times.
const punctualRecords = 10_000_000

func punctual(lateness time.Duration) string { return fmt.Sprint("a lateness of ", lateness) }

func latenessRow() report.Row {
	return report.Row{
		ID: "flow-lateness", Title: "punctual records for each CPU second, with a day of allowed lateness", Unit: report.PerSecond,
		Gust: punctual(24 * time.Hour), Stock: punctual(10 * time.Second), Beside: "10 s of lateness", Factor: 0.5, Target: "at least 0.5",
	}
}

func (f *flows) lateness(ctx context.Context) error {
	if !f.Wanted["flow-lateness"] {
		return nil
	}
	for _, lateness := range []time.Duration{10 * time.Second, 24 * time.Hour} {
		records := f.scaled(punctualRecords)
		o, err := f.runGo(ctx, flowProgram, "punctual", records, lateness)
		if err != nil {
			return fmt.Errorf("%s: %w", punctual(lateness), err)
		}
		o.Events = float64(records)
		o.Seconds = o.CPUSeconds
		f.addRate(punctual(lateness), o)
	}
	return nil
}
