// SPDX-License-Identifier: Apache-2.0

// This file holds the storm commands that look at topologies and start or stop them: list, kill, activate, deactivate,
// get-errors.

package stormcmd

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/stormcli"
	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/storm"
)

func newList() *cobra.Command {
	var s command.Settings
	cmd := &cobra.Command{
		Use:     "list",
		Short:   "List the topologies and their states",
		Example: "  storm list\n  storm list --json",
		Args:    command.Usage(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			var topologies []*storm.TopologySummary
			err := s.Ask(cmd.Context(), func(n *leader.Nimbus) (err error) {
				topologies, err = n.GetTopologySummaries(cmd.Context())
				return err
			})
			if err != nil {
				return err
			}
			if s.JSON {
				return termtext.PrintJSON(cmd.OutOrStdout(), topologies)
			}
			if len(topologies) == 0 {
				_, err := fmt.Fprintln(cmd.OutOrStdout(), "No topologies running.")
				return err
			}
			if _, err := fmt.Fprint(cmd.OutOrStdout(), listOf(topologies)); err != nil {
				return err
			}
			for _, t := range topologies {
				SayUnscheduled(cmd.ErrOrStderr(), t)
			}
			return nil
		},
	}
	s.RegisterWithJSON(cmd)
	return cmd
}

// listOf returns the table in Storm's layout, which scripts read.
func listOf(topologies []*storm.TopologySummary) string {
	const row = "%-20v %-10v %-10v %-12v %-12v %-20v %-20v\n"
	var table strings.Builder
	fmt.Fprintf(&table, row, "Topology_name", "Status", "Num_tasks", "Num_workers", "Uptime_secs", "Topology_Id", "Owner")
	table.WriteString(strings.Repeat("-", 88) + "\n")
	for _, t := range topologies {
		fmt.Fprintf(&table, row, t.Name, t.Status, t.NumTasks, t.NumWorkers, t.UptimeSecs, t.ID, t.GetOwner())
	}
	return table.String()
}

// printLikeStorm prints a value on one line, with the escapes of Storm's JSON library.
func printLikeStorm(out io.Writer, value any) error {
	var plain, line strings.Builder
	encoder := json.NewEncoder(&plain)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(value); err != nil {
		return err
	}
	for _, r := range plain.String() {
		switch {
		case r == '/':
			line.WriteString(`\/`)
		case r >= 0x7f && r <= 0x9f, r >= 0x2000 && r <= 0x20ff:
			fmt.Fprintf(&line, `\u%04X`, r)
		default:
			line.WriteRune(r)
		}
	}
	_, err := io.WriteString(out, line.String())
	return err
}

// SayUnscheduled tells what keeps a topology from running as it should. It goes to stderr: what prints lists has readers that are programs.
func SayUnscheduled(out io.Writer, t *storm.TopologySummary) {
	if status := t.GetSchedStatus(); status != "" && !errcode.IsFullyScheduled(status) {
		fmt.Fprintf(out, "%s: %s\n", t.Name, status)
	}
}

func newKill() *cobra.Command {
	var s command.Settings
	var wait int32
	var ignore bool
	cmd := &cobra.Command{
		Use:     "kill TOPOLOGY ...",
		Short:   "Kill topologies: spouts stop at once, workers after the wait",
		Example: "  storm kill words -w 5",
		Args:    command.Usage(cobra.MinimumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := atLeast(cmd, "wait", wait, 0); err != nil {
				return err
			}
			options := storm.NewKillOptions()
			if cmd.Flags().Changed("wait") {
				options.WaitSecs = &wait
			}
			return eachTopology(&s, cmd, args, "Killed topology", ignore, func(ctx context.Context, n *leader.Nimbus, name string) error {
				return n.KillTopologyWithOpts(ctx, name, options)
			})
		},
	}
	s.RegisterWithJSON(cmd)
	cmd.Flags().Int32VarP(&wait, "wait", "w", 0, "seconds between the spouts' stop and the workers' end (default the topology's message timeout)")
	cmd.Flags().BoolVarP(&ignore, "ignore-errors", "i", false, "go on with the next topology after an error; the exit status is still 1")
	stormcli.Alias(cmd.Flags(), "wait-time-secs", "wait")
	return cmd
}

func newActivate() *cobra.Command {
	return newSwitch("activate", "Let a topology's spouts run", "Activated topology", (*storm.NimbusClient).Activate)
}

func newDeactivate() *cobra.Command {
	return newSwitch("deactivate", "Let a topology's spouts pause", "Deactivated topology", (*storm.NimbusClient).Deactivate)
}

func newSwitch(name, short, done string, call func(*storm.NimbusClient, context.Context, string) error) *cobra.Command {
	var s command.Settings
	cmd := &cobra.Command{
		Use:     name + " TOPOLOGY",
		Short:   short,
		Example: "  storm " + name + " words",
		Args:    command.Usage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			return eachTopology(&s, cmd, args, done, false, func(ctx context.Context, n *leader.Nimbus, name string) error {
				return call(n.NimbusClient, ctx, name)
			})
		},
	}
	s.RegisterWithJSON(cmd)
	return cmd
}

// outcome is what --json prints of a command that changes a topology: the command's name, or why it went wrong.
type outcome struct {
	Topology string `json:"topology"`
	Did      string `json:"did,omitempty"`
	Error    string `json:"error,omitempty"`
}

// eachTopology does one thing to every named topology over one connection. With --json it prints an outcome for each, one after the other.
func eachTopology(s *command.Settings, cmd *cobra.Command, names []string, done string, ignore bool, do func(context.Context, *leader.Nimbus, string) error) error {
	return s.Ask(cmd.Context(), func(n *leader.Nimbus) error {
		var status error
		for _, name := range names {
			err := do(cmd.Context(), n, name)
			if err != nil {
				status = command.ExitError(1)
			}
			switch {
			case err == nil:
				err = s.Report(cmd, done+": "+name, outcome{Topology: name, Did: cmd.Name()})
			case ignore && s.JSON:
				err = termtext.PrintJSON(cmd.OutOrStdout(), outcome{Topology: name, Error: stormcli.Explain(err).Error()})
			case ignore:
				_, err = fmt.Fprintf(cmd.ErrOrStderr(), "%s: %v\n", name, stormcli.Explain(err))
			}
			if err != nil {
				return err
			}
		}
		return status
	})
}

func newGetErrors() *cobra.Command {
	var s command.Settings
	cmd := &cobra.Command{
		Use:     "get-errors TOPOLOGY",
		Aliases: []string{"get_errors"},
		Short:   "Print the last error of each component, as JSON",
		Example: "  storm get-errors words",
		Args:    command.Usage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			var info *storm.TopologyInfo
			err := s.Ask(cmd.Context(), func(n *leader.Nimbus) (err error) {
				info, err = n.GetTopologyInfoByNameWithOpts(cmd.Context(), args[0], &storm.GetInfoOptions{NumErrChoice: new(storm.NumErrorsChoice_ONE)})
				if _, gone := errors.AsType[*storm.NotAliveException](err); gone {
					return nil
				}
				return err
			})
			switch {
			case err != nil:
				return err
			case info == nil && !s.JSON:
				return printLikeStorm(cmd.OutOrStdout(), map[string]string{"Failure": "No topologies running with name " + args[0]})
			case info == nil:
				return termtext.PrintJSON(cmd.OutOrStdout(), map[string]string{"Failure": "no topology of the name " + args[0] + " is alive"})
			}
			found := map[string]string{}
			for component, errs := range info.Errors {
				if len(errs) > 0 {
					found[component] = errs[0].Error
				}
			}
			result := map[string]any{"Topology Name": info.Name, "Comp-Errors": found}
			if !s.JSON {
				return printLikeStorm(cmd.OutOrStdout(), result)
			}
			for component, text := range found {
				found[component] = strings.TrimSpace(text)
			}
			return termtext.PrintJSON(cmd.OutOrStdout(), result)
		},
	}
	s.RegisterWithJSON(cmd)
	return cmd
}
