// SPDX-License-Identifier: Apache-2.0

// This file is "gust submit": a topology goes to Nimbus without Java.

package topologycmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/stormcli"
	"github.com/gust-stream/gust/cmd/gust/internal/stormcmd"
	"github.com/gust-stream/gust/cmd/gust/internal/submit"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/nimbus"
)

// NewSubmit returns the command "submit".
func NewSubmit() *cobra.Command {
	var s command.Settings
	var from source
	var inactive bool
	var u updateFlags
	cmd := &cobra.Command{
		Use:   "submit FILE",
		Short: "Submit a topology from a YAML file or a Go program, without Java",
		Long: `Submits a topology to Nimbus. FILE is either a YAML file that describes shell components, in Flux's
format or in gust's shorter one, or a program that was built with gust's Go SDK. The resources
directory, which holds the scripts that the components run, is uploaded with it. So are the
Python dependencies that gust.python.dependencies names, which the supervisors install.

Values given with -c go into the topology's configuration. They also apply to this command, so they
can say where Nimbus is.

With --update, the topology replaces the running one of the same name and continues with its keyed
state, which is rescaled if a component has another number of tasks. Nimbus checks the new version
and the supervisors prepare it while the old one runs. The command returns when the new version is
healthy, and fails if it was refused or has been rolled back.`,
		Example: "  gust submit words.yaml\n" +
			"  gust submit words.yaml --name words2 --resources scripts -c topology.workers=2\n" +
			"  gust submit words.yaml --filter dev.properties --env-filter --dry-run\n" +
			"  gust submit words.yaml --update --dry-run    # ask Nimbus what would change\n" +
			"  gust submit words.yaml --update\n" +
			"  gust submit words.yaml --update --rename count=totals\n" +
			"  gust submit ./wordcount\n" +
			"  gust submit ./wordcount-linux --describe-with ./wordcount    # from a Mac",
		Args: command.Usage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			from.File = args[0]
			overrides, err := config.ParseOverrides(s.Options)
			if err != nil {
				return command.UsageError{Err: err}
			}
			d, err := from.read(cmd.Context(), overrides)
			if err != nil {
				return err
			}
			termtext.PrintWarnings(cmd.ErrOrStderr(), d.Warnings)
			u.update = u.update || u.ifChanged || d.Conf.Bool(config.GustTopologyUpdate, false)
			needsUpdate := u.keys != "" || u.integerBits != 0 || u.trustKeys || u.noWait
			switch {
			case !u.update && needsUpdate:
				return command.Usagef("--keys, --integer-bits, --trust-keys and --no-wait need --update")
			case !u.update && u.dryRun:
				return dryRun(&s, cmd, d)
			}
			return submitTopology(&s, cmd, d, inactive, u)
		},
	}
	s.RegisterWithJSON(cmd)
	from.register(cmd)
	cmd.Flags().StringVar(&from.Describer, "describe-with", "", "a build of the same Go program that runs on this machine, if FILE does not")
	cmd.Flags().BoolVarP(&inactive, "inactive", "i", false, "submit the topology deactivated, so that its spouts do not emit yet")
	cmd.Flags().BoolVarP(&u.dryRun, "dry-run", "d", false,
		"check the topology and show where its components would run, or with --update what would change, but submit nothing")
	cmd.Flags().BoolVarP(&u.update, "update", "u", false, "replace the running topology of that name, if there is one")
	cmd.Flags().BoolVar(&u.ifChanged, "if-changed", false, "like --update, but do nothing if the same build and configuration already run")
	u.register(cmd)
	u.registerConversion(cmd)
	return cmd
}

// dryRun makes the checks of a submit as Nimbus would with this machine's conf, and shows where the components would run.
func dryRun(s *command.Settings, cmd *cobra.Command, d *submit.Topology) error {
	conf, _, err := s.Load()
	if err != nil {
		return err
	}
	if err := nimbus.CheckSubmit(cmd.Context(), conf, d.Name, d.Conf, d.Storm); err != nil {
		return stormcli.Explain(err)
	}
	fmt.Fprintln(cmd.ErrOrStderr(), "Nimbus was not asked whether stored keyed state fits this topology. Add --update for that.")
	return explainFile(s, cmd, d)
}

func submitTopology(s *command.Settings, cmd *cobra.Command, d *submit.Topology, inactive bool, u updateFlags) error {
	ctx := cmd.Context()
	conf, _, err := s.Load()
	if err != nil {
		return err
	}
	if u.ifChanged {
		runs, err := u.alreadyRuns(cmd, conf, d)
		if err != nil {
			return err
		}
		if runs {
			return s.Report(cmd, "Unchanged topology: "+d.Name, map[string]any{"topology": d.Name, "unchanged": true})
		}
	}
	maps.Copy(d.Conf, u.settings(d.Conf))
	submit.AddSecret(conf, d.Conf)
	leading, err := command.AwaitNimbus(ctx, conf, command.StoreTimeout(conf))
	if err != nil {
		return err
	}
	defer command.HangUp(leading)
	options := submit.Options{Inactive: inactive, Warnings: cmd.ErrOrStderr(), Progress: cmd.ErrOrStderr()}
	if s.JSON {
		options.Progress = io.Discard
	}
	if whole := config.Merge(conf, d.Conf); len(whole.Strings(config.TopologyAutoCredentials)) > 0 {
		if options.Credentials, err = stormcmd.CollectCredentials(ctx, s, whole); err != nil {
			fmt.Fprintln(cmd.ErrOrStderr(), "warning:", err)
		}
	}
	if u.update {
		return u.send(cmd, s, conf, leading, d, options)
	}
	done, err := submit.Send(ctx, leading, d, options)
	if err != nil {
		return err
	}
	if s.JSON {
		return termtext.PrintJSON(cmd.OutOrStdout(), done)
	}
	if d.Python != nil {
		fmt.Fprintf(cmd.ErrOrStderr(), "The workers start once the Python dependencies are installed. If pip fails, \"gust topology %s\" shows its error.\n", done.Name)
	}
	_, err = fmt.Fprintf(cmd.OutOrStdout(), "Submitted topology: %s (%s, %d files, %d bytes)\n", done.Name, done.ID, done.Files, done.Bytes)
	return err
}

// source holds the arguments that say where a topology comes from.
type source struct{ submit.Source }

func (s *source) register(cmd *cobra.Command) {
	flags := cmd.Flags()
	flags.StringVar(&s.Name, "name", "", "name of the topology (default the name in the file)")
	flags.StringVar(&s.Resources, "resources", "", "directory with the components' scripts (default \"resources\" beside the file, if there is one)")
	flags.StringVarP(&s.Filter, "filter", "f", "", "file of properties that replace ${name} in the YAML file")
	flags.BoolVarP(&s.EnvFilter, "env-filter", "e", false, "replace ${ENV-name} in the YAML file by environment variables")
}

// read loads the topology, and reports contradictory arguments as wrong usage.
func (s *source) read(ctx context.Context, overrides config.Conf) (*submit.Topology, error) {
	t, err := s.Read(ctx, overrides)
	if _, wrong := errors.AsType[submit.ArgumentError](err); wrong {
		return nil, command.UsageError{Err: err}
	}
	return t, err
}
