// SPDX-License-Identifier: Apache-2.0

// This file has the storm commands that read ZooKeeper nodes by path: "storm admin zk_cli" and "storm heartbeats".

package stormcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/stormcli"
	"github.com/gust-stream/gust/cmd/gust/internal/stormcli/admin"
	"github.com/gust-stream/gust/cmd/gust/internal/stormcli/zkshell"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/thrift/storm"
)

// withZookeeper runs do in a session with the ZooKeeper servers of the conf, which adjust may change first.
func withZookeeper(ctx context.Context, s *command.Settings, adjust func(*cluster.Config), do func(*zkshell.Shell) error) error {
	conf, _, err := s.Load()
	if err != nil {
		return err
	}
	if err := config.Unsupported(conf, config.DaemonClient); err != nil {
		return err
	}
	cfg := cluster.ConfigFrom(conf)
	if adjust != nil {
		adjust(&cfg)
	}
	shell, err := zkshell.Connect(ctx, cfg)
	if err != nil {
		return err
	}
	defer shell.Close()
	return do(shell)
}

func newZkCli() *cobra.Command {
	var s command.Settings
	var server, jaas string
	var millis int32
	var write, noRoot bool
	cmd := &cobra.Command{
		Use:   "zk_cli [-- COMMAND [ARG ...]]",
		Short: "Open a ZooKeeper shell on the cluster state",
		Long: "Runs one command, or those on standard input. Paths are below storm.zookeeper.root, and the login is that of\n" +
			"the daemons; with --server neither applies. The shell is read-only without --write. Its commands are:\n\n" + zkshell.Help(),
		Example: "  storm admin zk_cli\n  storm admin zk_cli -- ls -R /storms",
		Args:    cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := atLeast(cmd, "time-out", millis, 0); err != nil {
				return err
			}
			adjust := func(cfg *cluster.Config) {
				if server != "" {
					hosts, root, _ := strings.Cut(server, "/")
					cfg.Servers, cfg.Root, cfg.Scheme, cfg.JAAS = strings.Split(hosts, ","), root, "", ""
				} else if noRoot {
					cfg.Root = ""
				}
				cfg.JAAS = cmp.Or(jaas, cfg.JAAS)
				if millis > 0 { // servers raise a shorter timeout to their minimum anyway
					cfg.SessionTimeout = max(time.Duration(millis)*time.Millisecond, time.Second)
				}
			}
			return withZookeeper(cmd.Context(), &s, adjust, func(shell *zkshell.Shell) error {
				shell.Writable = write
				if len(args) > 0 {
					return shell.Execute(args, cmd.OutOrStdout())
				}
				prompt := ""
				if term.IsTerminal(int(os.Stdin.Fd())) {
					prompt = "zk> "
				}
				return command.Quiet(shell.Run(stormcli.Interruptible(cmd.Context(), cmd.InOrStdin()), cmd.OutOrStdout(), cmd.ErrOrStderr(), prompt))
			})
		},
	}
	s.Register(cmd)
	flags := cmd.Flags()
	flags.StringVarP(&server, "server", "s", "", "connection string, as `HOST[:PORT],...[/ROOT]` (default that of the conf)")
	flags.Int32VarP(&millis, "time-out", "t", 0, "session timeout in milliseconds (default storm.zookeeper.session.timeout)")
	flags.BoolVarP(&write, "write", "w", false, "allow commands that change nodes")
	flags.BoolVarP(&noRoot, "no-root", "n", false, "start at the root of ZooKeeper instead of storm.zookeeper.root")
	flags.StringVarP(&jaas, "jaas", "j", "", "JAAS `FILE` whose section Client has the SASL login (default that of nimbus.childopts)")
	return cmd
}

func newHeartbeats() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "heartbeats",
		Short: "Read the heartbeats, with statistics, that workers write to ZooKeeper",
		Args:  command.Usage(cobra.NoArgs),
		RunE:  needSubcommand,
	}
	cmd.AddCommand(
		heartbeatsCommand("list", "List the nodes below a path", "/workerbeats", listHeartbeats),
		heartbeatsCommand("get", "Print the heartbeat of one worker as JSON", "/workerbeats/TOPOLOGY-ID/SUPERVISOR-ID-6700", getHeartbeat),
	)
	return cmd
}

func heartbeatsCommand(name, short, example string, do func(*command.Settings, *cobra.Command, *zkshell.Shell, string) error) *cobra.Command {
	var s command.Settings
	cmd := &cobra.Command{
		Use:     name + " PATH",
		Short:   short,
		Example: "  storm heartbeats " + name + " " + example,
		Args:    command.Usage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			return withZookeeper(cmd.Context(), &s, nil, func(shell *zkshell.Shell) error {
				if err := do(&s, cmd, shell, args[0]); err != nil {
					return fmt.Errorf("%s: %w", args[0], err)
				}
				return nil
			})
		},
	}
	s.RegisterWithJSON(cmd)
	return cmd
}

func listHeartbeats(s *command.Settings, cmd *cobra.Command, shell *zkshell.Shell, path string) error {
	names, err := shell.Children(path)
	if err == nil && s.JSON {
		return termtext.PrintJSON(cmd.OutOrStdout(), append([]string{}, names...))
	}
	for _, name := range names {
		fmt.Fprintln(cmd.OutOrStdout(), name)
	}
	return err
}

func getHeartbeat(s *command.Settings, cmd *cobra.Command, shell *zkshell.Shell, path string) error {
	data, err := shell.Get(path)
	if errors.Is(err, zk.ErrNoNode) {
		return s.Report(cmd, "No Heartbeats found", nil)
	}
	if err != nil {
		return err
	}
	beat := storm.NewClusterWorkerHeartbeat()
	if err := cluster.Decode(cmd.Context(), data, beat); err != nil {
		return fmt.Errorf("the node is not a heartbeat: %w", err)
	}
	return termtext.PrintJSON(cmd.OutOrStdout(), admin.Plain(beat))
}
