// SPDX-License-Identifier: Apache-2.0

// This file answers a word that is not a command with the command that does what it says.

package main

import (
	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
)

// meantBy returns what to run in place of a word that other tools have as a command, or "".
func meantBy(word string) string {
	switch word {
	case "update", "upgrade", "redeploy":
		return "gust submit FILE --update, or for a JAR storm jar -c gust.topology.update=true JAR CLASS"
	case "deploy", "apply", "start":
		return "gust submit FILE, or for a JAR storm jar JAR CLASS"
	case "status", "ps":
		return "gust top --once, or for one topology gust topology NAME"
	case "ls", "list":
		return "gust top --once, or storm list"
	case "scale":
		return "storm rebalance TOPOLOGY -e BOLT=EXECUTORS, or gust autoscale TOPOLOGY BOLT --max EXECUTORS"
	case "stop", "rm", "delete":
		return "storm kill TOPOLOGY"
	}
	return ""
}

// refuseUnknown is the check of the root's arguments, of which there are any only if the first is no command.
func refuseUnknown(storm *cobra.Command) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 {
			return nil
		}
		if meant := meantBy(args[0]); meant != "" {
			return command.Usagef("there is no command %s; run %s", args[0], meant)
		}
		if found, _, _ := storm.Find(args); found != storm {
			return command.Usagef("%s is one of Storm's commands; run storm %[1]s, or gust storm %[1]s", args[0])
		}
		return command.Usage(cobra.NoArgs)(cmd, args)
	}
}

// refuseFlag blames the command rather than its flag if both are unknown.
func refuseFlag(cmd *cobra.Command, err error) error {
	if words := cmd.Flags().Args(); !cmd.HasParent() && len(words) > 0 {
		return cmd.ValidateArgs(words)
	}
	return command.UsageError{Err: err}
}
