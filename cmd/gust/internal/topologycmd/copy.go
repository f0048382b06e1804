// SPDX-License-Identifier: Apache-2.0

// This file is "gust copy": it scales out a bolt with helper instances.

package topologycmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/topology/scaleout"
)

// NewCopy returns the command "copy".
func NewCopy() *cobra.Command {
	var s command.Settings
	var r scaleout.Request
	cmd := &cobra.Command{
		Use:   "copy TOPOLOGY BOLT",
		Short: "Spread an overloaded bolt's input over extra instances, even for a single hot key",
		Long: `Sends part of a bolt's tuples to helper instances. No worker restarts, and the bolt's neighbours are
unaffected. The bolt must run on Go workers, and the topology must have been submitted with an entry
in gust.topology.copies that says how the results are merged.

Run this command in the site where the bolt runs. The helper instances form the component
BOLT.copies, which you can place with "gust move" and "gust slide".`,
		Example: "  gust copy words count --dry-run\n  gust copy words count --copies 2 --by keys\n  gust copy words count --undo",
		Args:    command.Usage(cobra.ExactArgs(2)),
		RunE: func(cmd *cobra.Command, args []string) error {
			r.Topology, r.Component = args[0], args[1]
			if cmd.Flags().Changed("copies") && r.Copies < 1 {
				return command.Usagef("--copies must be at least 1; use --undo to stop using helper instances")
			}
			nimbus, err := s.Nimbus(cmd.Context())
			if err != nil {
				return err
			}
			defer command.HangUp(nimbus)
			changes, err := scaleout.Call().Ask(cmd.Context(), nimbus.NimbusClient, r)
			if err != nil {
				return err
			}
			if s.JSON {
				return termtext.PrintJSON(cmd.OutOrStdout(), changes)
			}
			for _, c := range changes {
				if r.DryRun {
					c.Why = "dry run: " + c.Why
				}
				fmt.Fprintln(cmd.OutOrStdout(), c.Why)
			}
			return nil
		},
	}
	s.RegisterWithJSON(cmd)
	cmd.Flags().IntVar(&r.Copies, "copies", 0, "number of helper instances for each task (default as many as were declared)")
	cmd.Flags().StringVar((*string)(&r.By), "by", "", "how to divide tuples: range splits the key range, keys spreads hot keys (default whichever balances the measured load)")
	cmd.Flags().Int32Var(&r.Task, "task", 0, "change only the task with this id (default all)")
	command.AddUndo(cmd, &r.Off, "stop using helper instances")
	cmd.Flags().BoolVarP(&r.DryRun, "dry-run", "d", false, "show what would happen, without changing anything")
	return cmd
}
