// SPDX-License-Identifier: Apache-2.0

// This file is "gust stream ls".

package sitecmd

import (
	"cmp"
	"fmt"
	"io"
	"strconv"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/federation/stream/query"
	"github.com/gust-stream/gust/internal/format/termtext"
)

func newStreamList() *cobra.Command {
	return streamCommand(&cobra.Command{
		Use:     "ls [SITE]",
		Aliases: []string{"list"},
		Short:   "List this site's streams, or those that another site has granted to it",
		Long: `Lists streams with their grants and subscribers. SHED counts the rows that were dropped for
subscribers that had fallen behind. MISSED counts the rows that were no longer retained when a
subscriber reached them.`,
		Example: "  gust stream ls\n  gust stream ls eu --json", Args: cobra.MaximumNArgs(1),
	}, func(c streamCall, args []string) error {
		streams, err := c.client.List(c.Context(), cmp.Or(args...))
		switch {
		case err != nil:
			return err
		case c.json:
			return termtext.PrintJSON(c.OutOrStdout(), streams)
		}
		return printStreams(c.OutOrStdout(), streams)
	})
}

func printStreams(out io.Writer, streams []query.Status) error {
	table := tabwriter.NewWriter(out, 0, 4, 2, ' ', 0)
	fmt.Fprintln(table, "STREAM\tPUBLISHED\tRETAINED\tSENT\tSHED\tMISSED\tFIELDS")
	var grants, subscribers strings.Builder
	for _, s := range streams {
		var fields []string
		for _, f := range s.Schema {
			fields = append(fields, f.Name+":"+string(f.Type))
		}
		printCells(table, s.Name, s.Published, s.Retained, s.Sent, s.Shed, s.Missed, cmp.Or(s.Fault, strings.Join(fields, " ")))
		for _, g := range s.Grants {
			rate, until := "-", "-"
			if g.Rate > 0 {
				rate = fmt.Sprint(g.Rate, "/s")
			}
			if !g.Holds(time.Now()) {
				until = "ended"
			} else if g.Until != 0 {
				until = termtext.Time(g.Until)
			}
			printCells(&grants, s.Name, g.Site, rate, until, cmp.Or(strings.Join(g.Fields, ","), "all"))
		}
		for _, sub := range s.Subscribers {
			printCells(&subscribers, s.Name, sub.Site+"/"+cmp.Or(sub.Name, "-"), sub.Connections, s.Published-sub.Done, sub.Sent, sub.Shed, sub.Missed)
		}
	}
	if grants.Len() > 0 {
		fmt.Fprint(table, "\nSTREAM\tGRANTED TO\tRATE\tUNTIL\tFIELDS\n", grants.String())
	}
	if subscribers.Len() > 0 {
		fmt.Fprint(table, "\nSTREAM\tSUBSCRIBER\tCONNECTIONS\tBEHIND\tSENT\tSHED\tMISSED\n", subscribers.String())
	}
	return table.Flush()
}

// printCells writes a line with tabs. Texts may be another site's, so what could steer a terminal is quoted.
func printCells(out io.Writer, values ...any) {
	cells := make([]string, len(values))
	for i, v := range values {
		if cells[i] = fmt.Sprint(v); v == nil {
			cells[i] = "null"
		} else if strings.ContainsFunc(cells[i], func(r rune) bool { return !strconv.IsPrint(r) }) {
			cells[i] = strconv.Quote(cells[i])
		}
	}
	fmt.Fprintln(out, strings.Join(cells, "\t"))
}
