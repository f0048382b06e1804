// SPDX-License-Identifier: Apache-2.0

// This file has the commands of Storm's script that gust does not provide. Each names the alternative.

package stormcmd

import (
	"fmt"

	"github.com/spf13/cobra"
)

// NewMissingCommands returns the commands of Storm that gust lacks. Each says so.
func NewMissingCommands() []*cobra.Command {
	return []*cobra.Command{
		missingCommand("pacemaker", "gust does not need Pacemaker, and will not provide it",
			"Supervisors report the heartbeats of workers to Nimbus. Remove the Pacemaker daemon, and storm.cluster.state.store from storm.yaml."),
		missingCommand("sql", "gust will not provide Storm SQL, which Apache Storm removed in 2.8.3",
			`Submit the query with "bin/storm sql" of an earlier Apache Storm release, or write it as a topology.`),
		missingCommand("repl", "gust will not provide the Clojure REPL, which Apache Storm has deprecated",
			`For a Java shell with Storm's classes, run: jshell --class-path "$(storm classpath)"`),
	}
}

func missingCommand(name, reason, alternative string) *cobra.Command {
	return &cobra.Command{
		Use:                name,
		Short:              reason,
		Long:               reason + ".\n" + alternative,
		Example:            "  storm help " + name,
		DisableFlagParsing: true,
		RunE:               func(*cobra.Command, []string) error { return fmt.Errorf("%s.\n%s", reason, alternative) },
	}
}
