// SPDX-License-Identifier: Apache-2.0

// This file is "gust state import".

package statecmd

import (
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/state/backup"
	"github.com/gust-stream/gust/internal/state/relay"
)

// stateImport is one invocation of "gust state import".
type stateImport struct {
	command.Settings
	locationFlags
	scope         relay.Scope
	id            string
	force, noWait bool
}

func newStateImport() *cobra.Command {
	var i stateImport
	cmd := &cobra.Command{
		Use:   "import TOPOLOGY LOCATION",
		Short: "Restore keyed state from an export",
		Long: `Restores the newest export in LOCATION as the keyed state of TOPOLOGY, which must not be running. The
export may come from a topology with another name, and from another site. Submit the topology
afterwards, with the same components and numbers of tasks.

Either all states are imported or none. The command returns when they have their replicas.

` + locationHelp,
		Example: "  gust state import words /backups/words\n  gust state import words-test s3://backups/words\n" +
			"  gust state import words /backups/words --export 20260301T120000.000Z-k3xq7a --force",
		Args: command.Usage(cobra.ExactArgs(2)),
		RunE: func(cmd *cobra.Command, args []string) error {
			i.scope.Topology = args[0]
			return i.run(cmd, args[1])
		},
	}
	i.RegisterWithJSON(cmd)
	i.register(cmd)
	cmd.Flags().StringVar(&i.scope.Owner, "owner", "", "user who will submit the topology (default you)")
	cmd.Flags().StringVar(&i.id, "export", "", "id of the export (default the newest)")
	cmd.Flags().BoolVar(&i.force, "force", false, "replace all keyed states that the topology has")
	cmd.Flags().BoolVar(&i.noWait, "no-wait", false, "return before the states have their replicas")
	addRedisImport(cmd, &i)
	return cmd
}

func (i *stateImport) run(cmd *cobra.Command, location string) error {
	store, err := i.open(cmd.Context(), location)
	if err != nil {
		return err
	}
	catalog, err := backup.ReadCatalog(cmd.Context(), store)
	if err != nil {
		return err
	}
	m, err := catalog.Choose(i.id, i.scope.Topology)
	if err != nil {
		return fmt.Errorf("nothing was imported: %w", err)
	}
	return viaNimbus(&i.Settings, func(nimbus relay.Caller) error { return i.restore(cmd, nimbus, store, m) })
}

func (i *stateImport) restore(cmd *cobra.Command, nimbus relay.Caller, store backup.Store, m *backup.Manifest) error {
	ctx, began := cmd.Context(), time.Now()
	load, err := relay.BeginLoad(ctx, nimbus, i.scope, relay.LoadOptions{Force: i.force})
	if err != nil {
		return err
	}
	defer load.Close(ctx)
	report, stop := reportTransfer(ctx, cmd.ErrOrStderr(), "importing")
	defer stop()
	for _, line := range m.Incomplete() {
		report.warn(line)
	}
	if err := backup.Import(ctx, load, store, m, i.transfer(report)); err != nil {
		return err
	}
	stop()
	status, err := awaitLoad(ctx, load, report, !i.noWait)
	if err != nil {
		return err
	}
	if i.JSON {
		return termtext.PrintJSON(cmd.OutOrStdout(), struct {
			relay.Scope
			Export   backup.Summary `json:"export"`
			Replicas int            `json:"replicas"`
			Seconds  float64        `json:"seconds"`
		}{load.Scope, m.Summary(), status.Replicas, time.Since(began).Seconds()})
	}
	return termtext.PrintLines(cmd.OutOrStdout(), []string{
		termtext.Linef("imported %s from %s in %.1f s", describeExport(m.Summary()), m.ID, time.Since(began).Seconds()),
		termtext.Linef("they continue when %s submits a topology named %s", load.Scope.Owner, load.Scope.Topology),
	})
}

// awaitLoad waits until the states of a committed load can be used, and if replicas is set, until they have their replicas.
func awaitLoad(ctx context.Context, load *relay.Load, report *transferReport, replicas bool) (relay.LoadStatus, error) {
	notice := time.AfterFunc(loggedProgress, func() {
		report.print("all states are imported; waiting for the supervisors to open and replicate them, which continues if you interrupt this", false)
	})
	defer notice.Stop()
	if err := load.Await(ctx, replicas); err != nil {
		return relay.LoadStatus{}, fmt.Errorf("wait for the imported states: %w", err)
	}
	status, err := load.Status(ctx)
	if err == nil && replicas && status.Replicas == 0 {
		report.warn("the states have no replicas, because no other supervisor can take them or gust.state.copies is 0")
	}
	return status, err
}
