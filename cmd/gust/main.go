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

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/daemoncmd"
	"github.com/gust-stream/gust/cmd/gust/internal/setupcmd"
	"github.com/gust-stream/gust/cmd/gust/internal/sitecmd"
	"github.com/gust-stream/gust/cmd/gust/internal/sitesdemo"
	"github.com/gust-stream/gust/cmd/gust/internal/statecmd"
	"github.com/gust-stream/gust/cmd/gust/internal/stormcmd"
	"github.com/gust-stream/gust/cmd/gust/internal/topologycmd"
)

func main() {
	if os.Getpid() == 1 {
		os.Exit(daemoncmd.RunAsInit(os.Args))
	}
	if !sitesdemo.Serve() {
		os.Exit(execute(os.Args))
	}
}

// execute runs a command line and returns the exit status: 0 done, 1 it went wrong, 2 wrong usage; "storm jar" returns
// the status of the topology's main class.
func execute(args []string) int {
	if err := stormcmd.ApplyStormEnv(args); err != nil {
		fmt.Fprintf(os.Stderr, "%s: %v\n", filepath.Base(args[0]), err)
		return 1
	}
	thrift.ServerConnectivityCheckInterval = 0 // rpc.Server has its own watch on dead peers; this one costs a ticker a call
	cobra.EnableCommandSorting = false         // The help lists the commands in the order in which people need them.
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	go func() { // after the first signal a second one ends the process at once
		<-ctx.Done()
		stop()
	}()
	root := newGust()
	if filepath.Base(args[0]) == "storm" {
		root = stormcmd.NewStorm()
	}
	root.Version = command.ThisBuild().String()
	root.SetArgs(args[1:])
	err := root.ExecuteContext(ctx)
	var exit *exec.ExitError
	var code command.ExitError
	switch {
	case err == nil:
		return 0
	case errors.As(err, &code):
		return int(code)
	case errors.As(err, &exit):
		return max(exit.ExitCode(), 1)
	}
	fmt.Fprintf(os.Stderr, "%s: %s\n", root.Name(), command.Readable(err))
	if _, wrong := errors.AsType[command.UsageError](err); wrong {
		return 2
	}
	return 1
}

// newGust is the command tree of "gust".
func newGust() *cobra.Command {
	root := &cobra.Command{
		Use:   "gust",
		Short: "Run Apache Storm topologies without Apache Storm's daemons",
		Long: `gust replaces the daemons of Apache Storm, including ZooKeeper if you want it to. It runs topology
JARs unchanged on Storm's Java workers. Components in Python, Go and other languages run on gust's
own Go workers, which need no Java.

"gust dev" starts a whole cluster on one machine. "storm", a link to this binary, accepts the
commands of Storm's own client. "gust submit --update" updates a running topology.`,
		SilenceErrors: true, SilenceUsage: true,
	}
	root.SetFlagErrorFunc(refuseFlag)
	storm := stormcmd.NewStorm()
	storm.Short = "Storm's client commands: jar, list, kill, ..."
	root.Args = refuseUnknown(storm)
	root.RunE = command.ShowHelp
	command.AddTitled(root, "Get started", setupcmd.NewDemo(), setupcmd.NewProject(), daemoncmd.NewDev(), setupcmd.NewStormHome(), setupcmd.NewDoctor())
	clients := func(commands ...*cobra.Command) []*cobra.Command {
		return stormcmd.AsClients([]string{"run", "storm", "serve", "verify", "restore", "init", "spout", "bolt"}, commands...)
	}
	command.AddTitled(root, "Run and update topologies",
		clients(topologycmd.NewRun(), topologycmd.NewSubmit(), storm, topologycmd.NewHistory(), topologycmd.NewRollback(), topologycmd.NewExplain())...)
	command.AddTitled(root, "Watch a cluster", clients(topologycmd.NewTop(), topologycmd.NewTopology(), topologycmd.NewLogs(), topologycmd.NewEvents(), topologycmd.NewTap())...)
	command.AddTitled(root, "Move work and manage keyed state", clients(topologycmd.NewDrain(), topologycmd.NewAutoscale(), topologycmd.NewMove(), topologycmd.NewCopy(), statecmd.NewState())...)
	command.AddTitled(root, "Connect sites", clients(sitecmd.NewSite(), sitecmd.NewSlide(), sitecmd.NewStream())...)
	command.AddTitled(root, "Secure a cluster", setupcmd.NewSecure())
	command.AddTitled(root, "Run daemons", daemoncmd.NewNimbus(), daemoncmd.NewSupervisor(), daemoncmd.NewZookeeper(), daemoncmd.NewUI(), daemoncmd.NewLogviewer(), daemoncmd.NewDRPC(), daemoncmd.NewGateway(), daemoncmd.NewWorker())
	command.AddTitled(root, "Take over from Apache Storm", setupcmd.NewCopyTransactional())
	root.AddCommand(stormcmd.NewVersion())
	return root
}
