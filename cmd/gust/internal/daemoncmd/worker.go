// SPDX-License-Identifier: Apache-2.0

// This file is "gust worker", which supervisors start.

package daemoncmd

import (
	"slices"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/worker"
)

// NewWorker returns the command "worker".
func NewWorker() *cobra.Command {
	return &cobra.Command{
		Use:   "worker " + worker.Usage,
		Short: "Run the Go worker of one slot (supervisors start it)",
		Long: `Runs executors of a topology without a JVM. A supervisor starts it for each slot whose components
run on Go, in the worker's directory and with the same arguments as a Java worker.`,
		Example: "  gust worker words-1-1796000000 5f0c1d-10.0.0.7 6628 6700 8a1d7c52",
		Hidden:  true,
		// The id of a topology may begin with a hyphen.
		DisableFlagParsing: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			if slices.Equal(args, []string{"--help"}) || slices.Equal(args, []string{"-h"}) {
				return cmd.Help()
			}
			if err := command.Usage(cobra.ExactArgs(5))(cmd, args); err != nil {
				return err
			}
			if code := worker.Main(cmd.Context(), args, worker.Executors(nil)); code != 0 {
				return command.ExitError(code)
			}
			return nil
		},
	}
}
