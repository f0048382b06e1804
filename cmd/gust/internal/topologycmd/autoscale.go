// SPDX-License-Identifier: Apache-2.0

// This file is "gust autoscale".

package topologycmd

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/top"
	"github.com/gust-stream/gust/cmd/gust/internal/versions"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/monitor"
)

// NewAutoscale returns the command "autoscale".
func NewAutoscale() *cobra.Command {
	var s command.Settings
	var r monitor.Autoscale
	var window time.Duration
	cmd := &cobra.Command{
		Use:   "autoscale TOPOLOGY [BOLT]",
		Short: "Let Nimbus adapt a bolt's parallelism to its load, or show the advice",
		Long: `With --max, Nimbus keeps the number of a bolt's executors within the bounds, and chooses it so that
they are busy for the target's fraction of their time. A bolt grows after one window of overload,
and shrinks after five calm ones. Each step is a rebalance, or an update if the bolt needs more
tasks, and appears in "gust events". The settings last until the topology is killed.

Without any setting, the command prints the advice and the bounds of each bolt.`,
		Example: "  gust autoscale words\n  gust autoscale words split --min 2 --max 16\n  gust autoscale words split --undo",
		Args:    command.Usage(cobra.RangeArgs(1, 2)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if r.Topology, r.WindowSecs = args[0], int(window.Seconds()); len(args) > 1 {
				r.Component = args[1]
			}
			for flag, zero := range map[string]bool{"min": r.Min == 0, "max": r.Max == 0, "target": r.Target == 0, "window": r.WindowSecs == 0} {
				if zero && cmd.Flags().Changed(flag) {
					return command.Usagef("--%s is too small; --undo turns autoscaling off", flag)
				}
			}
			changes := r.Off || r.Bounds != monitor.Bounds{}
			if changes && r.Component == "" {
				return command.Usagef("name the bolt that is to be scaled")
			}
			return s.Ask(cmd.Context(), func(nimbus *leader.Nimbus) error {
				if changes {
					return setAutoscale(cmd, nimbus, r, s.JSON)
				}
				return printAdvice(cmd, nimbus, r, s.JSON)
			})
		},
	}
	s.RegisterWithJSON(cmd)
	cmd.Flags().IntVar(&r.Min, "min", 0, "fewest executors; at first 1")
	cmd.Flags().IntVar(&r.Max, "max", 0, "most executors")
	cmd.Flags().Float64Var(&r.Target, "target", 0, "fraction of time for which the executors should be busy, from 0.1 to 0.8; at first 0.7")
	cmd.Flags().DurationVar(&window, "window", 0, "time that is measured before each decision, for all bolts of the topology; at first 1m")
	command.AddUndo(cmd, &r.Off, "stop scaling the bolt, and leave it at its present size")
	return cmd
}

func setAutoscale(cmd *cobra.Command, nimbus *leader.Nimbus, r monitor.Autoscale, asJSON bool) error {
	b, err := monitor.AutoscaleCall().Ask(cmd.Context(), nimbus.NimbusClient, r)
	line := termtext.Linef("Autoscaling is off for %s.", r.Component)
	switch {
	case versions.Unsupported(err):
		return errors.New("this cluster runs Apache Storm or an older gust, which has no autoscaling")
	case err != nil:
		return err
	case asJSON:
		return termtext.PrintJSON(cmd.OutOrStdout(), map[string]any{"bounds": b})
	case b != nil:
		line = termtext.Linef("%s will have %d to %d executors that are about %.0f%% busy, and is judged every %s.",
			r.Component, b.Min, b.Max, 100*b.Target, time.Duration(b.WindowSecs)*time.Second)
	}
	return termtext.PrintLines(cmd.OutOrStdout(), []string{line})
}

func printAdvice(cmd *cobra.Command, nimbus *leader.Nimbus, r monitor.Autoscale, asJSON bool) error {
	f, err := monitor.GetFlow.Ask(cmd.Context(), nimbus.NimbusClient, monitor.Query{Name: r.Topology})
	if err != nil {
		return err
	}
	advice := slices.DeleteFunc(f.Scaling, func(s monitor.Scaling) bool { return r.Component != "" && s.Component != r.Component })
	switch {
	case f.Dataflow != nil:
		return errors.New("a dataflow is not autoscaled, because its tasks already share all cores of their workers")
	case len(advice) == 0 && r.Component != "":
		return fmt.Errorf("topology %s has no bolt %q, or Nimbus is too old to give advice", r.Topology, r.Component)
	case len(advice) == 0:
		return fmt.Errorf("topology %s has no bolts, or Nimbus is too old to give advice", r.Topology)
	case asJSON:
		return termtext.PrintJSON(cmd.OutOrStdout(), map[string]any{"scaling": advice})
	}
	return top.PrintScaling(cmd.OutOrStdout(), advice)
}
