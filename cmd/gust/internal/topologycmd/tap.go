// SPDX-License-Identifier: Apache-2.0

// This file is "gust tap".

package topologycmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/versions"
	"github.com/gust-stream/gust/internal/control/tap"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/leader"
)

// NewTap returns the command "tap".
func NewTap() *cobra.Command {
	var s command.Settings
	var r tap.Request
	var wait time.Duration
	var follow bool
	cmd := &cobra.Command{
		Use:   "tap TOPOLOGY COMPONENT",
		Short: "Print a sample of the tuples that a running component emits",
		Long: `Prints the next tuples that a spout or a bolt emits, with the names of their fields. The topology
keeps running as it is. For a dataflow, it prints the records that leave a stage or that a sink
writes, and --stream selects any other operator of the stage.

It works on Go workers, and on Java workers that have gust's extensions, as they do with
gust.worker.java.tap or the fast path. You need the right to debug the topology, and the audit
log records each sample.`,
		Example: "  gust tap words split\n  gust tap words split --stream errors -n 100 --wait 30s\n  gust tap words split --follow --json | jq -c '.tuples[].values'",
		Args:    command.Usage(cobra.ExactArgs(2)),
		RunE: func(cmd *cobra.Command, args []string) error {
			r.Topology, r.Component, r.WaitMillis = args[0], args[1], wait.Milliseconds()
			if r.Count < 1 || r.Count > tap.MaxCount || r.WaitMillis < 1 || wait > tap.MaxWait {
				return command.Usagef("--count takes 1 to %d tuples, and --wait 1ms to %s", tap.MaxCount, tap.MaxWait)
			}
			return s.Ask(cmd.Context(), func(nimbus *leader.Nimbus) error {
				ask := func(ctx context.Context) (tap.Sample, error) { return tap.Call().Ask(ctx, nimbus.NimbusClient, r) }
				return printSamples(cmd, ask, follow, s.JSON)
			})
		},
	}
	s.RegisterWithJSON(cmd)
	cmd.Flags().StringVar(&r.Stream, "stream", "", "sample only this stream, or this operator of a dataflow's stage")
	cmd.Flags().IntVarP(&r.Count, "count", "n", tap.DefaultCount, "number of tuples in a sample")
	cmd.Flags().DurationVar(&wait, "wait", tap.DefaultWait, "longest time to wait for them")
	cmd.Flags().BoolVarP(&follow, "follow", "f", false, "take further samples, at most one a second, until interrupted")
	return cmd
}

// printSamples goes on after a first sample while there is no worker to ask, as during a restart, a rebalance or an update.
func printSamples(cmd *cobra.Command, ask func(context.Context) (tap.Sample, error), follow, asJSON bool) error {
	ctx := cmd.Context()
	var warned []string
	for first := true; ; first = false {
		next := time.Now().Add(time.Second)
		sample, err := ask(ctx)
		if !first && extension.CodeOf(err) == extension.Conflict {
			sample, err = tap.Sample{Tuples: []tap.Tuple{}, Warnings: []string{err.Error()}}, nil
		}
		for _, t := range sample.Tuples {
			for i, value := range t.Values {
				t.Values[i] = json.RawMessage(tap.Text(value))
			}
		}
		switch {
		case follow && ctx.Err() != nil:
			return nil //nolint:nilerr // an interrupt is how --follow ends
		case versions.Unsupported(err):
			return errors.New("this cluster runs Apache Storm or an older gust, which cannot tap a topology")
		case err != nil:
			return err
		case asJSON && follow:
			err = json.NewEncoder(cmd.OutOrStdout()).Encode(sample)
		case asJSON:
			err = termtext.PrintJSON(cmd.OutOrStdout(), sample)
		default:
			err = printTuples(cmd.OutOrStdout(), sample.Tuples)
			if !slices.Equal(warned, sample.Warnings) {
				for _, warning := range sample.Warnings {
					fmt.Fprintln(cmd.ErrOrStderr(), termtext.Linef("warning: %s", warning))
				}
			}
			warned = sample.Warnings
		}
		if err != nil || !follow || clock.Wait(ctx, time.Until(next)) != nil {
			return err
		}
	}
}

func printTuples(out io.Writer, tuples []tap.Tuple) error {
	for _, t := range tuples {
		var values strings.Builder
		for i, value := range t.Values[:min(len(t.Values), len(t.Fields))] {
			fmt.Fprintf(&values, " %s=%s", t.Fields[i], value)
		}
		if t.Cut {
			values.WriteString(" (cut)")
		}
		line := termtext.Linef("%s  task %d  %s %s", time.UnixMilli(t.Time).Format("15:04:05.000"), t.Task, t.Stream, values.String())
		if _, err := fmt.Fprintln(out, line); err != nil {
			return err
		}
	}
	return nil
}
