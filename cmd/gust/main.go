// SPDX-License-Identifier: Apache-2.0

// This file puts the subcommands together and turns their errors into an exit status.

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"syscall"

	"github.com/apache/thrift/lib/go/thrift"
	"github.com/spf13/cobra"
)

func main() {
	if os.Getpid() == 1 {
		os.Exit(runAsInit(os.Args))
	}
	os.Exit(execute(os.Args))
}

// execute runs a command line and returns the exit status: 0 done, 1 it went wrong, 2 wrong usage; "storm jar" returns
// the status of the topology's main class.
func execute(args []string) int {
	if err := applyStormEnv(args); err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", filepath.Base(args[0]), err)
		return 1
	}
	thrift.ServerConnectivityCheckInterval = 0 // rpc.Server has its own watch on dead peers; this one costs a ticker a call
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	go func() { // after the first signal a second one ends the process at once
		<-ctx.Done()
		stop()
	}()
	root := newGust()
	if filepath.Base(args[0]) == "storm" {
		root = newStorm()
	}
	root.Version = thisBuild().String()
	root.SetArgs(args[1:])
	err := root.ExecuteContext(ctx)
	var exit *exec.ExitError
	var code exitError
	switch {
	case err == nil:
		return 0
	case errors.As(err, &code):
		return int(code)
	case errors.As(err, &exit):
		return max(exit.ExitCode(), 1)
	}
	fmt.Fprintf(os.Stderr, "%s: %s\n", root.Name(), readable(err))
	if _, wrong := errors.AsType[usageError](err); wrong {
		return 2
	}
	return 1
}

// exitError is the exit status of a command that has said why itself.
type exitError int

func (e exitError) Error() string { return fmt.Sprintf("exit status %d", int(e)) }

// usageError is a command line that makes no sense.
type usageError struct{ error }

func usagef(format string, args ...any) error { return usageError{fmt.Errorf(format, args...)} }

// usage makes the fault that a check of arguments finds a wrong usage, and shows how the command is called.
func usage(check cobra.PositionalArgs) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if err := check(cmd, args); err != nil {
			if cmd.HasSubCommands() {
				return usagef("%w; %s --help lists the commands", err, cmd.CommandPath())
			}
			return usagef("%w; usage: %s", err, cmd.UseLine())
		}
		return nil
	}
}

// showHelp runs when a command of gust that has subcommands is called without one.
func showHelp(cmd *cobra.Command, _ []string) error { return cmd.Help() }

// newGust is the command tree of "gust".
func newGust() *cobra.Command {
	root := &cobra.Command{
		Use:   "gust",
		Short: "Run Apache Storm topologies without Apache Storm's daemons",
		Long: `gust replaces the daemons of Apache Storm, including ZooKeeper if you want it to. It runs topology
JARs unchanged on Storm's Java workers. Components in Python, Go and other languages run on gust's
own Go workers, which need no Java.

"gust dev" starts a whole cluster on one machine. "storm", a link to this binary, accepts the
commands of Storm's own client.`,
		SilenceErrors: true, SilenceUsage: true,
	}
	root.SetFlagErrorFunc(func(_ *cobra.Command, err error) error { return usageError{err} })
	storm := newStorm()
	storm.Short = "Storm's client commands: jar, list, kill, ..."
	root.Args = func(cmd *cobra.Command, args []string) error {
		if found, _, _ := storm.Find(args); found != storm {
			return usagef("%s is one of Storm's commands; run storm %[1]s, or gust storm %[1]s", args[0])
		}
		return usage(cobra.NoArgs)(cmd, args)
	}
	root.RunE = showHelp
	addTitled(root, "Get started", newDemo(), newProject(), newDev(), newStormHome(), newDoctor(), newCopyTransactional())
	submit := newSubmit()
	submit.PreRun = warnOfUserConf
	addTitled(root, "Run topologies", submit, newRun(), newExplain(), storm)
	addTitled(root, "Watch a cluster", newTop(), newTopology(), newLogs(), newEvents())
	addTitled(root, "Move work and manage keyed state", newMove(), newCopy(), newState())
	addTitled(root, "Connect sites", newSite(), newSlide(), newStream())
	addTitled(root, "Secure a cluster", newSecure())
	addTitled(root, "Run daemons", newNimbus(), newSupervisor(), newZookeeper(), newUI(), newLogviewer(), newDRPC(), newGateway(), newWorker())
	root.AddCommand(newVersion())
	return root
}

// addTitled adds commands that the help lists under one title.
func addTitled(root *cobra.Command, title string, commands ...*cobra.Command) {
	if !root.ContainsGroup(title) {
		root.AddGroup(&cobra.Group{ID: title, Title: title + ":"})
	}
	for _, cmd := range commands {
		cmd.GroupID = title
	}
	root.AddCommand(commands...)
}
