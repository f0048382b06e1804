// SPDX-License-Identifier: Apache-2.0

// This file is "gust site": a site's identity, and how it sees the others.

package main

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/cli/multisite"
	"github.com/gust-stream/gust/internal/termtext"
)

func newSite() *cobra.Command {
	cmd := &cobra.Command{
		Use: "site", Short: "Make this cluster a site, and see the others", Example: "  gust site init eu --dir /etc/gust\n  gust site ls",
		Args: usage(cobra.NoArgs), RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	cmd.AddCommand(newSiteInit(), newSiteList(), newSiteBalance())
	return cmd
}

func newSiteInit() *cobra.Command {
	var s settings
	var dir string
	cmd := &cobra.Command{
		Use:     "init NAME",
		Short:   "Make a site's key and certificate",
		Long:    "Writes NAME.key and a self-signed NAME.crt, and prints the lines for storm.yaml. Give the certificate to the other sites. Nothing is overwritten.",
		Example: "  gust site init eu --dir /etc/gust >> /etc/storm/storm.yaml",
		Args:    usage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			dir, err := filepath.Abs(dir)
			if err != nil {
				return err
			}
			if err := sites.NewIdentity(dir, args[0]); err != nil {
				return err
			}
			certificate, key := sites.Files(dir, args[0])
			return s.tell(cmd, fmt.Sprintf("gust.site.name: %q\ngust.site.certificate: %q\ngust.site.key: %q", args[0], certificate, key),
				config.Conf{config.GustSiteName: args[0], config.GustSiteCertificate: certificate, config.GustSiteKey: key})
		},
	}
	cmd.Flags().StringVar(&dir, "dir", ".", "folder for the two files")
	s.registerJSON(cmd)
	return cmd
}

func newSiteList() *cobra.Command {
	var s settings
	cmd := &cobra.Command{
		Use:     "ls",
		Short:   "List the other sites, and what flows to and from them",
		Long:    "Shows the last report of this site's gateway. WAITING is what another site has not processed yet; counts begin with the gateway's start\nor the last slide. PLACEMENT is the version of a topology's division over sites that a site follows: each slide makes a new one,\nand \"-\" means that the site has no share yet.",
		Example: "  gust site ls\n  gust site ls --json | jq '.peers[] | select(.up | not)'",
		Args:    usage(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			conf, _, err := s.load()
			if err != nil {
				return err
			}
			report, err := siteReport(cmd.Context(), conf)
			switch {
			case err != nil:
				return err
			case s.json:
				return termtext.PrintJSON(cmd.OutOrStdout(), report)
			}
			return multisite.PrintReport(cmd.OutOrStdout(), report)
		},
	}
	s.register(cmd)
	s.registerJSON(cmd)
	return cmd
}

func siteReport(ctx context.Context, conf config.Conf) (cluster.SiteReport, error) {
	state, err := connectClusterOnce(ctx, conf)
	if err != nil {
		return cluster.SiteReport{}, err
	}
	defer state.Close()
	report, err := state.SiteReport(ctx)
	if err == nil && report.Site == "" {
		err = errors.New("no gateway has run in this cluster; see gust gateway --help, or try gust dev --sites 3")
	}
	return report, err
}
