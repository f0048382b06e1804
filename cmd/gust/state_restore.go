// SPDX-License-Identifier: Apache-2.0

// This file is "gust state restore".

package main

import (
	"errors"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/stateapi/wire"
)

func newStateRestore() *cobra.Command {
	var s stateSettings
	filter := stateFilter{}
	cmd := &cobra.Command{
		Use:   "restore TOPOLOGY",
		Short: "Read a topology's states from the disk again, or from their copies",
		Long: "Builds the tables of a topology's states on this machine anew from snapshots and journal; what is damaged there comes from its copies on\n" +
			"other machines. Nothing committed is lost by it, and tasks that have a state open wait meanwhile. A state that is damaged everywhere is\n" +
			"named, and the command exits with 1; gust state rm removes it, and its task begins anew.",
		Example: "  gust state restore words\n  gust state restore words --component count --task 3",
		Args:    usage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := filter.name(cmd.Context(), &s.settings, args[0]); err != nil {
				return err
			}
			return s.with(cmd.Context(), func(c *stateClient) error { return c.restoreAll(cmd.OutOrStdout(), filter, s.json) })
		},
	}
	s.register(cmd)
	filter.register(cmd)
	return cmd
}

// restoreAll goes on after a state that cannot be had.
func (c *stateClient) restoreAll(out io.Writer, filter stateFilter, asJSON bool) error {
	infos, err := c.list(filter)
	if err != nil {
		return err
	}
	if len(infos) == 0 {
		return fmt.Errorf("no such state of topology %s on this machine", filter.topology)
	}
	restored := 0
	var faults error
	for i := range infos {
		if _, err := c.ask(wire.Restore, func(b *wire.Builder) { wire.AppendName(b, infos[i].Name) }); err != nil {
			faults = errors.Join(faults, err)
			continue
		}
		restored++
	}
	if asJSON {
		err = printStateJSON(out, map[string]int{"restored": restored, "damaged": len(infos) - restored})
	} else {
		_, err = fmt.Fprintf(out, "restored %s\n", countStates(restored))
	}
	return errors.Join(err, faults)
}
