// SPDX-License-Identifier: Apache-2.0

package main

import (
	"testing"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/gust-stream/gust/cmd/gust/internal/stormcmd"
	"github.com/gust-stream/gust/internal/testbed/releasedapi"
)

func TestReleasedCommandsAndFlags(t *testing.T) {
	t.Parallel()
	var lines []string
	var walk func(path string, cmd *cobra.Command)
	walk = func(path string, cmd *cobra.Command) {
		lines = append(lines, path)
		note := func(f *pflag.Flag) {
			lines = append(lines, path+" --"+f.Name+" "+f.Value.Type())
			if f.Shorthand != "" {
				lines = append(lines, path+" -"+f.Shorthand+" for --"+f.Name)
			}
		}
		cmd.LocalFlags().VisitAll(note)
		cmd.InheritedFlags().VisitAll(note)
		for _, sub := range cmd.Commands() {
			for _, name := range append([]string{sub.Name()}, sub.Aliases...) {
				walk(path+" "+name, sub)
			}
		}
	}
	walk("gust", newGust())
	walk("storm", stormcmd.NewStorm())
	releasedapi.Keeps(t, "commands", lines)
}
