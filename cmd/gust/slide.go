// SPDX-License-Identifier: Apache-2.0

// This file is "gust slide" and "gust site balance": tasks go to another site.

package main

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/span"
	"github.com/gust-stream/gust/internal/clock"
)

// slidePatience is how long the command waits for other sites to follow.
const slidePatience = 2 * time.Minute

func newSlide() *cobra.Command {
	var s settings
	var r span.Slide
	cmd := &cobra.Command{
		Use:   "slide TOPOLOGY [COMPONENT] --to SITE",
		Short: "Take a running component, or some of its tasks, to another site",
		Long: "Call it in the topology's home site. Tuples wait upstream meanwhile, and workers that gain or lose a task start again.\n" +
			"Keyed state is copied first, while the tasks work on; if that fails, all stays where it is.\n" +
			"--tasks splits the component. --from without a component takes all that a site runs, as when it is lost; the standby of a lost\n" +
			"home may do that too. The command returns when the sites that are up follow. gust move is for tasks within a site.",
		Example: "  gust slide words count --to us\n  gust slide words count --tasks 2 --to asia --dry-run\n  gust slide words asia/count --to us\n" +
			"  gust slide eu/words --from asia --to us",
		Args: usage(cobra.RangeArgs(1, 2)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if r.Topology = args[0]; len(args) == 2 {
				r.Component = args[1]
			}
			if r.To == "" || r.Component == "" && r.From == "" || cmd.Flags().Changed("tasks") && r.Tasks < 1 {
				return usagef("name a component or --from, and --to; --tasks takes at least 1")
			}
			conf, _, err := s.load()
			if err != nil {
				return err
			}
			return slide(cmd, conf, r, s.json)
		},
	}
	s.register(cmd)
	s.registerJSON(cmd)
	cmd.Flags().StringVar(&r.To, "to", "", "the site that gets the tasks")
	cmd.Flags().StringVar(&r.From, "from", "", "only tasks of this site")
	cmd.Flags().IntVar(&r.Tasks, "tasks", 0, "only so many (default all)")
	cmd.Flags().BoolVar(&r.DryRun, "dry-run", false, "say what would happen, and change nothing")
	return cmd
}

func newSiteBalance() *cobra.Command {
	var s settings
	var dryRun bool
	cmd := &cobra.Command{
		Use:     "balance",
		Short:   "Give work to a neighbour if this site has too much",
		Long:    "Follows the gateway's advice once. That needs gust.balance.cores and gust.balance.contracts; gust.balance.auto does it without you.",
		Example: "  gust site balance --dry-run",
		Args:    usage(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			conf, _, err := s.load()
			if err != nil {
				return err
			}
			report, err := siteReport(cmd.Context(), conf)
			switch advice := report.Advice; {
			case err != nil:
				return err
			case advice == nil || report.Stale:
				return fmt.Errorf("the gateway has no advice: it needs %s, and it and Nimbus must be up", config.GustBalanceCores)
			case advice.Slide != nil:
				advice.Slide.DryRun = dryRun
				return slide(cmd, conf, *advice.Slide, s.json)
			case s.json:
				return printJSON(cmd.OutOrStdout(), advice)
			}
			fmt.Fprintln(cmd.OutOrStdout(), "nothing moves:", report.Advice.Why)
			return nil
		},
	}
	s.register(cmd)
	s.registerJSON(cmd)
	cmd.Flags().BoolVar(&dryRun, "dry-run", false, "say what would happen, and change nothing")
	return cmd
}

func slide(cmd *cobra.Command, conf config.Conf, r span.Slide, asJSON bool) error {
	nimbus, err := dialNimbusFor(cmd.Context(), conf, 2*slidePatience) // it waits for the target too
	if err != nil {
		return err
	}
	defer hangUp(nimbus)
	slid, err := span.SlideCall().Ask(cmd.Context(), nimbus.NimbusClient, r)
	switch {
	case err != nil:
	case asJSON:
		err = printJSON(cmd.OutOrStdout(), slid)
	case r.DryRun:
		fmt.Fprintln(cmd.OutOrStdout(), "dry run:", slid.Placement.Why)
	default:
		fmt.Fprintln(cmd.OutOrStdout(), slid.Placement.Why)
	}
	if err != nil || r.DryRun {
		return err
	}
	if slid.Placement.Bringing != nil {
		if slid.Placement, err = awaitStates(cmd.Context(), conf, slid); err != nil {
			return err
		}
	}
	if err := awaitFollowers(cmd.Context(), conf, slid); err != nil {
		return fmt.Errorf("the slide stands and tuples wait for it (see gust site ls, or slide back), but %w", err)
	}
	return nil
}

// awaitStates gives the placement that an announced slide has led to.
func awaitStates(ctx context.Context, conf config.Conf, slid span.Slid) (span.Placement, error) {
	announced, next := slid.Placement, slid.Placement.Final()
	for {
		report, err := siteReport(ctx, conf)
		if err != nil {
			return next, err
		}
		own, held := ownPart(report, slid.ID)
		switch {
		case report.Stale:
			return next, errors.New("this site's gateway is silent; it goes on with the slide when it is back, see gust events")
		case !held:
			return next, fmt.Errorf("topology %s has ended", slid.ID)
		case own.Brought == announced.Version():
			_, err := fmt.Sscanf(own.Placement, "%d.%d", &next.Term, &next.Number)
			return next, err
		case own.Placement != announced.Version() && own.Copied != announced.Version() && announced.ReachedBy(own.Placement):
			return next, fmt.Errorf("the slide did not come to pass: %s", own.Why)
		}
		if err := clock.Wait(ctx, time.Second/2); err != nil {
			return next, fmt.Errorf("the slide goes on, see gust events: %w", err)
		}
	}
}

func ownPart(report cluster.SiteReport, id string) (span.Part, bool) {
	for _, p := range report.Parts {
		if p.Topology == id && p.Site == report.Site {
			return p, true
		}
	}
	return span.Part{}, false
}

func awaitFollowers(ctx context.Context, conf config.Conf, slid span.Slid) error {
	for asked := time.Now(); ; {
		report, err := siteReport(ctx, conf)
		if err != nil {
			return err
		}
		if report.Stale {
			return errors.New("this site's gateway is silent")
		}
		var late []string
		for _, p := range report.Parts {
			if p.Topology != slid.ID || p.Stale || slid.Placement.ReachedBy(p.Placement) || p.Placement == "" && len(p.Tasks) == 0 {
				continue
			}
			if late = append(late, p.Site); p.Refused != "" && slid.Placement.Runs(p.Site) {
				return fmt.Errorf("site %s refuses: %q", p.Site, p.Refused)
			}
		}
		if late == nil {
			return nil
		}
		if time.Since(asked) > slidePatience || clock.Wait(ctx, time.Second) != nil {
			return fmt.Errorf("%s did not follow yet", strings.Join(late, ", "))
		}
	}
}
