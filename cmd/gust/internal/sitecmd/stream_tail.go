// SPDX-License-Identifier: Apache-2.0

// This file is "gust stream tail" and "gust stream spout".

package sitecmd

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"math"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/federation/stream"
	"github.com/gust-stream/gust/multilang/component"
)

func registerSubscription(cmd *cobra.Command, s *stream.Subscription) {
	flags := cmd.Flags()
	flags.StringSliceVar(&s.Fields, "fields", nil, "fields to return, including _row and _time; with --window also count(), sum(F), min(F), max(F), avg(F) (default all)")
	flags.StringArrayVar(&s.Where, "where", nil, "a condition such as 'price>=10'; may be repeated")
	flags.Float64Var(&s.Sample, "sample", 0, "fraction of the rows to return, such as 0.01 (default all)")
	flags.DurationVar(&s.Window, "window", 0, "aggregate over tumbling windows of this length, grouped by the plain fields")
	flags.StringVar(&s.Name, "name", "", "name under which the stream's site saves this subscriber's position")
	flags.BoolVar(&s.OnlyNew, "only-new", false, "start after the newest row, instead of at the oldest retained one")
}

func newStreamSpout() *cobra.Command {
	var s stream.Subscription
	cmd := &cobra.Command{
		Use:     "spout STREAM",
		Short:   "Run a multilang spout that emits a stream's rows",
		Long:    `Use this as the command of a spout. The spout must declare as many output fields as --fields names.`,
		Example: "  command: gust stream spout eu/trades --fields symbol,price", Args: command.Usage(cobra.ExactArgs(1)),
		RunE: func(_ *cobra.Command, args []string) error {
			spout := stream.NewSpout(args[0], s)
			return component.Main(func(ctx context.Context, p component.Pipes) error { return component.ServeSpout(ctx, spout, p) })
		},
	}
	registerSubscription(cmd, &s)
	return cmd
}

func newStreamTail() *cobra.Command {
	var s stream.Subscription
	var follow bool
	cmd := streamCommand(&cobra.Command{
		Use:   "tail STREAM",
		Short: "Print a stream's rows",
		Long: `Prints the retained rows, one per line. Conditions, samples and aggregates are evaluated in the site
that owns the stream.

After its first answer, the command reconnects if the connection breaks or a gateway restarts. It
reports such interruptions, and rows that were shed or missed, on standard error.`,
		Example: "  gust stream tail eu/trades --where 'price>10' --json\n" +
			"  gust stream tail eu/trades -f --window 10s --fields '_time,symbol,avg(price)'",
		Args: cobra.ExactArgs(1),
	}, func(c streamCall, args []string) error {
		sub := c.client.Subscribe(args[0], s)
		defer sub.Close()
		first, err := sub.Next(c.Context(), 0)
		sub.Done = first.Cursor
		if follow {
			first.End = math.MaxInt64
		}
		if err == nil {
			err = c.tail(sub, first.End)
		}
		return command.Quiet(err)
	})
	registerSubscription(cmd, &s)
	cmd.Flags().BoolVarP(&follow, "follow", "f", false, "keep printing new rows")
	return cmd
}

// tail prints until it has passed the rows before end.
func (c streamCall) tail(sub *stream.Subscriber, end int64) error {
	out := bufio.NewWriter(c.OutOrStdout())
	for last := ""; sub.Done.Row < end; {
		d, err := sub.Next(c.Context(), math.MaxInt32)
		switch {
		case err == nil:
			if err := c.printRows(out, d); err != nil {
				return err
			}
			sub.Done = d.Cursor
		case stream.Refused(err) || c.Context().Err() != nil:
			return err
		case err.Error() != last:
			fmt.Fprintf(c.ErrOrStderr(), "%v; trying again\n", err)
		}
		last = fmt.Sprint(err)
	}
	_, err := sub.Next(c.Context(), 0)
	return err
}

func (c streamCall) printRows(out *bufio.Writer, d stream.Delivery) error {
	if d.Shed+d.Missed > 0 {
		fmt.Fprintf(c.ErrOrStderr(), "rows shed: %d, missed: %d\n", d.Shed, d.Missed)
	}
	object, encoder := map[string]any{}, json.NewEncoder(out)
	for _, row := range d.Rows {
		if !c.json {
			printCells(out, row...)
			continue
		}
		for i, f := range d.Schema {
			object[f.Name] = row[i]
		}
		if err := encoder.Encode(object); err != nil {
			return err
		}
	}
	return out.Flush()
}
