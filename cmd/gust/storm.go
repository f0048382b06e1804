// SPDX-License-Identifier: Apache-2.0

// This file lists the subcommands of "storm".

package main

import "github.com/spf13/cobra"

// newStorm is the command tree of "storm".
func newStorm() *cobra.Command {
	root := &cobra.Command{
		Use:           "storm",
		Short:         "Submit and steer topologies on gust or on Apache Storm",
		SilenceErrors: true, SilenceUsage: true,
	}
	root.SetFlagErrorFunc(func(_ *cobra.Command, err error) error { return usageError{err} })
	root.Args = usage(cobra.NoArgs)
	root.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }
	root.AddCommand(newJar(), newList(), newKill(), newActivate(), newDeactivate(), newRebalance(), newGetErrors(),
		newSetLogLevel(), newUploadCredentials(), newVersion(), newClasspath(), newConfValue(), newLogviewer())
	return root
}
