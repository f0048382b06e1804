// SPDX-License-Identifier: Apache-2.0

// This file is "gust slide" and "gust site balance": tasks go to another site.

package sitecmd

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/siteclient"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/format/termtext"
)

// NewSlide returns the command "slide".
func NewSlide() *cobra.Command {
	var s command.Settings
	var r multisite.Slide
	cmd := &cobra.Command{
		Use:   "slide TOPOLOGY [COMPONENT] --to SITE",
		Short: "Transfer a running component, or some of its tasks, to another site",
		Long: `Transfers tasks to another site. Run this command in the topology's home site. It returns when all
reachable sites have adopted the new placement. To migrate a task within a site, use "gust move".

Keyed state is transferred first, while the tasks keep running. If that fails, the tasks stay where
they are. Tuples then wait upstream while the workers that gain or lose a task restart.

--tasks splits a component between sites. --from without a component transfers everything that a
site runs, for example after that site has failed. If the home site has failed, you can do this from
its standby site.`,
		Example: "  gust slide words count --to us\n  gust slide words count --tasks 2 --to asia --dry-run\n  gust slide words asia/count --to us\n" +
			"  gust slide eu/words --from asia --to us",
		Args: command.Usage(cobra.RangeArgs(1, 2)),
		RunE: func(cmd *cobra.Command, args []string) error {
			r.Topology = args[0]
			if len(args) == 2 {
				r.Component = args[1]
			}
			if r.To == "" || r.Component == "" && r.From == "" || cmd.Flags().Changed("tasks") && r.Tasks < 1 {
				return command.Usagef("a slide needs --to, and a component or --from; --tasks must be at least 1")
			}
			conf, _, err := s.Load()
			if err != nil {
				return err
			}
			return slide(cmd, conf, r, s.JSON)
		},
	}
	s.RegisterWithJSON(cmd)
	cmd.Flags().StringVar(&r.To, "to", "", "site that receives the tasks")
	cmd.Flags().StringVar(&r.From, "from", "", "transfer only tasks that run in this site")
	cmd.Flags().IntVar(&r.Tasks, "tasks", 0, "number of tasks to transfer (default all)")
	cmd.Flags().BoolVarP(&r.DryRun, "dry-run", "d", false, "show what would happen, without changing anything")
	return cmd
}

func newSiteBalance() *cobra.Command {
	var s command.Settings
	var dryRun bool
	cmd := &cobra.Command{
		Use:   "balance",
		Short: "Slide tasks to another site if this one is overloaded",
		Long: `Carries out the slide that the gateway currently recommends, if there is one. This needs
gust.balance.cores and gust.balance.contracts. Set gust.balance.auto to balance automatically.`,
		Example: "  gust site balance --dry-run",
		Args:    command.Usage(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			conf, _, err := s.Load()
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
				return slide(cmd, conf, *advice.Slide, s.JSON)
			case s.JSON:
				return termtext.PrintJSON(cmd.OutOrStdout(), advice)
			}
			fmt.Fprintln(cmd.OutOrStdout(), "nothing moves:", report.Advice.Why)
			return nil
		},
	}
	s.RegisterWithJSON(cmd)
	cmd.Flags().BoolVarP(&dryRun, "dry-run", "d", false, "show what would happen, without changing anything")
	return cmd
}

// requestSlide asks Nimbus for a slide. With several Nimbuses, it outlasts a fail-over.
func requestSlide(cmd *cobra.Command, conf config.Conf, r multisite.Slide) (multisite.Slid, error) {
	dial, err := command.NimbusDialer(conf, 2*siteclient.FollowTimeout) // Nimbus also waits for the target site
	if err != nil {
		return multisite.Slid{}, err
	}
	if len(conf.Strings(config.NimbusSeeds)) > 1 {
		return siteclient.RequestSlide(cmd.Context(), dial, r, cmd.ErrOrStderr())
	}
	nimbus, err := dial(cmd.Context())
	if err != nil {
		return multisite.Slid{}, err
	}
	defer command.HangUp(nimbus)
	return multisite.SlideCall().Ask(cmd.Context(), nimbus.NimbusClient, r)
}

func slide(cmd *cobra.Command, conf config.Conf, r multisite.Slide, asJSON bool) error {
	slid, err := requestSlide(cmd, conf, r)
	switch {
	case err != nil:
	case asJSON:
		err = termtext.PrintJSON(cmd.OutOrStdout(), slid)
	case r.DryRun:
		fmt.Fprintln(cmd.OutOrStdout(), "dry run:", slid.Placement.Why)
	default:
		fmt.Fprintln(cmd.OutOrStdout(), slid.Placement.Why)
	}
	if err != nil || r.DryRun {
		return err
	}
	err = siteclient.AwaitSlide(cmd.Context(), slid, func(ctx context.Context) (sitestore.Report, error) { return siteReport(ctx, conf) })
	if err == nil && !asJSON && slid.Placement.Bringing != nil {
		fmt.Fprintln(cmd.OutOrStdout(), "the tasks and their keyed state are now in site", r.To)
	}
	return err
}
