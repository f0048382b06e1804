// SPDX-License-Identifier: Apache-2.0

// This file lists the subcommands of "storm".

package stormcmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/daemoncmd"
)

// NewStorm is the command tree of "storm".
func NewStorm() *cobra.Command {
	root := &cobra.Command{
		Use:   "storm",
		Short: "Apache Storm's command line, for gust and for Apache Storm",
		Long: "Runs the daemons of a cluster, and submits and manages topologies on gust or on Apache Storm.\n\n" +
			"Daemons read storm.yaml in $STORM_CONF_DIR, or in conf of the Storm home. Other commands prefer ~/.storm/storm.yaml to the\n" +
			"Storm home's. --config FILE replaces that file, and -c key=value overrides a single value.",
		SilenceErrors: true, SilenceUsage: true,
	}
	root.SetFlagErrorFunc(func(_ *cobra.Command, err error) error { return command.UsageError{Err: err} })
	root.Args = command.Usage(cobra.NoArgs)
	root.RunE = needSubcommand
	addStormGroup(root, "Topologies", userConf, newJar(), newLocal(), newShell(), newList(), newKill(), newActivate(), newDeactivate(),
		newRebalance(), newGetErrors(), newSetLogLevel(), newUploadCredentials(), newStormMonitor(), newBlobstore(), daemoncmd.NewDRPCClient())
	addStormGroup(root, "Daemons", daemonConf, daemoncmd.NewNimbus(), daemoncmd.NewSupervisor(), daemoncmd.NewUI(), daemoncmd.NewLogviewer(), daemoncmd.NewDRPC(), newDevZookeeper())
	addStormGroup(root, "Administration", userConf, newAdmin(), newHeartbeats(), newKillWorkers(), newNodeHealthCheck())
	addStormGroup(root, "Configuration", userConf, newLocalConfValue())
	addStormGroup(root, "Configuration", clusterConf, newRemoteConfValue(), NewVersion(), newClasspath(), newServerClasspath())
	addStormGroup(root, "Not provided", notProvided, NewMissingCommands()...)
	root.AddCommand(daemoncmd.NewWorker()) // a supervisor starts its own executable, whose name is storm if that is a copy or a hard link
	return root
}

// addStormGroup lists commands under a heading of the help, and lets them read their command line as Storm's script does.
func addStormGroup(root *cobra.Command, title string, kind commandKind, commands ...*cobra.Command) {
	for _, cmd := range commands {
		parseAsStorm(cmd, kind)
	}
	command.AddTitled(root, title, commands...)
}

// needSubcommand runs when a command that has subcommands is called without one. The exit statuses are those of Storm's script.
func needSubcommand(cmd *cobra.Command, _ []string) error {
	fmt.Fprint(cmd.ErrOrStderr(), cmd.UsageString())
	if cmd.Name() == "storm" {
		return command.ExitError(1)
	}
	return command.ExitError(2)
}
