// SPDX-License-Identifier: Apache-2.0

// This file is "gust top".

package main

import (
	"context"
	"time"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/internal/cli/top"
	"github.com/gust-stream/gust/thrift/leader"
)

// topTimeout limits each call to Nimbus.
const topTimeout = 10 * time.Second

func newTop() *cobra.Command {
	var s settings
	var once bool
	cmd := &cobra.Command{
		Use:   "top",
		Short: "Watch the site: what is wrong, and what each topology does",
		Long: "Shows problems and topologies, anew every two seconds. Arrows or j and k choose, Enter opens a topology and then a component, Esc goes\n" +
			"back, p shows why each problem is there and what to do, s sorts, q ends. Without a terminal it prints once. It needs only Nimbus.",
		Example: "  gust top\n  gust top --once\n  gust top --json | jq '.problems[] | select(.severity == \"critical\")'",
		Args:    usage(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			conf, _, err := s.load()
			if err != nil {
				return err
			}
			dial := func(ctx context.Context) (*leader.Nimbus, error) { return dialNimbusFor(ctx, conf, topTimeout) }
			return top.Run(cmd.Context(), cmd.OutOrStdout(), top.Options{Dial: dial, Once: once, JSON: s.json})
		},
	}
	s.register(cmd)
	s.registerJSON(cmd)
	cmd.Flags().BoolVar(&once, "once", false, "print once, also on a terminal")
	return cmd
}
