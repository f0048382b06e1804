// SPDX-License-Identifier: Apache-2.0

// This file is "storm monitor".

package stormcmd

import (
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/daemoncmd"
	"github.com/gust-stream/gust/cmd/gust/internal/stormcli/throughput"
	"github.com/gust-stream/gust/thrift/leader"
)

func newStormMonitor() *cobra.Command {
	var s command.Settings
	var q throughput.Query
	var seconds int32
	cmd := &cobra.Command{
		Use:   "monitor TOPOLOGY",
		Short: "Print the throughput of one component until interrupted",
		Long: "Prints a line for each interval. The first line has the total since the workers started. Without -m it lists the components.\n" +
			"Workers report their statistics every executor.metrics.frequency.secs, so shorter intervals show zeros in between.\n" +
			"\"gust top\" shows the rates of all components.",
		Example: "  storm monitor words -m split -i 10",
		Args:    command.Usage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := atLeast(cmd, "interval", seconds, 1); err != nil {
				return err
			}
			if q.Watch != "emitted" && q.Watch != "transferred" {
				return fmt.Errorf("--watch takes emitted or transferred, not %q", q.Watch)
			}
			q.Topology = args[0]
			return daemoncmd.Told(cmd.Context(), s.Ask(cmd.Context(), func(n *leader.Nimbus) error {
				if q.Component == "" {
					return listComponents(&s, cmd, n, q.Topology, "\nPlease use -m to specify one component")
				}
				err := printThroughput(&s, cmd, n, q, time.Duration(seconds)*time.Second)
				if errors.Is(err, throughput.ErrNoComponent) {
					return errors.Join(err, listComponents(&s, cmd, n, q.Topology, ""))
				}
				return err
			}))
		},
	}
	s.RegisterWithJSON(cmd)
	flags := cmd.Flags()
	flags.Int32VarP(&seconds, "interval", "i", 4, "seconds between two lines")
	flags.StringVarP(&q.Component, "component", "m", "", "component to measure")
	flags.StringVarP(&q.Stream, "stream", "s", "default", "stream to measure")
	flags.StringVarP(&q.Watch, "watch", "w", "emitted", "what to count: emitted or transferred")
	return cmd
}

func printThroughput(s *command.Settings, cmd *cobra.Command, n *leader.Nimbus, q throughput.Query, interval time.Duration) error {
	out := cmd.OutOrStdout()
	if !s.JSON {
		fmt.Fprintln(out, q.Header())
	}
	return q.Run(cmd.Context(), n, interval, func(sample throughput.Sample) error {
		if s.JSON {
			return json.NewEncoder(out).Encode(sample)
		}
		_, err := fmt.Fprintln(out, sample)
		return err
	})
}

func listComponents(s *command.Settings, cmd *cobra.Command, n *leader.Nimbus, topology, footer string) error {
	names, err := throughput.Components(cmd.Context(), n, topology)
	if err != nil {
		return err
	}
	const rule = "\n------------------"
	return s.Report(cmd, "Available components for "+topology+" :"+rule+"\n"+strings.Join(names, "\n")+rule+footer, names)
}
