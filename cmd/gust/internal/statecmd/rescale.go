// SPDX-License-Identifier: Apache-2.0

// This file is "gust state rescale".

package statecmd

import (
	"context"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/submit"
	"github.com/gust-stream/gust/internal/format/rescaleproto"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/rescale"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/topology"
)

// stateRescale is one invocation of "gust state rescale".
type stateRescale struct {
	command.Settings
	options rescale.Options
	program string
}

func newStateRescale() *cobra.Command {
	var r stateRescale
	cmd := &cobra.Command{
		Use:   "rescale TOPOLOGY [BOLT=TASKS...]",
		Short: "Divide keyed state among another number of tasks",
		Long: `Moves each entry of a bolt's state to the task that a fields grouping chooses for its key among the
new number of tasks. Kill the topology first, and submit it with the new numbers afterwards. An update
of a running topology rescales its state by itself, and does not need this command.

The keys must be the values that the bolt's input is grouped by. The command checks that every key is
on the task to which the grouping sends it today, and otherwise refuses and shows such a key.

To group a bolt's input by more or fewer fields, or in another order, name the new fields with
--fields. Each key must be the list of the fields of the longer grouping.

The Trident states of a bolt are divided too, and so are its kept fields if all of them are kept as
maps. A bolt with a field that is kept as a snapshot is refused.

For a dataflow, change KeyGroups in its program, and name the new build with --program. The program
runs on this machine and divides the state of its windows, joins and timers.

A rescale that fails or is interrupted leaves either the old state or the new one, and can be run
again. The supervisors need room for both while it runs.`,
		Example: "  gust state rescale words count=8\n  gust state rescale sales count=8 --fields shop,item\n  gust state rescale views --program ./views",
		Args:    command.Usage(cobra.MinimumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := r.parse(args); err != nil {
				return err
			}
			return viaNimbus(&r.Settings, func(nimbus relay.Caller) error { return r.run(cmd, nimbus) })
		},
	}
	r.RegisterWithJSON(cmd)
	flags := cmd.Flags()
	flags.StringVar(&r.options.Scope.Owner, "owner", "", "user who submitted the topology (default you)")
	flags.StringVar(&r.program, "program", "", "the new build of a dataflow, which must run on this machine")
	flags.StringSliceVar(&r.options.Fields, "fields", nil, "the fields by which the bolts' input will be grouped (default those of their last run)")
	flags.StringVar(&r.options.Keys, "keys", "", "format of the keys: "+strings.Join(rescale.KeyFormats(), ", ")+" (default inferred from the keys)")
	flags.Int32Var(&r.options.IntegerBits, "integer-bits", 0, "32 or 64: the size of the grouped integers in the tuples (default inferred from the keys)")
	flags.BoolVar(&r.options.TrustKeys, "trust-keys", false, "move the entries of a bolt whose tasks are too few to check its keys")
	return cmd
}

func (r *stateRescale) parse(args []string) error {
	o := &r.options
	o.Scope.Topology, o.Tasks = args[0], map[string]int32{}
	for _, arg := range args[1:] {
		at := strings.LastIndexByte(arg, '=')
		tasks, err := strconv.ParseInt(arg[at+1:], 10, 32)
		switch {
		case at < 1 || err != nil || tasks < 1 || tasks > rescale.MaxTasks:
			return command.Usagef("%q is not a bolt with a number of tasks from 1 to %d, such as count=8", arg, rescale.MaxTasks)
		case o.Tasks[arg[:at]] != 0:
			return command.Usagef("the bolt %s is named twice", arg[:at])
		}
		o.Tasks[arg[:at]] = int32(tasks)
	}
	switch {
	case (len(o.Tasks) == 0) == (r.program == ""):
		return command.Usagef("name either the bolts with their new numbers of tasks, as in count=8, or the new build of a dataflow with --program")
	case r.program != "" && (o.Keys != "" || o.IntegerBits != 0 || o.TrustKeys):
		return command.Usagef("--keys, --integer-bits and --trust-keys do not apply to a dataflow, whose program knows its keys")
	case r.program != "" && o.Fields != nil:
		return command.Usagef("--fields does not apply to a dataflow, whose program knows its keys")
	case o.Fields != nil && len(o.Fields) == 0, slices.Contains(o.Fields, ""):
		return command.Usagef("--fields needs names that are separated by commas, such as shop,item")
	case o.IntegerBits != 0 && o.IntegerBits != 32 && o.IntegerBits != 64:
		return command.Usagef("--integer-bits must be 32 or 64")
	case o.Keys != "" && !slices.Contains(rescale.KeyFormats(), o.Keys):
		return command.Usagef("--keys must be one of %s", strings.Join(rescale.KeyFormats(), ", "))
	}
	return nil
}

func (r *stateRescale) run(cmd *cobra.Command, nimbus relay.Caller) error {
	began := time.Now()
	if err := r.describeProgram(cmd.Context()); err != nil {
		return err
	}
	report, stop := reportProgress(cmd.Context(), cmd.ErrOrStderr(), "rescaling", describeEntries)
	r.options.Progress = report.countEntries
	result, err := rescale.Run(cmd.Context(), nimbus, r.options)
	if stop(); err != nil {
		return err
	}
	seconds := time.Since(began).Seconds()
	if r.JSON {
		return termtext.PrintJSON(cmd.OutOrStdout(), struct {
			rescale.Result
			Seconds float64 `json:"seconds"`
		}{result, seconds})
	}
	if len(result.Components) == 0 {
		return termtext.PrintLines(cmd.OutOrStdout(), []string{termtext.Linef("the state of %s has these numbers of tasks already", result.Topology)})
	}
	var lines []string
	for _, c := range result.Components {
		lines = append(lines, termtext.Linef("%s: divided %s from %s among %d", c.Component, describeEntries(c.Entries), termtext.Plural(int(c.From), "task"), c.To))
		if c.Regrouped != "" {
			lines = append(lines, termtext.Linef("%s: %s", c.Component, c.Regrouped))
		}
	}
	if result.Unreplicated {
		lines = append(lines, "a supervisor runs gust 0.3.0, so the new states have no replicas yet; gust state ls shows when they do")
	}
	lines = append(lines, termtext.Linef("rescaled in %.1f s; now submit %s with the new numbers of tasks", seconds, result.Topology))
	return termtext.PrintLines(cmd.OutOrStdout(), lines)
}

// describeProgram completes the options for a dataflow, whose program runs on this machine.
func (r *stateRescale) describeProgram(ctx context.Context) error {
	if r.program == "" {
		return nil
	}
	described, err := submit.Describe(ctx, r.program)
	if err != nil {
		return err
	}
	path, err := filepath.Abs(r.program)
	r.options.Program = &rescale.Program{
		Name: r.program, Stages: topology.StagesOf(described.Storm),
		Start: func(ctx context.Context) (rescaleproto.Process, error) {
			return rescaleproto.Start(ctx, exec.CommandContext(ctx, path))
		},
	}
	return err
}

func describeEntries(n uint64) string {
	if n == 1 {
		return "1 entry"
	}
	return strconv.FormatUint(n, 10) + " entries"
}

// countEntries sets the progress of a report that counts entries.
func (r *transferReport) countEntries(done, total uint64) {
	r.Done.Store(int64(done))
	r.Total.Store(int64(total))
}
