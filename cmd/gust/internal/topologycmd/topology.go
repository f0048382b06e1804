// SPDX-License-Identifier: Apache-2.0

// This file is "gust topology".

package topologycmd

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/top"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/ui/kafka"
)

// NewTopology returns the command "topology".
func NewTopology() *cobra.Command {
	var s command.Settings
	var lag bool
	cmd := &cobra.Command{
		Use:   "topology NAME",
		Short: "Show a topology's current rates and problems",
		Long: `Prints a topology's problems, components, streams, workers and last errors. NAME may also be
SITE/NAME or a topology id.

Rates are in tuples per second, measured between each worker's last two heartbeats. CAPACITY is the
fraction of time for which a bolt's busiest executor is working. CPU and MEMORY are what a worker
and its child processes use; 100% is one core. ADVISED is the number of executors that would suit
a bolt's present load; "gust autoscale" lets Nimbus follow it.

For a topology in several sites, it lists each stream that leaves a site, with its tuples, its bytes
and the age of the oldest tuple that has not reached the bolt.

With --lag, the command prints how far the topology's Kafka spouts are behind. For that, this
machine connects to the brokers that the topology names.

For a dataflow, it prints the phase, the stages, the splits that are furthest behind and the latest
checkpoints. BUSY is the fraction of time for which a stage's busiest task works, BLOCKED is that
for which a task waits for later stages, and LAG is how far event time is behind the clock. With
--lag it lists all splits that the workers have reported, such as Kafka partitions.`,
		Example: "  gust topology words\n  gust topology words --lag\n  gust topology eu/words --json | jq '.components[] | select(.capacity > 0.8) | .id'",
		Args:    command.Usage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			return s.Ask(cmd.Context(), func(n *leader.Nimbus) error {
				f, err := monitor.GetFlow.Ask(cmd.Context(), n.NimbusClient, monitor.Query{Name: args[0]})
				if err != nil {
					return err
				}
				switch {
				case lag && f.Dataflow == nil:
					return printLags(&s, cmd, n, f.ID)
				case lag && s.JSON:
					return termtext.PrintJSON(cmd.OutOrStdout(), f.Dataflow.Splits)
				case lag:
					return top.PrintSplits(cmd.OutOrStdout(), f.Dataflow)
				case s.JSON:
					return termtext.PrintJSON(cmd.OutOrStdout(), f)
				}
				return top.PrintTopology(cmd.OutOrStdout(), &f)
			})
		},
	}
	s.RegisterWithJSON(cmd)
	cmd.Flags().BoolVar(&lag, "lag", false, "print only the lag of the topology's Kafka spouts, or of a dataflow's splits")
	return cmd
}

// lagTimeout is how long Kafka's brokers are waited for.
const lagTimeout = 15 * time.Second

// printLags prints what the REST API's route lag answers. It fails after that if a spout's brokers gave no answer.
func printLags(s *command.Settings, cmd *cobra.Command, n *leader.Nimbus, id string) error {
	conf, _, err := s.Load()
	if err != nil {
		return err
	}
	t, err := n.GetUserTopology(cmd.Context(), id)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(cmd.Context(), lagTimeout)
	defer cancel()
	lags := kafka.New(conf).Lags(ctx, t)
	var rows [][]string
	var faults []error
	for _, spout := range slices.Sorted(maps.Keys(lags)) {
		lag := lags[spout]
		if lag.Error != "" {
			faults = append(faults, errors.New(termtext.Linef("spout %s: %s", spout, lag.Error)))
		}
		for _, topic := range slices.Sorted(maps.Keys(lag.Result)) {
			for _, number := range slices.Sorted(maps.Keys(lag.Result[topic])) {
				o := lag.Result[topic][number]
				rows = append(rows, append([]string{spout, topic}, strings.Fields(fmt.Sprint(number, o.Head, o.Committed, o.Lag))...))
			}
		}
	}
	lines := termtext.Table("SPOUT\tTOPIC\tPARTITION\tLATEST\tCOMMITTED\tLAG", rows, func(row *[]string) []string { return *row })
	switch {
	case s.JSON:
		err = termtext.PrintJSON(cmd.OutOrStdout(), lags)
	case len(lines) > 0:
		err = termtext.PrintLines(cmd.OutOrStdout(), lines)
	case len(faults) == 0:
		err = termtext.PrintLines(cmd.OutOrStdout(), []string{"The topology has no Kafka spout whose topics exist."})
	}
	return errors.Join(append(faults, err)...)
}
