// SPDX-License-Identifier: Apache-2.0

package dataflow_test

// This file has examples of the keyed operators.

import (
	"fmt"
	"time"

	"github.com/gust-stream/gust/dataflow"
)

func ExampleAggregate() {
	type sale struct {
		Shop  string
		Time  time.Time
		Cents int64
	}
	df := dataflow.New("sales")
	sales := dataflow.From(df, "sales", dataflow.Slice([]sale{{"north", time.Unix(1, 0), 250}}),
		dataflow.EventTime(func(s sale) time.Time { return s.Time }, 2*time.Second))
	byShop := dataflow.KeyBy(sales, func(s sale) string { return s.Shop })
	totals := dataflow.Aggregate(byShop, "totals", dataflow.Tumbling(time.Minute), dataflow.Sum(func(s sale) int64 { return s.Cents }))
	dataflow.To(totals, "out", dataflow.Func(func(r dataflow.Result[string, int64]) error {
		_, err := fmt.Println(r.Key, r.Start, r.Value)
		return err
	}))

	plan, err := df.Build()
	fmt.Printf("%v%v\n", plan, err)
	// Output:
	// sales (tasks: 1) -> totals
	// totals (tasks: 32) -> out
	// out (tasks: 1)
	// <nil>
}

// This function reports each sensor that has been silent for a minute.
func ExampleProcess() {
	type reading struct {
		Sensor string
		Time   time.Time
	}
	type context = dataflow.ProcessContext[string, time.Time, string]

	df := dataflow.New("sensors")
	readings := dataflow.From(df, "readings", dataflow.Slice([]reading{{"boiler", time.Unix(1, 0)}}),
		dataflow.EventTime(func(r reading) time.Time { return r.Time }, 0))
	bySensor := dataflow.KeyBy(readings, func(r reading) string { return r.Sensor })
	alerts := dataflow.Process(bySensor, "silence", dataflow.ProcessFunction[string, reading, time.Time, string]{
		OnRecord: func(c *context, r reading) {
			// A reading cancels the alert only if it is in time. The timer may not have fired yet, because event time lags behind.
			if c.HasState() && !r.Time.After(*c.State()) {
				c.DeleteTimer(*c.State())
			}
			*c.State() = r.Time.Add(time.Minute)
			c.SetTimer(*c.State())
		},
		OnTimer: func(c *context, _ time.Time) { c.Emit(c.Key() + " is silent") },
		Expiry:  time.Hour,
	})
	dataflow.To(alerts, "out", dataflow.Func(func(alert string) error { _, err := fmt.Println(alert); return err }))

	plan, err := df.Build()
	fmt.Printf("%v%v\n", plan, err)
	// Output:
	// readings (tasks: 1) -> silence
	// silence (tasks: 32) -> out
	// out (tasks: 1)
	// <nil>
}
