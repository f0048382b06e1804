// SPDX-License-Identifier: Apache-2.0

package main

// This file reads the command line and runs the dataflow.

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/examples/ysb/ads"
)

func main() {
	events := flag.Int64("events", 300_000_000, "the number of events")
	keys := flag.Int64("keys", ads.MaxCampaigns, "the number of campaigns or, above 100, of users")
	flag.Parse()
	if *events < 0 || *keys < 1 || flag.NArg() > 0 {
		fmt.Fprintln(os.Stderr, "usage: ysb [--events N] [--keys K], where N is at least 0 and K is at least 1")
		os.Exit(2)
	}
	began := time.Now()
	counted, err := run(context.Background(), ads.New(*keys), *events)
	if err != nil {
		fmt.Fprintln(os.Stderr, "ysb:", err)
		os.Exit(1)
	}
	took := time.Since(began).Seconds()
	fmt.Fprintf(os.Stdout, "%d events in %.2f s, %.1f million a second\ncounted %d\n", *events, took, float64(*events)/took/1e6, counted)
}

// run returns the sum of all windows' results.
func run(ctx context.Context, w *ads.Workload, events int64) (counted int64, err error) {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()

	df := dataflow.New("ysb")
	df.CheckpointInterval = time.Second
	in := dataflow.From(df, "events", dataflow.Generate(w.Sources, events, w.Fill), dataflow.OutOfOrderness(0))
	dataflow.To(w.Count(in, 10*time.Second), "total", dataflow.Func(func(r dataflow.Result[int64, int64]) error {
		counted += r.Value
		return nil
	}))

	if err := df.Run(ctx, dataflow.RunOptions{}); err != nil {
		return 0, err
	}
	if ctx.Err() != nil {
		return 0, errors.New("interrupted before all events were counted")
	}
	return counted, nil
}
