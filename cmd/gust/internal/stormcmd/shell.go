// SPDX-License-Identifier: Apache-2.0

// This file is "storm shell".

package stormcmd

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/submit"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/storm"
)

func newShell() *cobra.Command {
	var s command.Settings
	cmd := &cobra.Command{
		Use:   "shell RESOURCES-DIR COMMAND [ARG ...]",
		Short: "Upload a directory as a topology's JAR, and run a program that submits it",
		Long: "Packs the directory as resources/ of a JAR and uploads the JAR to Nimbus. It then runs the command with three more arguments:\n" +
			"the host and the port of Nimbus, and the location of the JAR there, which the command passes to the Thrift call submitTopology.\n" +
			"It needs no Java. \"gust submit\" takes Flux files and streamparse projects directly.",
		Example:            "  storm shell resources/ python3 topology.py words",
		Args:               command.Usage(cobra.MinimumNArgs(2)),
		DisableFlagParsing: true,
		RunE: func(cmd *cobra.Command, args []string) error {
			if _, err := exec.LookPath(args[1]); err != nil {
				return err
			}
			jar, err := packResources(cmd, args[0])
			if err != nil {
				return err
			}
			defer jar.Close() //nolint:errcheck // it is a temporary file
			var summary *storm.NimbusSummary
			var location string
			err = s.Ask(cmd.Context(), func(n *leader.Nimbus) (err error) {
				if summary, err = n.GetLeader(cmd.Context()); err == nil {
					location, err = submit.Upload(cmd.Context(), n, jar, cmd.ErrOrStderr())
				}
				return err
			})
			if err != nil {
				return err
			}
			return runProgram(cmd.Context(), slices.Concat(args[1:], []string{summary.Host, strconv.Itoa(int(summary.Port)), location}), os.Stdout, os.Stderr)
		},
	}
	s.Register(cmd)
	return cmd
}

// packResources returns a JAR of the directory, as a temporary file that has no name any more.
func packResources(cmd *cobra.Command, dir string) (*os.File, error) {
	if filepath.Clean(dir) == "." { // Storm keeps the paths as they are given, and workers get what is below resources/
		dir = "resources"
	}
	jar, err := os.CreateTemp("", "stormshell-*.jar")
	if err != nil {
		return nil, err
	}
	var content submit.Packed
	if err = os.Remove(jar.Name()); err == nil {
		content, err = (&submit.Topology{Dir: dir}).Pack(jar)
	}
	if err != nil {
		_ = jar.Close() // it is given up
		return nil, err
	}
	termtext.PrintWarnings(cmd.ErrOrStderr(), content.Warnings)
	return jar, nil
}
