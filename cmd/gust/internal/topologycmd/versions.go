// SPDX-License-Identifier: Apache-2.0

// This file is "gust history", "gust rollback" and the part of "gust submit" that updates a topology.

package topologycmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/submit"
	"github.com/gust-stream/gust/cmd/gust/internal/versions"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/thrift/leader"
)

// updateFlags are the options of an update or a rollback.
type updateFlags struct {
	update, dryRun, noWait bool
	ifChanged              bool
	remove, rename, accept []string
	// keys, integerBits and trustKeys are those of "gust state rescale".
	keys        string
	integerBits int64
	trustKeys   bool
}

func (u *updateFlags) register(cmd *cobra.Command) {
	cmd.Flags().StringArrayVar(&u.remove, "remove", nil,
		"a `COMPONENT` whose keyed state the new version does not continue, or BOLT/FIELD for a kept field that no longer fits; "+
			"a state that no longer fits or that belongs to a dataflow's operator is deleted; may be repeated")
	cmd.Flags().StringArrayVar(&u.accept, "accept", nil, "continue the keyed state despite the `DIFFERENCE` that a refusal has named; may be repeated")
	cmd.Flags().BoolVar(&u.noWait, "no-wait", false, "return once Nimbus has accepted the new version, without waiting until it is healthy")
}

// registerConversion adds the flags that say how an update converts keyed state.
func (u *updateFlags) registerConversion(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringArrayVar(&u.rename, "rename", nil, "`OLD=NEW`: a component that the new version renames, and whose keyed state goes along; may be repeated")
	flags.StringVar(&u.keys, "keys", "", "format of the keys of the states that the update rescales (default inferred from the keys)")
	flags.Int64Var(&u.integerBits, "integer-bits", 0, "32 or 64: the size of the grouped integers of those states (default inferred from the keys)")
	flags.BoolVar(&u.trustKeys, "trust-keys", false, "let the update move the entries of a bolt whose tasks are too few to check its keys")
}

// settings returns the keys for which the flags stand, given the topology's conf.
func (u *updateFlags) settings(conf config.Conf) config.Conf {
	settings := config.Conf{}
	for key, more := range map[string][]string{config.GustUpdateRemoved: u.remove, config.GustUpdateRenamed: u.rename, config.GustUpdateAccepted: u.accept} {
		if len(more) == 0 {
			continue
		}
		settings.SetStrings(key, slices.Concat(conf.Strings(key), more))
	}
	if u.keys != "" {
		settings[config.GustUpdateKeys] = u.keys
	}
	if u.integerBits != 0 {
		settings[config.GustUpdateKeysIntegerBits] = u.integerBits
	}
	if u.trustKeys {
		settings[config.GustUpdateKeysTrusted] = true
	}
	return settings
}

// alreadyRuns reports whether the topology has this build and configuration. It also gives d the mark by which a later call knows that.
func (u *updateFlags) alreadyRuns(cmd *cobra.Command, conf config.Conf, d *submit.Topology) (bool, error) {
	digest, err := d.Digest()
	if err != nil {
		return false, err
	}
	build := versions.Build(digest)
	d.Conf[config.GustUpdateClient] = build.Mark()
	dial := func(ctx context.Context) (*leader.Nimbus, error) { return command.AwaitNimbus(ctx, conf, time.Minute) }
	return build.Runs(cmd.Context(), dial, d.Name, cmd.ErrOrStderr())
}

// send submits a topology as an update.
func (u *updateFlags) send(cmd *cobra.Command, s *command.Settings, conf config.Conf, nimbus *leader.Nimbus, d *submit.Topology, o submit.Options) error {
	r, err := submit.UpdateRequest(cmd.Context(), nimbus, d, o)
	if err != nil {
		return err
	}
	r.DryRun = u.dryRun
	plan, err := update.Call().Ask(cmd.Context(), nimbus.NimbusClient, r)
	if err != nil {
		return versions.Explain(d.Name, err)
	}
	return u.follow(cmd, s, conf, plan)
}

// follow prints a plan, and waits for its outcome unless there is none to wait for.
func (u *updateFlags) follow(cmd *cobra.Command, s *command.Settings, conf config.Conf, plan update.Plan) error {
	result := struct {
		update.Plan
		Outcome *versions.Outcome `json:"outcome,omitempty"`
	}{Plan: plan}
	progress := io.Discard
	if !s.JSON {
		progress = cmd.ErrOrStderr()
		termtext.PrintWarnings(progress, plan.Warnings)
		if err := termtext.PrintLines(cmd.OutOrStdout(), versions.PlanLines(plan, u.dryRun)); err != nil {
			return err
		}
	}
	var failure error
	if !u.dryRun && !u.noWait && !plan.Cancels && plan.Running > 0 {
		dial, err := command.NimbusDialer(conf, time.Minute)
		if err != nil {
			return err
		}
		outcome, err := versions.Follow(cmd.Context(), dial, plan.Topology, plan.Next.ID, progress)
		if err != nil {
			return err
		}
		if result.Outcome, failure = &outcome, outcome.Err(); failure == nil && !s.JSON {
			fmt.Fprintln(cmd.OutOrStdout(), outcome.Success(plan.Topology))
		}
	}
	if s.JSON {
		return errors.Join(termtext.PrintJSON(cmd.OutOrStdout(), result), failure)
	}
	return failure
}

// NewHistory returns the command "history".
func NewHistory() *cobra.Command {
	var s command.Settings
	cmd := &cobra.Command{
		Use:   "history TOPOLOGY",
		Short: "List the versions of a topology, and who has changed what",
		Long: `Lists the versions of a running topology's last five builds, with the newest last, and an update
that is in progress or was given up. "gust rollback" returns to one of them. The history ends when
the topology is killed.`,
		Example: "  gust history words\n  gust history words --json | jq '.versions[-1].status'",
		Args:    command.Usage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			return s.Ask(cmd.Context(), func(nimbus *leader.Nimbus) error {
				h, err := update.HistoryCall().Ask(cmd.Context(), nimbus.NimbusClient, update.Query{Topology: args[0]})
				switch {
				case versions.Unsupported(err):
					return versions.Explain(args[0], err)
				case err != nil:
					return err
				case s.JSON:
					return termtext.PrintJSON(cmd.OutOrStdout(), h)
				}
				return termtext.PrintLines(cmd.OutOrStdout(), versions.HistoryLines(h))
			})
		},
	}
	s.RegisterWithJSON(cmd)
	return cmd
}

// NewRollback returns the command "rollback".
func NewRollback() *cobra.Command {
	var s command.Settings
	var u updateFlags
	var to int
	cmd := &cobra.Command{
		Use:   "rollback TOPOLOGY",
		Short: "Return a topology to the code and configuration of an earlier version",
		Long: `Replaces the running version by a copy of an earlier one, in the same way as an update. By default
that is the newest one that differs from the running version and has not failed or been rolled
back. If an update has not replaced the running version yet, the command cancels it instead.

Keyed state is not rolled back. The earlier code continues with what the later code has written,
and is refused if that does not fit it.`,
		Example: "  gust rollback words\n  gust rollback words --to 3 --dry-run",
		Args:    command.Usage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if cmd.Flags().Changed("to") && to < 1 {
				return command.Usagef("--to takes the number of a version, as gust history lists it")
			}
			conf, _, err := s.Load()
			if err != nil {
				return err
			}
			nimbus, err := command.AwaitNimbus(cmd.Context(), conf, command.StoreTimeout(conf))
			if err != nil {
				return err
			}
			defer command.HangUp(nimbus)
			request := update.Rollback{Topology: args[0], To: to, Remove: u.remove, Accept: u.accept, DryRun: u.dryRun}
			plan, err := update.RollbackCall().Ask(cmd.Context(), nimbus.NimbusClient, request)
			if err != nil {
				return versions.Explain(args[0], err)
			}
			return u.follow(cmd, &s, conf, plan)
		},
	}
	s.RegisterWithJSON(cmd)
	u.register(cmd)
	cmd.Flags().IntVar(&to, "to", 0, "number of the version to return to")
	cmd.Flags().BoolVarP(&u.dryRun, "dry-run", "d", false, "show what would change, without changing anything")
	return cmd
}
