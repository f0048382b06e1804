// SPDX-License-Identifier: Apache-2.0

// This file is "gust state ls", "show", "verify", "restore" and "rm".

package main

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/stateview"
	"github.com/gust-stream/gust/internal/cli/statectl"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/wire"
)

func newStateList() *cobra.Command {
	var s stateSettings
	cmd := &cobra.Command{
		Use:   "ls",
		Short: "List keyed states, of all supervisors or of one state server",
		Long: "Lists what the supervisors last told of the states they keep, a line for each component and supervisor; sizes are up to a minute old.\n" +
			"COPIES tells how many there are beside that one and on how many other supervisors, or which supervisors tasks wait for.\n" +
			"With --dir or --socket it lists each task's state on that server as it is now.",
		Example: "  gust state ls\n  gust state ls --json\n  gust state ls --dir /tmp/state",
		Args:    usage(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if s.dir != "" || s.socket != "" {
				return s.with(cmd.Context(), func(c *statectl.Client) error {
					infos, err := c.List(statectl.Filter{Task: -1})
					if err != nil {
						return err
					}
					return statectl.PrintTasks(cmd.OutOrStdout(), infos, s.json)
				})
			}
			lines, err := s.reports(cmd.Context())
			if err != nil {
				return err
			}
			return statectl.PrintSummary(cmd.OutOrStdout(), lines, s.json)
		},
	}
	s.register(cmd)
	return cmd
}

// reports reads what the supervisors have reported about their states.
func (s *stateSettings) reports(ctx context.Context) (lines []stateview.Line, err error) {
	err = s.withCluster(ctx, func(state *cluster.State) error {
		lines, err = stateview.Read(ctx, state)
		return err
	})
	return lines, err
}

func newStateShow() *cobra.Command {
	var s stateSettings
	filter := stateFilter{}
	cmd := &cobra.Command{
		Use:     "show TOPOLOGY",
		Short:   "Show all that this machine knows of a topology's states",
		Example: "  gust state show words\n  gust state show words --component count --task 3 --json",
		Args:    usage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := filter.name(cmd.Context(), &s.settings, args[0]); err != nil {
				return err
			}
			var infos []wire.Info
			err := s.with(cmd.Context(), func(c *statectl.Client) (err error) {
				infos, err = c.List(filter.Filter)
				return err
			})
			if err == nil && len(infos) == 0 {
				err = fmt.Errorf("no such state of topology %s on this machine; gust state ls lists those of all", args[0])
			}
			if err != nil {
				return err
			}
			records := map[stateapi.Name]*replica.Word{}
			if s.dir == "" && s.socket == "" {
				if err := s.withCluster(cmd.Context(), func(state *cluster.State) (err error) {
					records, err = statectl.Records(cmd.Context(), state, filter.Filter)
					return err
				}); err != nil {
					return err
				}
			}
			return statectl.Show(cmd.OutOrStdout(), infos, records, s.json)
		},
	}
	s.register(cmd)
	filter.register(cmd)
	return cmd
}

func newStateVerify() *cobra.Command {
	var s stateSettings
	cmd := &cobra.Command{
		Use:   "verify",
		Short: "Check every state of this machine, in memory and on the disk",
		Long: "Reads all tables and snapshots of this machine's state server and checks their checksums and structure. It prints what is damaged and\n" +
			"exits with 1 if anything is. Where one of memory and disk is whole, it is used to mend the other: verify again to see that it was.",
		Example: "  gust state verify\n  gust state verify --dir /tmp/state --json",
		Args:    usage(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			return s.with(cmd.Context(), func(c *statectl.Client) error {
				damaged, err := c.Verify(cmd.OutOrStdout(), s.json)
				if err == nil && damaged {
					err = exitError(1)
				}
				return err
			})
		},
	}
	s.register(cmd)
	return cmd
}

func newStateRemove() *cobra.Command {
	var s stateSettings
	var force, lost bool
	filter := stateFilter{}
	cmd := &cobra.Command{
		Use:   "rm TOPOLOGY",
		Short: "Remove a topology's states from this machine, for good",
		Long: "Removes the states of a topology from this machine's memory and disk, or those of one component or task. States that a task has open\n" +
			"are removed with --force only; the task then fails and begins anew. Run it on each machine that gust state ls names.\n" +
			"With --lost it gives up, for the whole site, the states that tasks wait for because the supervisors that had them are away.",
		Example: "  gust state rm words\n  gust state rm words --component count --owner ann\n  gust state rm words --lost",
		Args:    usage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := filter.name(cmd.Context(), &s.settings, args[0]); err != nil {
				return err
			}
			if lost {
				return s.withCluster(cmd.Context(), func(state *cluster.State) error {
					return statectl.RemoveLost(cmd.Context(), state, cmd.OutOrStdout(), filter.Filter, force, s.json)
				})
			}
			return s.with(cmd.Context(), func(c *statectl.Client) error {
				return c.Remove(cmd.OutOrStdout(), filter.Filter, force, s.json)
			})
		},
	}
	s.register(cmd)
	filter.register(cmd)
	cmd.Flags().BoolVar(&force, "force", false, "also states that a task has open; with --lost, also states whose recovery does not end")
	cmd.Flags().BoolVar(&lost, "lost", false, "only states that are lost with their supervisors, on all machines")
	return cmd
}

func newStateRestore() *cobra.Command {
	var s stateSettings
	filter := stateFilter{}
	cmd := &cobra.Command{
		Use:   "restore TOPOLOGY",
		Short: "Read a topology's states from the disk again, or from their copies",
		Long: "Builds the tables of a topology's states on this machine anew from snapshots and journal; what is damaged there comes from its copies on\n" +
			"other machines. Nothing committed is lost by it, and tasks that have a state open wait meanwhile. A state that is damaged everywhere is\n" +
			"named, and the command exits with 1; gust state rm removes it, and its task begins anew.",
		Example: "  gust state restore words\n  gust state restore words --component count --task 3",
		Args:    usage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := filter.name(cmd.Context(), &s.settings, args[0]); err != nil {
				return err
			}
			return s.with(cmd.Context(), func(c *statectl.Client) error { return c.Restore(cmd.OutOrStdout(), filter.Filter, s.json) })
		},
	}
	s.register(cmd)
	filter.register(cmd)
	return cmd
}
