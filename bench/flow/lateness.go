// SPDX-License-Identifier: Apache-2.0

package flow

// This file defines a job whose windows are kept for late records that never come.

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/gust-stream/gust/dataflow"
)

// Punctual counts the records of one key, which are a second apart, in windows of a second. It fails unless each has a result on time.
func Punctual(ctx context.Context, records int64, lateness time.Duration) error {
	df := dataflow.New("punctual")
	sensor := dataflow.From(df, "sensor", dataflow.Generate(1, records, func(_ int, first int64, values, times []int64) {
		for i := range values {
			values[i] = 0
			times[i] = (first + int64(i)) * 1000
		}
	}), dataflow.OutOfOrderness(0))
	counts := dataflow.AggregateUpdates(dataflow.KeyBy(sensor, func(id int64) int64 { return id }), "counts",
		dataflow.Tumbling(time.Second), dataflow.Count[int64](), dataflow.Firing{Lateness: lateness})
	var onTime atomic.Int64
	dataflow.Discard(dataflow.Filter(counts, func(u dataflow.Update[int64, int64]) bool {
		if u.Timing == dataflow.TimingOnTime {
			onTime.Add(u.Value)
		}
		return false
	}))
	if err := df.Run(ctx, dataflow.RunOptions{}); err != nil {
		return err
	}
	if onTime.Load() != records {
		return fmt.Errorf("the results on time have %d of %d records", onTime.Load(), records)
	}
	return nil
}
