// SPDX-License-Identifier: Apache-2.0

// This file is "gust top".

package topologycmd

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/top"
)

// topTimeout limits each call to Nimbus.
const topTimeout = 10 * time.Second

// NewTop returns the command "top".
func NewTop() *cobra.Command {
	var s command.Settings
	var once bool
	cmd := &cobra.Command{
		Use:   "top",
		Short: "Watch the cluster's problems and topologies",
		Long: `Shows problems and topologies, and refreshes them every two seconds. If the output is not a
terminal, it prints them once. It needs only a connection to Nimbus.

The arrow keys, or j and k, select a row. Enter opens a topology or a component, and Esc goes back.
Press p to see the cause of each problem and what to do, s to change the sort order, and q to quit.`,
		Example: "  gust top\n  gust top --once\n  gust top --json | jq '.problems[] | select(.severity == \"critical\")'",
		Args:    command.Usage(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			conf, _, err := s.Load()
			if err != nil {
				return err
			}
			dial, err := command.NimbusDialer(conf, topTimeout)
			if err != nil {
				return err
			}
			return top.Run(cmd.Context(), cmd.OutOrStdout(), top.Options{Dial: dial, Once: once, JSON: s.JSON})
		},
	}
	s.RegisterWithJSON(cmd)
	cmd.Flags().BoolVar(&once, "once", false, "print once, even on a terminal")
	return cmd
}
