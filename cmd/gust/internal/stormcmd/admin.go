// SPDX-License-Identifier: Apache-2.0

// This file is "storm admin", apart from its ZooKeeper shell.

package stormcmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/stormcli"
	"github.com/gust-stream/gust/cmd/gust/internal/stormcli/admin"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/storm"
)

func newAdmin() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "admin",
		Short: "Inspect and repair the cluster state",
		Long:  "These commands read ZooKeeper directly, so they need the daemons' conf. As in Storm, the exit status of one that fails is 3.",
		Args:  command.Usage(cobra.NoArgs),
		RunE:  needSubcommand,
	}
	cmd.AddCommand(newRemoveCorrupt(), newZkCli(), newAdminCreds(), newPrintTopo(),
		newAdminPrint("print_super [SUPERVISOR-ID ...]", "Print what the named supervisors, or all, have registered, as JSON", admin.Supervisors),
		newAdminPrint("print_assignment [TOPOLOGY-ID ...]", "Print the assignments of the named topologies, or of all, as JSON", admin.Assignments))
	for _, sub := range cmd.Commands() {
		run := sub.RunE
		sub.RunE = func(cmd *cobra.Command, args []string) error {
			err := run(cmd, args)
			if _, wrong := errors.AsType[command.UsageError](err); err == nil || wrong {
				return err
			}
			fmt.Fprintf(cmd.ErrOrStderr(), "%s: %v\n", cmd.CommandPath(), err)
			return command.ExitError(3)
		}
	}
	cmd.AddCommand(newAdminHelp(cmd))
	return cmd
}

func newAdminHelp(parent *cobra.Command) *cobra.Command {
	return &cobra.Command{
		Use:     "help [COMMAND]",
		Short:   "Describe one of these commands",
		Example: "  storm admin help zk_cli",
		Args:    command.Usage(cobra.MaximumNArgs(1)),
		RunE: func(_ *cobra.Command, args []string) error {
			found, unknown, err := parent.Find(args)
			if err != nil || len(unknown) > 0 {
				return command.Usagef("storm admin has no command %q", args[0])
			}
			return found.Help()
		},
	}
}

func newRemoveCorrupt() *cobra.Command {
	var s command.Settings
	var repair admin.Repair
	cmd := &cobra.Command{
		Use:   "remove_corrupt_topologies",
		Short: "Remove the topologies whose blobs are lost",
		Long: "Removes each topology of which the blob store has neither the JAR, nor the code, nor the conf. If a Nimbus leads, it is asked to\n" +
			"kill them. Otherwise the command reads the blob store and writes ZooKeeper itself: run it on the Nimbus host, as Nimbus's user.",
		Example: "  storm admin remove_corrupt_topologies --dry-run",
		Args:    command.Usage(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			ctx := cmd.Context()
			return command.WithClusterState(ctx, &s, func(state *cluster.State, conf config.Conf, sources config.Sources) error {
				repair.State = state
				found, err := removeCorrupt(ctx, repair, conf, sources.StormHome)
				if err != nil && len(found) == 0 {
					return err
				}
				lines := []string{}
				for _, c := range found {
					lines = append(lines, c.String())
				}
				if len(found) == 0 {
					lines = append(lines, "No topology is corrupt.")
				}
				return errors.Join(err, s.Report(cmd, strings.Join(lines, "\n"), found))
			})
		},
	}
	s.RegisterWithJSON(cmd)
	cmd.Flags().BoolVar(&repair.DryRun, "dry-run", false, "only print what would be removed")
	return cmd
}

func removeCorrupt(ctx context.Context, repair admin.Repair, conf config.Conf, home string) ([]admin.Corrupt, error) {
	elected, _, err := repair.State.Leader(ctx)
	if err != nil {
		return nil, err
	}
	if elected == "" {
		const local = "org.apache.storm.blobstore.LocalFsBlobStore"
		if class := conf.String(config.NimbusBlobstoreClass, local); class != local {
			return nil, fmt.Errorf("no Nimbus leads, and the blob store %s cannot be read without one", class)
		}
		return repair.Directly(ctx, config.LocalDir(conf, home), filepath.Join(config.BlobRoot(conf, home), "blobs"))
	}
	nimbus, err := command.DialNimbus(ctx, conf)
	if err != nil {
		return nil, fmt.Errorf("the Nimbus %s is elected but does not answer; stop it, and try again when its ZooKeeper session has expired: %w", elected, err)
	}
	defer command.HangUp(nimbus)
	// The blobs of another cluster's Nimbus say nothing about this cluster's topologies.
	summary, err := nimbus.GetLeader(ctx)
	if err != nil {
		return nil, stormcli.Explain(err)
	}
	if address := fmt.Sprintf("%s:%d", summary.Host, summary.Port); elected != address && !strings.HasPrefix(elected, address+":") {
		return nil, fmt.Errorf("ZooKeeper names %s as the leader, but %s leads to %s", elected, config.NimbusSeeds, address)
	}
	found, err := repair.ThroughNimbus(ctx, nimbus)
	return found, stormcli.Explain(err)
}

func newAdminCreds() *cobra.Command {
	var s command.Settings
	cmd := &cobra.Command{
		Use:     "creds TOPOLOGY-ID ...",
		Short:   "Print the keys of the credentials of topologies",
		Example: "  storm admin creds words-1-1767000000",
		Args:    command.Usage(cobra.MinimumNArgs(1)),
		RunE: func(cmd *cobra.Command, ids []string) error {
			return command.WithCluster(cmd.Context(), &s, func(state *cluster.State) error {
				var lines []string
				all := map[string][]string{}
				for _, id := range ids {
					keys, err := admin.CredentialKeys(cmd.Context(), state, id)
					if err != nil {
						return err
					}
					all[id], lines = keys, append(lines, strings.Join(append([]string{id + ":"}, keys...), "\n\t"))
				}
				return s.Report(cmd, strings.Join(lines, "\n"), all)
			})
		},
	}
	s.RegisterWithJSON(cmd)
	return cmd
}

func newAdminPrint(use, short string, read func(context.Context, *cluster.State, []string) (map[string]any, error)) *cobra.Command {
	var s command.Settings
	cmd := &cobra.Command{
		Use:   use,
		Short: short,
		Args:  cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, ids []string) error {
			return command.WithCluster(cmd.Context(), &s, func(state *cluster.State) error {
				found, err := read(cmd.Context(), state, ids)
				if err != nil {
					return err
				}
				return termtext.PrintJSON(cmd.OutOrStdout(), found)
			})
		},
	}
	cmd.Example = "  storm admin " + cmd.Name()
	s.RegisterWithJSON(cmd)
	return cmd
}

func newPrintTopo() *cobra.Command {
	var s command.Settings
	cmd := &cobra.Command{
		Use:     "print_topo (TOPOLOGY-ID | FILE) ...",
		Short:   "Print the structure of topologies, from Nimbus or from a stormcode.ser file, as JSON",
		Example: "  storm admin print_topo words-1-1767000000",
		Args:    command.Usage(cobra.MinimumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			found := map[string]any{}
			for _, arg := range args {
				topology, err := readTopology(cmd.Context(), &s, arg)
				if err != nil {
					return fmt.Errorf("%s: %w", arg, err)
				}
				found[arg] = admin.Plain(topology)
			}
			return termtext.PrintJSON(cmd.OutOrStdout(), found)
		},
	}
	s.RegisterWithJSON(cmd)
	return cmd
}

func readTopology(ctx context.Context, s *command.Settings, fileOrID string) (*storm.StormTopology, error) {
	topology := storm.NewStormTopology()
	data, err := os.ReadFile(fileOrID)
	switch {
	case err == nil:
		err = cluster.Decode(ctx, data, topology)
	case !strings.Contains(fileOrID, "/") && errors.Is(err, os.ErrNotExist):
		err = s.Ask(ctx, func(n *leader.Nimbus) (err error) {
			topology, err = n.GetUserTopology(ctx, fileOrID)
			if _, unknown := errors.AsType[*storm.NotAliveException](err); unknown {
				return errors.New(`this is neither a file nor the id of a topology; "storm list" shows the ids`)
			}
			return err
		})
	}
	return topology, err
}
