// SPDX-License-Identifier: Apache-2.0

// This file has the errors that choose an exit status, and the helpers for usage and help.

package command

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/stormcli"
	"github.com/gust-stream/gust/internal/format/errcode"
)

// ExitError is the exit status of a command that has said why itself.
type ExitError int

func (e ExitError) Error() string { return fmt.Sprintf("exit status %d", int(e)) }

// UsageError is a command line that makes no sense.
type UsageError struct{ Err error }

func (e UsageError) Error() string { return e.Err.Error() }

// Usagef formats a [UsageError].
func Usagef(format string, args ...any) error { return UsageError{Err: fmt.Errorf(format, args...)} }

// Usage makes the fault that a check of arguments finds a wrong usage, and shows how the command is called.
func Usage(check cobra.PositionalArgs) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if err := check(cmd, args); err != nil {
			if cmd.HasSubCommands() {
				return Usagef("%w; %s --help lists the commands", err, cmd.CommandPath())
			}
			return Usagef("%w; usage: %s", err, cmd.UseLine())
		}
		return nil
	}
}

// ShowHelp runs when a command of gust that has subcommands is called without one.
func ShowHelp(cmd *cobra.Command, _ []string) error { return cmd.Help() }

// AddTitled adds commands that the help lists under one title.
func AddTitled(root *cobra.Command, title string, commands ...*cobra.Command) {
	if !root.ContainsGroup(title) {
		root.AddGroup(&cobra.Group{ID: title, Title: title + ":"})
	}
	for _, cmd := range commands {
		cmd.GroupID = title
	}
	root.AddCommand(commands...)
}

// Quiet turns the end of a context, which is how a daemon is told to stop, into success.
func Quiet(err error) error {
	if errors.Is(err, context.Canceled) {
		return nil
	}
	return err
}

// AddUndo adds --undo, which ends what a command has begun, and its released spelling --off.
func AddUndo(cmd *cobra.Command, undo *bool, usage string) {
	cmd.Flags().BoolVar(undo, "undo", false, usage)
	cmd.Flags().BoolVar(undo, "off", false, usage)
	cmd.Flags().Lookup("off").Hidden = true
}

// NameMissingTopology gives an error, which may be nil, the words in which gust's own calls report a missing topology.
func NameMissingTopology(err error) error {
	if err == nil {
		return nil
	}
	if name, ok := errcode.MissingTopology(stormcli.Explain(err).Error()); ok {
		return fmt.Errorf("no topology %q is running", name)
	}
	return err
}
