// SPDX-License-Identifier: Apache-2.0

package main

// This file reads the command line and runs a query.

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
)

func main() {
	query := flag.Int("query", 5, "the query: 1, 2, 3, 5, 7, 8 or 11")
	events := flag.Int64("events", 50_000_000, "the number of events, rounded down to a multiple of 50")
	state := flag.String("state", "", "a directory for the checkpoints, from which a run with more events continues")
	flag.Parse()
	if *events < 0 || flag.NArg() > 0 {
		fmt.Fprintln(os.Stderr, "usage: nexmark [--query Q] [--events N] [--state DIR], where N is at least 0")
		os.Exit(2)
	}
	began := time.Now()
	sum, err := run(context.Background(), dataflow.New("nexmark"), *query, generator{epochs: *events / epochEvents, spacing: 1}, *state)
	if err != nil {
		fmt.Fprintln(os.Stderr, "nexmark:", err)
		os.Exit(1)
	}
	fmt.Fprintf(os.Stdout, "query %d took %.2f s\nresults %d checksum %x\n", *query, time.Since(began).Seconds(), sum.results, sum.checksum)
}

// run adds a query to an empty dataflow, and runs it. With a directory for the state, it stops after the events without ending the input.
func run(ctx context.Context, df *dataflow.Dataflow, query int, g generator, state string) (summary, error) {
	ctx, stop := signal.NotifyContext(ctx, os.Interrupt, syscall.SIGTERM)
	defer stop()
	running, pause := context.WithCancel(ctx)
	defer pause()
	if state != "" {
		g.pauses = &pauses{stop: pause}
	}
	var sum totals
	switch query {
	case 1:
		summarize(inEuros(g.bids(df)), &sum)
	case 2:
		summarize(selected(g.bids(df)), &sum)
	case 3:
		summarize(localItems(g.people(df), g.auctions(df)), &sum)
	case 5:
		summarize(hotItems(g.bids(df)), &sum)
	case 7:
		summarize(highestBids(g.bids(df)), &sum)
	case 8:
		summarize(newSellers(g.people(df), g.auctions(df)), &sum)
	case 11:
		summarize(sessions(g.bids(df)), &sum)
	default:
		return summary{}, fmt.Errorf("there is no query %d; choose 1, 2, 3, 5, 7, 8 or 11", query)
	}
	if err := df.Run(running, dataflow.RunOptions{StateDir: state}); err != nil {
		return summary{}, err
	}
	if ctx.Err() != nil {
		return summary{}, errors.New("interrupted before all events were read")
	}
	return summary{sum.results.Load(), sum.checksum.Load()}, nil
}
