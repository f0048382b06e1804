// SPDX-License-Identifier: Apache-2.0

// This file is "gust state accept", and the note of the commands that cause a gap.

package statecmd

import (
	"fmt"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/staterepair"
	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/state/inspect"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/thrift/leader"
)

func newStateAccept() *cobra.Command {
	var s StateSettings
	filter := stateFilter{}
	cmd := &cobra.Command{
		Use:   "accept TOPOLOGY",
		Short: "Accept the gaps in a topology's keyed states, and let its halted tasks go on",
		Long: `A gap is a period whose acked input a state may lack, as after the loss of its last copy. "gust state
ls" and the problem state-gap show each gap. This command ends those reports, and changes no data.
Use it if you have read the input again, or can do without it.

The gap of a state that the running version leaves out has no end yet, and cannot be accepted.

A spout or a task halts if it would skip or repeat much of its input, as after its offsets have
expired. The problem state-halted says why, and what to do first. This command lets it go on.`,
		Example: "  gust state accept words\n  gust state accept words --component count --task 3",
		Args:    command.Usage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			ctx := cmd.Context()
			if err := filter.name(ctx, &s.Settings, args[0]); err != nil {
				return err
			}
			count := 0
			err := s.viaNimbusOrZooKeeper(ctx, func(n *leader.Nimbus) (err error) {
				count, err = inspect.AcceptGaps().Ask(ctx, relay.Over(n.Client_()), filter.scope(), "", filter.Selection(""))
				return err
			}, func(state *cluster.State) (err error) {
				count, err = staterepair.AcceptGaps(ctx, state, filter.Matches)
				return err
			})
			switch {
			case err != nil:
				return err
			case count == 0:
				return fmt.Errorf("no such keyed state of topology %s has a gap that has ended or a halted task; "+
					"the gap of a state that is left behind ends when a task uses it again",
					filter.Topology)
			}
			return s.Report(cmd, "accepted the gaps and halts of "+termtext.Plural(count, "state"), map[string]int{"accepted": count})
		},
	}
	s.RegisterWithJSON(cmd)
	filter.register(cmd)
	return cmd
}

// These complete the note of sayGap.
const (
	removalGap = "a bolt that goes on with an empty state lacks the earlier input"
	staleGap   = "the states lack the input since their stale data"
	historyGap = "the states lack the input that only the other histories had"
	importGap  = "a bolt whose state was replaced lacks the input since the export, unless its spouts read that again"
)

// sayGap tells that a command has caused a gap, which is described by what.
func sayGap(cmd *cobra.Command, topology, what string) {
	fmt.Fprintln(cmd.ErrOrStderr(), termtext.Linef("warning: %s; gust state ls shows this gap until you run: gust state accept %s",
		what, termtext.ShellWord(topology)))
}
