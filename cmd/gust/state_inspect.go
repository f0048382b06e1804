// SPDX-License-Identifier: Apache-2.0

// This file is "gust state ls", "show", "verify", "restore" and "rm".

package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/stateview"
	"github.com/gust-stream/gust/internal/cli/statectl"
	"github.com/gust-stream/gust/internal/views"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/wire"
)

func newStateList() *cobra.Command {
	var s stateSettings
	cmd := &cobra.Command{
		Use:   "ls",
		Short: "List the keyed states of the site, or of one state server",
		Long: `Lists the states that the supervisors last reported, with one line for each component and primary.
Sizes are up to a minute old.

REPLICAS shows how many replicas there are in addition to the primary, and on how many supervisors.
It also says if replicas are still being built, if the site has too few supervisors for them, or if
tasks are waiting for unreachable supervisors that hold their state.

With --dir or --socket, the command instead lists the current state of each task on that state
server.`,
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
	conf, _, err := s.load()
	if err != nil {
		return nil, err
	}
	if lines, err = viewOfNimbus(ctx, conf, views.States()); !errors.Is(err, errReadZooKeeper) {
		return lines, err
	}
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
		Short:   "Show the details of a topology's states on this machine",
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
				err = fmt.Errorf("no such state of topology %s on this machine; gust state ls lists the states of all machines", args[0])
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
		Short: "Check every state on this machine, in memory and on disk",
		Long: `Checks the checksums and structure of all tables and snapshots of this machine's state server. It
prints any damage, and then exits with status 1.

If a state is damaged only in memory or only on disk, it is repaired from the other. Run the command
again to confirm the repair.`,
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
		Short: "Permanently delete a topology's states from this machine",
		Long: `Deletes the states of a topology, component or task from this machine's memory and disk. Run it on
each machine that "gust state ls" names. A state that a task has open is deleted only with --force.
That task then fails and restarts with empty state.

With --lost, the command instead abandons, in the whole site, the states whose supervisors are
unreachable. The tasks that were waiting for them start with empty state.`,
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
	cmd.Flags().BoolVar(&force, "force", false, "also delete states that a task has open; with --lost, also abandon states whose recovery is stuck")
	cmd.Flags().BoolVar(&lost, "lost", false, "abandon the states whose supervisors are unreachable, in the whole site")
	return cmd
}

func newStateRestore() *cobra.Command {
	var s stateSettings
	filter := stateFilter{}
	cmd := &cobra.Command{
		Use:   "restore TOPOLOGY",
		Short: "Rebuild a topology's states from disk or from their replicas",
		Long: `Rebuilds the in-memory tables of a topology's states on this machine from their snapshots and the
journal. Data that is damaged on disk is fetched from replicas on other machines. No committed data
is lost, and tasks that have a state open wait until it is rebuilt.

If a state is damaged everywhere, the command names it and exits with status 1. You can then delete
it with "gust state rm", and its task starts with empty state.`,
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
