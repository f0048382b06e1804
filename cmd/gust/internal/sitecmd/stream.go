// SPDX-License-Identifier: Apache-2.0

// This file is "gust stream", and its subcommands that create streams and control access to them.

package sitecmd

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/federation/stream"
	"github.com/gust-stream/gust/federation/stream/query"
	"github.com/gust-stream/gust/internal/format/termtext"
)

// NewStream returns the command "stream".
func NewStream() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "stream",
		Short: "Share named streams with other sites",
		Long: `A named stream is a stream of rows that one site publishes and other sites subscribe to, without a
common topology. Its full name is SITE/NAME, and you can leave out SITE for this site's own streams.
These commands all go through this site's gateway.`,
		Example: "  gust stream create trades symbol:string price:float\n  gust stream grant trades us\n  gust stream tail eu/trades",
		Args:    command.Usage(cobra.NoArgs), RunE: command.ShowHelp,
	}
	cmd.AddCommand(newStreamCreate(), newStreamGrant(), newStreamList(), newStreamPublish(), newStreamTail(), newStreamSpout(), newStreamBolt(),
		streamCommand(&cobra.Command{
			Use:     "revoke STREAM SITE",
			Short:   "Revoke a site's grant and end its subscriptions",
			Example: "  gust stream revoke trades us", Args: cobra.ExactArgs(2),
		}, func(c streamCall, args []string) error {
			return c.did(c.client.Revoke(c.Context(), args[0], args[1]), "revoked", args[0])
		}),
		streamCommand(&cobra.Command{
			Use: "rm STREAM", Short: "Remove a stream with its rows, grants and subscriptions",
			Example: "  gust stream rm trades", Args: cobra.ExactArgs(1),
		}, func(c streamCall, args []string) error {
			return c.did(c.client.Remove(c.Context(), args[0]), "removed", args[0])
		}),
		streamCommand(&cobra.Command{
			Use:     "unsubscribe STREAM SUBSCRIBER",
			Short:   "Delete a named subscriber's saved position",
			Example: "  gust stream unsubscribe eu/trades us/audit", Args: cobra.ExactArgs(2),
		}, func(c streamCall, args []string) error {
			return c.did(c.client.Unsubscribe(c.Context(), args[0], args[1]), "unsubscribed", args[0])
		}))
	return cmd
}

// streamCall is one running command that talks to the gateway.
type streamCall struct {
	*cobra.Command
	client *stream.Client
	json   bool
}

func streamCommand(cmd *cobra.Command, run func(c streamCall, args []string) error) *cobra.Command {
	var s command.Settings
	s.RegisterWithJSON(cmd)
	cmd.Args = command.Usage(cmd.Args)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		conf, _, err := s.Load()
		if err != nil {
			return err
		}
		return run(streamCall{cmd, stream.NewClient(conf), s.JSON}, args)
	}
	return cmd
}

// did prints a confirmation of a change, or returns err if the change failed.
func (c streamCall) did(err error, what, name string) error {
	switch {
	case err != nil:
		return err
	case c.json:
		return termtext.PrintJSON(c.OutOrStdout(), map[string]string{"stream": name, "done": what})
	}
	_, err = fmt.Fprintf(c.OutOrStdout(), "%s: %s\n", name, what)
	return err
}

func newStreamCreate() *cobra.Command {
	var d query.Definition
	var shed string
	cmd := streamCommand(&cobra.Command{
		Use:   "create STREAM FIELD:TYPE...",
		Short: "Create a stream with a schema",
		Long: `Creates a stream. The field types are string, int, float and bool. Another site can see the stream
only after "gust stream grant".`,
		Example: "  gust stream create trades symbol:string price:float buyer:string\n" +
			"  gust stream create alarms text:string level:int --shed priority:level --shed-above 1000",
		Args: cobra.MinimumNArgs(2),
	}, func(c streamCall, args []string) (err error) {
		for _, arg := range args[1:] {
			name, kind, _ := strings.Cut(arg, ":")
			d.Schema = append(d.Schema, query.Field{Name: name, Type: query.Type(kind)})
		}
		d.Shedding.By, shed, _ = strings.Cut(shed, ":")
		switch {
		case d.Shedding.By == query.ShedWindow:
			d.Shedding.Window, err = time.ParseDuration(shed)
		case d.Shedding.By == query.ShedPriority:
			d.Shedding.Field = shed
		case d.Shedding.By == "" && !c.Flags().Changed("shed-above"):
			d.Shedding.Above = 0
		}
		if err := cmp.Or(err, d.Check()); err != nil {
			return command.UsageError{Err: err}
		}
		return c.did(c.client.Create(c.Context(), args[0], d), "created", args[0])
	})
	cmd.Flags().Int64Var(&d.RetainMB, "retain-mb", 64, "amount of the newest rows to retain, in MB")
	cmd.Flags().StringVar(&shed, "shed", "", "how to drop rows for a subscriber that falls behind: random, window:LENGTH or priority:FIELD")
	cmd.Flags().Int64Var(&d.Shedding.Above, "shed-above", 10000, "number of rows by which a subscriber may fall behind before rows are shed")
	return cmd
}

func newStreamGrant() *cobra.Command {
	var g query.Grant
	var until string
	cmd := streamCommand(&cobra.Command{
		Use:   "grant STREAM SITE",
		Short: "Allow another site to subscribe to a stream",
		Long: `Gives a site access to a stream, including the rows that are already retained. The grant replaces
the site's previous one.`,
		Example: "  gust stream grant trades us --fields symbol,price --rate 1000 --until 720h", Args: cobra.ExactArgs(2),
	}, func(c streamCall, args []string) error {
		g.Site = args[1]
		if c.Flags().Changed("fields") && len(g.Fields) == 0 { // an empty variable of a script must not grant all
			return command.Usagef("--fields needs a field")
		}
		if c.Flags().Changed("until") {
			end, _ := time.Parse(time.RFC3339, until) // else long ago
			if length, err := time.ParseDuration(until); err == nil {
				end = time.Now().Add(length)
			}
			g.Until = end.UnixMilli()
			if !end.After(time.Now()) {
				return command.Usagef("--until takes a time in the future, such as 24h or 2035-01-31T12:00:00Z, not %q", until)
			}
		}
		return c.did(c.client.Grant(c.Context(), args[0], g), "granted", args[0])
	})
	cmd.Flags().StringSliceVar(&g.Fields, "fields", nil, "fields that the site may read and filter on (default all)")
	cmd.Flags().IntVar(&g.Rate, "rate", 0, "limit on the rows per second of all the site's subscriptions (default no limit)")
	cmd.Flags().StringVar(&until, "until", "", "when the grant expires, as a duration or an RFC 3339 time (default never)")
	return cmd
}
