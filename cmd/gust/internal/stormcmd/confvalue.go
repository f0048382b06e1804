// SPDX-License-Identifier: Apache-2.0

// This file is "storm localconfvalue" and "storm remoteconfvalue".

package stormcmd

import (
	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/stormcli"
)

func newLocalConfValue() *cobra.Command {
	return confValueCommand("localconfvalue", "Print a value of the conf that client commands read")
}

func newRemoteConfValue() *cobra.Command {
	cmd := confValueCommand("remoteconfvalue", "Print a value of the conf that the daemons of this machine read")
	cmd.Long = "Reads storm.yaml in the cluster's conf directory even if ~/.storm/storm.yaml exists. As in Storm, it does not ask Nimbus."
	return cmd
}

func confValueCommand(name, short string) *cobra.Command {
	var s command.Settings
	cmd := &cobra.Command{
		Use:     name + " KEY",
		Short:   short,
		Example: "  storm " + name + " nimbus.seeds",
		Args:    command.Usage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			conf, _, err := s.Load()
			if err != nil {
				return err
			}
			key := args[0]
			return s.Report(cmd, key+": "+stormcli.ConfValue(conf[key]), map[string]any{key: conf[key]})
		},
	}
	s.RegisterWithJSON(cmd)
	return cmd
}
