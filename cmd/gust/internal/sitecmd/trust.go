// SPDX-License-Identifier: Apache-2.0

// This file has "gust site accept" and "gust site invitations".

package sitecmd

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/federation/roster"
	"github.com/gust-stream/gust/internal/format/termtext"
)

func newSiteAccept() *cobra.Command {
	var s command.Settings
	cmd := &cobra.Command{
		Use:   "accept SITE FINGERPRINT",
		Short: "Accept the key of a site that a peer has introduced",
		Long: `An introduced site gets no grant, topology or data until then. Get the fingerprint from its operator,
to whom "gust site ls" shows it.`,
		Example: "  gust site accept asia 3f9a1c0b7d2e48a6b5c4d3e2f1a09876",
		Args:    command.Usage(cobra.ExactArgs(2)),
		RunE: func(cmd *cobra.Command, args []string) error {
			granted, err := askNimbus(cmd, &s, roster.AcceptCall(), roster.AcceptOrder{Site: args[0], Fingerprint: args[1]})
			if err != nil {
				return err
			}
			return s.Report(cmd, "The key is accepted. "+grantedText(granted), granted)
		},
	}
	s.RegisterWithJSON(cmd)
	return cmd
}

func newSiteInvitations() *cobra.Command {
	var s command.Settings
	var order roster.InvitationsOrder
	cmd := &cobra.Command{
		Use:     "invitations",
		Short:   "List the unused invitations, or withdraw one",
		Example: "  gust site invitations\n  gust site invitations --withdraw 5d41402abc4b",
		Args:    command.Usage(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if cmd.Flags().Changed("withdraw") && order.Withdraw == "" {
				return command.Usagef("--withdraw needs the id of an invitation")
			}
			if token, err := roster.ParseToken(order.Withdraw); err == nil {
				order.Withdraw = token.ID()
			}
			open, err := askNimbus(cmd, &s, roster.InvitationsCall(), order)
			switch {
			case err != nil:
				return err
			case order.Withdraw != "":
				return s.Report(cmd, "The invitation "+order.Withdraw+" is withdrawn.", open)
			case s.JSON || len(open) == 0:
				return s.Report(cmd, "The site has no unused invitation.", open)
			}
			return termtext.PrintLines(cmd.OutOrStdout(), termtext.Table("ID\tFOR\tMAY\tEXPIRES", open, func(one *roster.OpenInvitation) []string {
				return []string{one.ID, cmp.Or(one.For, "any name"), cmp.Or(strings.Trim(fmt.Sprint(one.May), "[]"), "-"), termtext.Time(one.Expires)}
			}))
		},
	}
	cmd.Flags().StringVar(&order.Withdraw, "withdraw", "", "the id or the token of an invitation that is to stop working")
	s.RegisterWithJSON(cmd)
	return cmd
}
