// SPDX-License-Identifier: Apache-2.0

// This file is "gust topology".

package main

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/monitor"
)

func newTopology() *cobra.Command {
	var s settings
	cmd := &cobra.Command{
		Use:   "topology NAME",
		Short: "Show what a topology does now, and what is wrong with it",
		Long: "Prints problems, components, streams, workers and last errors. Rates are tuples a second between the last two heartbeats of each\n" +
			"worker; CAPACITY is the part of its time that a bolt's busiest executor works. NAME may also be SITE/NAME or an id.",
		Example: "  gust topology words\n  gust topology eu/words --json | jq '.components[] | select(.capacity > 0.8) | .id'",
		Args:    usage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			return s.ask(cmd.Context(), func(n *leader.Nimbus) error {
				f, err := monitor.GetFlow.Ask(cmd.Context(), n.NimbusClient, monitor.Query{Name: args[0]})
				if err != nil {
					return err
				}
				if s.json {
					return printJSON(cmd.OutOrStdout(), f)
				}
				return printLines(cmd.OutOrStdout(), paragraphs(
					topologyLines(&f.Topology), problemLines(f.Problems), componentTable(f.Components), edgeTable(f.Edges), slotTable(f.Slots), faultLines(f.Components),
				))
			})
		},
	}
	s.register(cmd)
	s.registerJSON(cmd)
	return cmd
}

// paragraphs puts an empty line between those that have lines.
func paragraphs(all ...[]string) (lines []string) {
	for _, p := range all {
		if len(p) > 0 && len(lines) > 0 {
			lines = append(lines, "")
		}
		lines = slices.Concat(lines, p)
	}
	return lines
}

func printLines(out io.Writer, lines []string) error {
	_, err := fmt.Fprintln(out, strings.Join(lines, "\n"))
	return err
}
