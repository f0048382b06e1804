// SPDX-License-Identifier: Apache-2.0

// This file makes the subcommands of "storm" read their command line and find their conf as Storm's script does.

package stormcmd

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/stormcli"
	"github.com/gust-stream/gust/config"
)

// commandKind says which conf directory a command reads, and how strict it is about its arguments.
type commandKind int

const (
	// userConf commands prefer ~/.storm to the Storm home's conf directory.
	userConf commandKind = iota
	// clusterConf commands read the cluster's conf directory.
	clusterConf
	// daemonConf commands do so too, and start in spite of arguments that they do not know, as Storm's daemons do.
	daemonConf
	// notProvided commands only name their alternative, whatever the arguments are.
	notProvided
)

// parseAsStorm takes the parsing of a command's line, or of its subcommands' lines, over from cobra. A command that has disabled
// cobra's parsing itself passes all unknown arguments on to a program.
func parseAsStorm(cmd *cobra.Command, kind commandKind) {
	if kind == notProvided {
		return
	}
	if cmd.HasSubCommands() {
		for _, sub := range cmd.Commands() {
			parseAsStorm(sub, kind)
		}
		return
	}
	check, run, passesOn := cmd.Args, cmd.RunE, cmd.DisableFlagParsing
	cmd.Args, cmd.DisableFlagParsing = cobra.ArbitraryArgs, true
	cmd.RunE = func(cmd *cobra.Command, line []string) error {
		args, err := parseLine(cmd, line, kind, passesOn)
		if errors.Is(err, pflag.ErrHelp) {
			return cmd.Help()
		}
		if err != nil {
			return command.Usagef("%w; see %s --help", err, cmd.CommandPath())
		}
		if err := check(cmd, args); err != nil {
			return err
		}
		if err := chooseConf(cmd, kind); err != nil {
			return err
		}
		return run(cmd, args)
	}
}

// parseLine sets the flags of a command and returns its arguments.
func parseLine(cmd *cobra.Command, line []string, kind commandKind, passesOn bool) ([]string, error) {
	flags := cmd.Flags()
	if passesOn {
		return stormcli.Extract(line, flags, config.KnownKey)
	}
	line, unknown := stormcli.Normalize(line, flags)
	if err := flags.Parse(line); err != nil {
		return nil, err
	}
	if flags.Changed("help") {
		return nil, pflag.ErrHelp
	}
	if kind == daemonConf {
		for _, arg := range append(unknown, flags.Args()...) {
			name, _, _ := strings.Cut(arg, "=") // the value may be a secret
			fmt.Fprintf(cmd.ErrOrStderr(), "warning: the argument %q is ignored, as in Storm; each conf value needs its own -c key=value\n", name)
		}
		return nil, nil
	}
	if len(unknown) > 0 {
		name, _, _ := strings.Cut(unknown[0], "=")
		return nil, fmt.Errorf("unknown flag: %s", name)
	}
	return flags.Args(), nil
}

// chooseConf resolves a directory that --config names, and points STORM_CONF_DIR to ~/.storm if the command has to read that.
func chooseConf(cmd *cobra.Command, kind commandKind) error {
	file := cmd.Flag("config")
	if file == nil { // the command reads no conf
		return nil
	}
	if err := file.Value.Set(stormcli.ConfFile(file.Value.String())); err != nil {
		return err
	}
	if kind != userConf {
		return nil
	}
	return PreferUserConf()
}

// PreferUserConf points STORM_CONF_DIR to ~/.storm if that has a storm.yaml, and the variable names no other cluster.
func PreferUserConf() error {
	dir := stormcli.UserConfDir()
	if dir == "" {
		return nil
	}
	// Storm prefers ~/.storm even to the variable, but whoever sets it means that cluster. Running storm-env.sh sets it too, to conf in
	// STORM_BASE_DIR by default.
	named, base := os.Getenv("STORM_CONF_DIR"), os.Getenv("STORM_BASE_DIR")
	isDefault := base != "" && filepath.Clean(named) == filepath.Join(base, "conf") && os.Getenv(namedVariable) == ""
	if named != "" && !isDefault {
		return nil
	}
	return os.Setenv("STORM_CONF_DIR", dir)
}

// atLeast refuses the value of a flag that was given and is too small.
func atLeast(cmd *cobra.Command, flag string, value, minimum int32) error {
	if cmd.Flags().Changed(flag) && value < minimum {
		return command.Usagef("--%s must be at least %d, not %d", flag, minimum, value)
	}
	return nil
}

// repeated collects the values of a string flag that may be given several times.
type repeated []string

func (r *repeated) String() string { return strings.Join(*r, " ") }
func (*repeated) Type() string     { return "string" }

func (r *repeated) Set(value string) error {
	if value != "" {
		*r = append(*r, value)
	}
	return nil
}

// AsClients makes commands of gust, with their subcommands, find their conf as Storm's client commands do. It returns them. except names
// the subcommands that belong to a host rather than to a user.
func AsClients(except []string, commands ...*cobra.Command) []*cobra.Command {
	for _, cmd := range commands {
		if slices.Contains(except, cmd.Name()) {
			continue
		}
		if AsClients(except, cmd.Commands()...); cmd.RunE == nil {
			continue
		}
		run := cmd.RunE
		cmd.RunE = func(cmd *cobra.Command, args []string) error {
			if err := chooseConf(cmd, userConf); err != nil {
				return err
			}
			return command.NameMissingTopology(run(cmd, args))
		}
	}
	return commands
}
