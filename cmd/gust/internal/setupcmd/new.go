// SPDX-License-Identifier: Apache-2.0

// This file is "gust new": it starts a project.

package setupcmd

import (
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/scaffold"
)

// NewProject returns the command "new".
func NewProject() *cobra.Command {
	var s command.Settings
	cmd := &cobra.Command{
		Use:   "new python|go|dataflow NAME",
		Short: "Create a project in Python or Go, with a stateful topology and its test",
		Long: `Creates the directory NAME with a topology of that name, a test and a README. The project contains a
copy of gust's Python package or Go SDK, so neither has to be installed. Nothing is overwritten.`,
		Example:   "  gust new python words\n  gust new go words\n  gust new dataflow views",
		Args:      command.Usage(cobra.ExactArgs(2)),
		ValidArgs: []string{"python", "go", "dataflow"},
		RunE: func(cmd *cobra.Command, args []string) error {
			project, err := scaffold.New(args[0], args[1])
			if err != nil {
				return command.UsageError{Err: err}
			}
			if err := project.Write("."); err != nil {
				return fmt.Errorf("create the project: %w", err)
			}
			text := fmt.Sprintf("Created %s. To test it and run it:\n\n  cd %[1]s\n  %s\n\nIts README.md says how to submit it to a cluster.",
				args[1], strings.Join(project.Steps, "\n  "))
			return s.Report(cmd, text, map[string]any{"directory": args[1], "steps": project.Steps})
		},
	}
	s.RegisterJSON(cmd)
	return cmd
}
