// SPDX-License-Identifier: Apache-2.0

// This file is "gust copy-transactional".

package setupcmd

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/tridentcopy"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/sys/clock"
)

// transactionalFlags are the flags of "gust copy-transactional".
type transactionalFlags struct {
	command.Settings
	options  tridentcopy.Options
	from, to string
	wait     time.Duration
}

// NewCopyTransactional returns the command "copy-transactional".
func NewCopyTransactional() *cobra.Command {
	var f transactionalFlags
	cmd := &cobra.Command{
		Use:   "copy-transactional [--from PLACE] [--to PLACE] [ID ...]",
		Short: "Copy the state of Trident's spouts to another ZooKeeper",
		Long: `Trident keeps its transaction ids and offsets in ZooKeeper, below transactional.zookeeper.root. A
cluster with another ZooKeeper or another root needs a copy, or its spouts start from the beginning.

A PLACE is HOST[:PORT],...[/ROOT], or only /ROOT. What you leave out comes from storm.yaml, so one of
--from and --to is enough. An ID is the first argument of a topology's newStream; the default is all.

Kill the topologies first. The command refuses a state that is still changing, never changes the
source, and can be run again. It logs in with storm.zookeeper.topology.auth.payload if that is set.`,
		Example: "  gust copy-transactional --from zk1,zk2,zk3 --dry-run\n  gust copy-transactional --to new-zk:2181/transactional orders",
		Args:    cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, ids []string) error {
			f.options.IDs = ids
			return f.copy(cmd)
		},
	}
	f.RegisterWithJSON(cmd)
	flags := cmd.Flags()
	flags.StringVar(&f.from, "from", "", "the `PLACE` that has the state (default that of storm.yaml)")
	flags.StringVar(&f.to, "to", "", "the `PLACE` that gets the copy (default that of storm.yaml)")
	flags.DurationVar(&f.wait, "wait", 5*time.Second, "how long the source must stay unchanged before it is copied")
	flags.BoolVar(&f.options.Force, "force", false, "replace another state that the target has under the same id")
	flags.BoolVarP(&f.options.DryRun, "dry-run", "d", false, "check everything, and write nothing")
	return cmd
}

func (f *transactionalFlags) copy(cmd *cobra.Command) error {
	conf, _, err := f.Load()
	if err != nil {
		return err
	}
	if err := config.Unsupported(conf, config.DaemonClient); err != nil {
		return err
	}
	own := tridentcopy.LocationOf(conf)
	from, to := tridentcopy.Store{Location: own}, tridentcopy.Store{Location: own}
	for text, store := range map[*string]*tridentcopy.Store{&f.from: &from, &f.to: &to} {
		if *text == "" {
			continue
		}
		if store.Location, err = tridentcopy.ParseLocation(*text, own); err != nil {
			return command.UsageError{Err: err}
		}
	}
	if from.Same(to.Location) {
		return command.Usagef("the source and the target are both %s; name another place with --from or --to", from.Location)
	}
	for _, store := range []*tridentcopy.Store{&from, &to} {
		cfg := cluster.ConfigFrom(conf)
		cfg.Servers = store.Servers
		if login := conf.String(config.StormZookeeperTopologyAuthPayload, ""); login != "" {
			cfg.Scheme, cfg.Auth = conf.String(config.StormZookeeperTopologyAuthScheme, "digest"), []byte(login)
		}
		if store.Conn, err = cluster.Dial(cmd.Context(), cfg); err != nil {
			return err
		}
		defer store.Conn.Close()
	}
	return f.run(cmd, from, to)
}

func (f *transactionalFlags) run(cmd *cobra.Command, from, to tridentcopy.Store) error {
	results := []tridentcopy.Result{}
	f.options.Wait = func(ctx context.Context) error {
		fmt.Fprintf(cmd.ErrOrStderr(), "checking that %s stays unchanged for %s\n", from.Location, f.wait)
		return clock.Wait(ctx, f.wait)
	}
	f.options.Done = func(r tridentcopy.Result) {
		results = append(results, r)
		if f.JSON {
			return
		}
		if f.options.DryRun {
			r.Action = "would be " + r.Action
		}
		fmt.Fprintf(cmd.OutOrStdout(), "%q: %s, %d nodes\n", r.ID, r.Action, r.Nodes)
	}
	if err := tridentcopy.Copy(cmd.Context(), from, to, f.options); err != nil || !f.JSON {
		return err
	}
	return termtext.PrintJSON(cmd.OutOrStdout(), map[string]any{"from": from.String(), "to": to.String(), "dry_run": f.options.DryRun, "spouts": results})
}
