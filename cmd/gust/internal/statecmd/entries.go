// SPDX-License-Identifier: Apache-2.0

// This file is "gust state get" and "gust state scan".

package statecmd

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/statectl"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/state/entrytext"
	"github.com/gust-stream/gust/internal/state/inspect"
	"github.com/gust-stream/gust/internal/state/relay"
)

const entriesHelp = `

Keys and values in gust's own encoding, Kryo, JSON or text are printed as JSON, and anything else as
hex. The kept fields of a bolt appear as BOLT[FIELD]; select them with --component and --field.

The command shows committed data. It works from any machine that reaches Nimbus, also after the
topology was killed. You need the right to change the topology, or must own the states if it is not
running.`

// entrySettings are the flags of get and scan.
type entrySettings struct {
	StateSettings
	filter       stateFilter
	keys, values string
	field        string
}

func (s *entrySettings) register(cmd *cobra.Command) {
	s.RegisterWithJSON(cmd)
	s.filter.register(cmd)
	cmd.Flags().StringVar(&s.field, "field", "", "select one kept field of a bolt, as gust.state.fields names it (default all)")
	cmd.Flags().StringVar(&s.keys, "key-format", "auto", "how keys are stored: "+entrytext.FormatNames)
	cmd.Flags().StringVar(&s.values, "value-format", "auto", "how values are stored: "+entrytext.FormatNames)
}

// read calls do with a reader for the selected states of a topology.
func (s *entrySettings) read(cmd *cobra.Command, topology string, do func(inspect.Reader) error) error {
	keys, badKeys := entrytext.ParseFormat(s.keys)
	values, badValues := entrytext.ParseFormat(s.values)
	if err := errors.Join(badKeys, badValues); err != nil {
		return command.UsageError{Err: err}
	}
	if err := s.filter.name(cmd.Context(), &s.Settings, topology); err != nil {
		return err
	}
	return viaNimbus(&s.Settings, func(nimbus relay.Caller) error {
		return do(inspect.Reader{
			Nimbus: nimbus, Scope: s.filter.scope(), Selection: s.filter.Selection(""), Keys: keys, Values: values,
			Field: s.field, WholeSnapshots: true,
		})
	})
}

func newStateGet() *cobra.Command {
	var s entrySettings
	cmd := &cobra.Command{
		Use:   "get TOPOLOGY KEY",
		Short: "Print the value of a key in a topology's keyed state",
		Long: `Looks for KEY in all tasks, and prints each entry that has it. The exit status is 1 if none does.

Write KEY as plain text, or as "gust state scan" prints it: as JSON, or as 0x and hex digits. You need
not know its type, because 7 finds the string, the Integer and the Long. Put -- before a key that
begins with a minus sign. A value is cut after 192 KiB.

To print the whole of a field that is kept as a snapshot, give its name as KEY.` + entriesHelp,
		Example: "  gust state get words moon\n  gust state get words moon --component count --json\n" +
			"  gust state get words moon --component count --field counts\n  gust state get top-words rankings\n" +
			"  gust state get orders '[\"eu\",7]'\n  gust state get clicks 0x00ff --value-format int64-be",
		Args: command.Usage(cobra.ExactArgs(2)),
		RunE: func(cmd *cobra.Command, args []string) error {
			return s.read(cmd, args[0], func(r inspect.Reader) error {
				page, err := r.Get(cmd.Context(), args[1])
				if err != nil {
					return err
				}
				warnOfUnread(cmd, page.Unread)
				if s.JSON {
					err = termtext.PrintJSON(cmd.OutOrStdout(), page)
				} else {
					err = statectl.PrintEntries(cmd.OutOrStdout(), page.Entries, true)
				}
				if err == nil && len(page.Entries) == 0 {
					err = fmt.Errorf("no selected task of topology %s has the key %.200q", page.Topology, args[1])
				}
				return err
			})
		},
	}
	s.register(cmd)
	return cmd
}

func newStateScan() *cobra.Command {
	var s entrySettings
	var scan statectl.Scan
	cmd := &cobra.Command{
		Use:   "scan TOPOLOGY",
		Short: "List the keys and values of a topology's keyed state",
		Long: `Prints entries task by task, in the order of their keys' hashes. If more follow, it prints a cursor
to pass to --after. A value is cut after 16 KiB; "gust state get" shows more of it. A field that
is kept as a snapshot is one entry without a key.

The topology keeps running and committing, so a scan is not a snapshot. A key that exists during the
whole scan is printed exactly once.` + entriesHelp,
		Example: "  gust state scan words\n  gust state scan words --component count --task 3 --limit 20\n" +
			"  gust state scan words --limit 0 --json > words.json",
		Args: command.Usage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if scan.Limit < 0 {
				return command.Usagef("--limit must not be below 0")
			}
			scan.JSON = s.JSON
			return s.read(cmd, args[0], func(r inspect.Reader) error {
				return scan.Print(cmd.Context(), r, cmd.OutOrStdout(), cmd.ErrOrStderr())
			})
		},
	}
	s.register(cmd)
	cmd.Flags().IntVar(&scan.Limit, "limit", 100, "number of entries to print; 0 prints all")
	cmd.Flags().StringVar(&scan.After, "after", "", "continue at the cursor that an earlier scan has printed")
	return cmd
}
