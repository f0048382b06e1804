// SPDX-License-Identifier: Apache-2.0

// This file is "gust state forget".

package statecmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/rescale"
	"github.com/gust-stream/gust/internal/state/entrytext"
	"github.com/gust-stream/gust/internal/state/relay"
)

// stateForget is one invocation of "gust state forget".
type stateForget struct {
	command.Settings
	scope   relay.Scope
	removal rescale.Removal
}

func newStateForget() *cobra.Command {
	var f stateForget
	cmd := &cobra.Command{
		Use:   "forget TOPOLOGY [KEY] --component BOLT --field FIELD",
		Short: "Permanently remove one key or field from a bolt's field state",
		Long: `Removes KEY from a field that is kept as a map, or without KEY the whole field, which then starts as
it does at the first submit. Use it when a restored entry makes the bolt fail again after each restart.
Kill the topology first, and submit it again afterwards.

Write KEY as for "gust state get", which shows what would be removed. The fields that are kept in a
snapshot can be removed only together. To reset one task, use "gust state rm" with --task.`,
		Example: "  gust state forget words moon --component count --field counts\n  gust state forget top-words --component rank --field rankings --task 2",
		Args:    command.Usage(cobra.RangeArgs(1, 2)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if f.removal.Bolt == "" || len(f.removal.Fields) == 0 || f.removal.Task < -1 {
				return command.Usagef("gust state forget needs --component and --field, and a --task must not be below 0")
			}
			f.scope.Topology = args[0]
			if len(args) == 2 {
				keys, _ := entrytext.Codecs(fieldstate.Encoder, entrytext.Auto, entrytext.Auto)
				f.removal.Keys = append([][]byte{}, entrytext.Keys(args[1], keys)...)
			}
			return viaNimbus(&f.Settings, func(nimbus relay.Caller) error { return f.run(cmd, nimbus) })
		},
	}
	f.RegisterWithJSON(cmd)
	flags := cmd.Flags()
	flags.StringVar(&f.scope.Owner, "owner", "", "user who submitted the topology (default you)")
	flags.StringVar(&f.removal.Bolt, "component", "", "the bolt (required)")
	flags.StringArrayVar(&f.removal.Fields, "field", nil, "a kept field, as gust.state.fields names it (required; may be repeated)")
	flags.Int32Var(&f.removal.Task, "task", -1, "change only the task with this index in the bolt, from 0")
	return cmd
}

func (f *stateForget) run(cmd *cobra.Command, nimbus relay.Caller) error {
	result, err := rescale.Run(cmd.Context(), nimbus, rescale.Options{Scope: f.scope, Removal: &f.removal})
	if err != nil {
		return err
	}
	if len(result.Components) == 0 {
		return fmt.Errorf("no selected task of topology %s has that key, and nothing was changed", result.Topology)
	}
	removed := result.Components[0].Removed
	return f.Report(cmd, fmt.Sprintf("removed %s; now submit %s again", describeEntries(removed), result.Topology), map[string]uint64{"removed": removed})
}
