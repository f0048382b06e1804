// SPDX-License-Identifier: Apache-2.0

// This file is "gust copy": the tasks of a bolt share their work with copies.

package main

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/federation/balance"
	"github.com/gust-stream/gust/internal/termtext"
)

func newCopy() *cobra.Command {
	var s settings
	var r balance.Copy
	cmd := &cobra.Command{
		Use:   "copy TOPOLOGY BOLT",
		Short: "Have copies of a busy bolt take a part of its tuples, also of a single key",
		Long: "The bolt runs on Go workers, and gust.topology.copies has declared its merge at the submit. Nothing starts again, and its neighbours\n" +
			"notice nothing. Call it in the site in which the bolt runs. The copies are the component BOLT.copies, which gust slide and gust move place.",
		Example: "  gust copy words count --dry-run\n  gust copy words count --copies 2 --by keys\n  gust copy words count --off",
		Args:    usage(cobra.ExactArgs(2)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if r.Topology, r.Component = args[0], args[1]; cmd.Flags().Changed("copies") && r.Copies < 1 {
				return usagef("--copies takes at least 1; --off is for none")
			}
			nimbus, err := s.nimbus(cmd.Context())
			if err != nil {
				return err
			}
			defer hangUp(nimbus)
			changes, err := balance.CopyCall().Ask(cmd.Context(), nimbus.NimbusClient, r)
			if err != nil {
				return err
			}
			if s.json {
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
	s.register(cmd)
	s.registerJSON(cmd)
	cmd.Flags().IntVar(&r.Copies, "copies", 0, "how many each task uses (default all that it has room for)")
	cmd.Flags().StringVar((*string)(&r.By), "by", "", "range divides the keys, keys deals the hot ones out (default whichever evens out what was measured)")
	cmd.Flags().Int32Var(&r.Task, "task", 0, "only the task with this id (default all)")
	cmd.Flags().BoolVar(&r.Off, "off", false, "use no copies any more")
	cmd.Flags().BoolVar(&r.DryRun, "dry-run", false, "say what would happen, and change nothing")
	return cmd
}
