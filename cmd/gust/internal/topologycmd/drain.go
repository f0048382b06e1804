// SPDX-License-Identifier: Apache-2.0

// This file is "gust drain".

package topologycmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/versions"
	"github.com/gust-stream/gust/internal/control/machines"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/leader"
)

const (
	drainPoll = 500 * time.Millisecond
	// drainPatience is how long the command tries to reach a leader, and stuckFor how long it waits for room that may be about to be freed.
	drainPatience = 2 * time.Minute
	stuckFor      = 3 * time.Second
)

// NewDrain returns the command "drain".
func NewDrain() *cobra.Command {
	var s command.Settings
	var r machines.Request
	var noWait bool
	cmd := &cobra.Command{
		Use:   "drain [HOST]",
		Short: "Empty a machine so that it can be switched off, or bring it back",
		Long: `Migrates the workers of a host, or of the supervisor with that id, to other machines, and rebuilds its
replicas of keyed state elsewhere. The command returns when the machine is empty, and names any
Nimbus, ZooKeeper or DRPC server that still runs there. The machine gets no new work, also after a
reboot, until --undo brings it back. Without a host, the command lists the drained machines.

Nimbus refuses a drain if something on the machine has nowhere to go. Once accepted, a drain goes on
without this command, and under a new leader. Run the command again to follow it.`,
		Example: "  gust drain node3.example.org && ssh node3.example.org sudo reboot\n  gust drain node3.example.org --undo\n  gust drain --json",
		Args:    command.Usage(cobra.MaximumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case len(args) == 0 && (r != machines.Request{} || noWait):
				return command.Usagef("name a host or the id of a supervisor")
			case len(args) == 0:
				return explainDrain(listDrains(cmd, &s))
			case r.Undo && (r.Force || noWait):
				return command.Usagef("--undo takes neither --force nor --no-wait")
			}
			r.Host = args[0]
			return explainDrain(drain(cmd, &s, r, noWait))
		},
	}
	s.RegisterWithJSON(cmd)
	cmd.Flags().BoolVar(&r.Undo, "undo", false, "let the machine get work again")
	cmd.Flags().BoolVar(&r.Force, "force", false, "begin even if some workers or replicas have nowhere to go; those stay until there is room")
	cmd.Flags().BoolVarP(&r.DryRun, "dry-run", "d", false, "show what would have to move and whether it can, without changing anything")
	cmd.Flags().BoolVar(&noWait, "no-wait", false, "return once Nimbus has accepted the drain")
	return cmd
}

func explainDrain(err error) error {
	if versions.Unsupported(err) {
		return errors.New("this cluster runs Apache Storm or an older gust, which cannot drain a machine")
	}
	return err
}

func listDrains(cmd *cobra.Command, s *command.Settings) error {
	return s.Ask(cmd.Context(), func(nimbus *leader.Nimbus) error {
		list, err := machines.ListCall().Ask(cmd.Context(), nimbus.NimbusClient, struct{}{})
		if err != nil {
			return err
		}
		if s.JSON || len(list.Drains) == 0 {
			return s.Report(cmd, "No machine is drained.", list.Drains)
		}
		return termtext.PrintLines(cmd.OutOrStdout(), termtext.Table("HOST\tSINCE\tBY\tWORKERS\tSTATES\tSTATUS", list.Drains, func(d *machines.Drain) []string {
			status := cmp.Or(strings.Join(d.Obstacles, "; "), "draining")
			if d.Done {
				status = "drained"
			}
			if d.Done && d.Idle > 0 {
				status += ", but holds " + termtext.Plural(d.Idle, "unused keyed state")
			}
			return []string{d.Host, termtext.Time(d.Since), cmp.Or(d.By, "-"), strconv.Itoa(d.Workers), strconv.Itoa(d.States), status}
		}))
	})
}

func drain(cmd *cobra.Command, s *command.Settings, r machines.Request, noWait bool) error {
	ctx := cmd.Context()
	conf, _, err := s.Load()
	if err != nil {
		return err
	}
	nimbus, err := command.AwaitNimbus(ctx, conf, time.Minute)
	if err != nil {
		return err
	}
	d, err := machines.DrainCall().Ask(ctx, nimbus.NimbusClient, r)
	if err == nil && !r.Undo {
		d.Daemons = daemonsLeft(ctx, nimbus, d.Host)
	}
	command.HangUp(nimbus)
	daemons := d.Daemons
	switch {
	case err != nil:
		return err
	case r.Undo && r.DryRun:
		return s.Report(cmd, termtext.Linef("%s would get work again.", d.Host), d)
	case r.Undo:
		return s.Report(cmd, termtext.Linef("%s gets work again. To spread a running topology over it, use storm rebalance.", d.Host), d)
	case r.DryRun:
		return s.Report(cmd, withDaemons(termtext.Linef("Would drain %s: %s.", d.Host, leftOn(d)), daemons), d)
	case noWait:
		return s.Report(cmd, withDaemons(termtext.Linef("Draining %s: %s.", d.Host, leftOn(d)), daemons), d)
	}
	dial, err := command.NimbusDialer(conf, time.Minute)
	if err != nil {
		return err
	}
	progress := cmd.ErrOrStderr()
	if s.JSON {
		progress = io.Discard
	}
	if d, err = followDrain(ctx, dial, d, progress); err != nil {
		return err
	}
	d.Daemons = daemons
	if nimbus, err := dial(ctx); err == nil { // A drain can take long, so what the daemons hold may have changed.
		d.Daemons = daemonsLeft(ctx, nimbus, d.Host)
		command.HangUp(nimbus)
	}
	if !d.Done {
		err = fmt.Errorf("%s cannot be switched off yet: %s; Nimbus keeps trying until gust drain --undo", d.Host, termtext.Harmless(leftOn(d)))
		if s.JSON {
			err = errors.Join(err, termtext.PrintJSON(cmd.OutOrStdout(), d))
		}
		return err
	}
	return s.Report(cmd, drainedText(d), d)
}

// drainedText describes a drain that is done. It calls a machine dispensable only if nothing is known to be left on it.
func drainedText(d machines.Drain) string {
	if d.Idle == 0 && len(d.Daemons) == 0 {
		return termtext.Linef("%s is drained, and can be switched off.", d.Host)
	}
	if d.Idle == 0 {
		return withDaemons(termtext.Linef("%s is drained.", d.Host), d.Daemons)
	}
	return withDaemons(termtext.Linef("%s is drained, but keep its disk: it may have the only replica of %s that no running task uses; see gust state ls.",
		d.Host, termtext.Plural(d.Idle, "keyed state")), d.Daemons)
}

func leftOn(d machines.Drain) string {
	if d.Workers+d.States == 0 && d.Idle > 0 {
		return termtext.Plural(d.Idle, "unused keyed state") + " cannot move"
	}
	if d.Workers+d.States == 0 {
		return "nothing is left to move"
	}
	return strings.Join(append([]string{termtext.Plural(d.Workers, "worker") + " and " + termtext.Plural(d.States, "keyed state") + " to move"}, d.Obstacles...), "; ")
}

// followDrain prints the progress of a drain until it is done or stuck. It follows a fail-over.
func followDrain(ctx context.Context, dial versions.Dialer, d machines.Drain, progress io.Writer) (machines.Drain, error) {
	said, line, heard, moving := "", leftOn(d), time.Now(), time.Now()
	for !d.Done && (!d.Stuck || heard.Sub(moving) < stuckFor) {
		if line != said {
			said = line
			fmt.Fprintln(progress, termtext.Linef("%s: %s", d.Host, line))
		}
		if clock.Wait(ctx, drainPoll) != nil {
			return d, errors.New("interrupted; Nimbus goes on with the drain until gust drain --undo")
		}
		var list machines.List
		nimbus, err := dial(ctx)
		if err == nil {
			list, err = machines.ListCall().Ask(ctx, nimbus.NimbusClient, struct{}{})
			command.HangUp(nimbus)
		}
		at := slices.IndexFunc(list.Drains, func(other machines.Drain) bool { return other.Host == d.Host })
		switch {
		case extension.CodeOf(err) == extension.Denied, err != nil && time.Since(heard) > drainPatience:
			return d, fmt.Errorf("follow the drain, which goes on without this command: %w", err)
		case err != nil:
			line = "waiting for a leading Nimbus, which will continue"
		case at < 0:
			return d, fmt.Errorf("the drain of %s has been undone", d.Host)
		default:
			d, line, heard = list.Drains[at], leftOn(list.Drains[at]), time.Now()
			if !d.Stuck {
				moving = heard
			}
		}
	}
	return d, nil
}
