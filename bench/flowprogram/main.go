// SPDX-License-Identifier: Apache-2.0

package main

// This file chooses the job.

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strconv"
	"time"

	"github.com/gust-stream/gust/bench/flow"
	"github.com/gust-stream/gust/compat-tests/largeflow"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/program"
)

func main() {
	if err := run(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "flowprogram:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	if len(args) == 5 && args[0] == "kafka" {
		return flow.FromKafka(args[1], args[2], args[3], args[4]).Run(context.Background(), dataflow.RunOptions{})
	}
	if len(args) == 4 && args[0] == "floor" {
		records, err := strconv.ParseInt(args[3], 10, 64)
		if err != nil {
			return err
		}
		return flow.Floor(context.Background(), args[1], args[2], records)
	}
	if len(args) == 3 && args[0] == "punctual" {
		records, err := strconv.ParseInt(args[1], 10, 64)
		lateness, durationErr := time.ParseDuration(args[2])
		if err := errors.Join(err, durationErr); err != nil {
			return err
		}
		return flow.Punctual(context.Background(), records, lateness)
	}
	if settings := os.Getenv(flow.LargeVariable); settings != "" {
		return runLarge(settings)
	}
	var job flow.Job
	if err := json.Unmarshal([]byte(os.Getenv(flow.Variable)), &job); err != nil {
		return fmt.Errorf("read %s: %w", flow.Variable, err)
	}
	df, err := job.Dataflow()
	if err == nil {
		program.Main(df.Topology())
	}
	return err
}

func runLarge(settings string) error {
	var job largeflow.Job
	if err := json.Unmarshal([]byte(settings), &job); err != nil {
		return fmt.Errorf("read %s: %w", flow.LargeVariable, err)
	}
	df := job.Dataflow()
	df.Conf[config.TopologyEnvironment] = map[string]any{flow.LargeVariable: settings}
	program.Main(df.Topology())
	return nil
}
