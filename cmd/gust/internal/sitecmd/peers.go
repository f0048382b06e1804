// SPDX-License-Identifier: Apache-2.0

// This file has the commands that change a site's peers: "gust site invite", "join", "grant" and "rm".

package sitecmd

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/federation/roster"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/thrift/extension"
)

// askNimbus makes one call to the leading Nimbus.
func askNimbus[Q, A any](cmd *cobra.Command, s *command.Settings, call extension.Method[Q, A], question Q) (answer A, err error) {
	conf, _, err := s.Load()
	if err != nil {
		return answer, err
	}
	dial, err := command.NimbusDialer(conf, 2*roster.JoinPatience)
	if err != nil {
		return answer, err
	}
	nimbus, err := dial(cmd.Context())
	if err != nil {
		return answer, err
	}
	defer command.HangUp(nimbus)
	return call.Ask(cmd.Context(), nimbus.NimbusClient, question)
}

func grantsOf(names []string) (grants []sites.Grant) {
	for _, name := range names {
		grants = append(grants, sites.Grant(name))
	}
	return grants
}

// meeting has the settings that "invite" and "join" share.
type meeting struct {
	command.Settings
	addresses, may []string
	name           string
}

// register adds the flags. other names the site at the other end of the invitation.
func (m *meeting) register(cmd *cobra.Command, other string) {
	cmd.Flags().StringSliceVar(&m.addresses, "address", nil,
		"host:port at which other sites reach this site's gateway (default: the one given last, or else the gateway's host name)")
	cmd.Flags().StringSliceVar(&m.may, "may", nil, "what the "+other+" may do in this one: run, steer or relay")
	cmd.Flags().StringVar(&m.name, "name", "", "the name that the "+other+" must have; needed if this site already relies on that name")
	m.RegisterWithJSON(cmd)
}

// remark writes a line to the standard error, unless the output is JSON.
func (m *meeting) remark(cmd *cobra.Command, text string) {
	if !m.JSON {
		fmt.Fprintln(cmd.ErrOrStderr(), text)
	}
}

func anyOf(addresses []string) string { return strings.Join(addresses, " or ") }

func newSiteInvite() *cobra.Command {
	var m meeting
	var valid time.Duration
	cmd := &cobra.Command{
		Use:   "invite",
		Short: "Print a token with which one new site can join",
		Long: `The token works once, until it expires. Whoever has it can join, so pass it on as you would a password.
This site then introduces the new one to its peers. No site grants it anything by default.`,
		Example: "  gust site invite\n  gust site invite --address gateway.eu.example:6629 --may relay --for 24h",
		Args:    command.Usage(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			order := roster.InviteOrder{Valid: valid, Addresses: m.addresses, May: grantsOf(m.may), Name: m.name}
			invited, err := askNimbus(cmd, &m.Settings, roster.InviteCall(), order)
			if err != nil {
				return err
			}
			if m.name != "" && invited.ID == "" {
				return errors.New("this site's Nimbus is too old for --name; upgrade it")
			}
			m.remark(cmd, fmt.Sprintf("The new site must reach %s. Run \"gust site join TOKEN\" there before %s.",
				anyOf(invited.Addresses), termtext.Time(invited.Expires)))
			return m.Report(cmd, invited.Token, invited)
		},
	}
	cmd.Flags().DurationVar(&valid, "for", time.Hour, "how long the token is valid, at most 168h")
	m.register(cmd, "new site")
	return cmd
}

func newSiteJoin() *cobra.Command {
	var m meeting
	cmd := &cobra.Command{
		Use:   "join TOKEN",
		Short: "Join other sites, with a token of \"gust site invite\"",
		Long: `This cluster must be a site with a running gateway; see "gust site init". It becomes a peer of the
inviting site and of that site's peers, and no daemon restarts. With "-", the token is read from the
standard input, which keeps it out of the list of processes.`,
		Example: "  gust site join gust1-eyJzaXRlIjoi...\n  gust site join - --address gateway.asia.example:6629 < token",
		Args:    command.Usage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			order := roster.JoinOrder{Token: args[0], Addresses: m.addresses, May: grantsOf(m.may), Name: m.name}
			if order.Token == "-" {
				text, err := io.ReadAll(io.LimitReader(cmd.InOrStdin(), 1<<16))
				if err != nil {
					return err
				}
				order.Token = string(text)
			}
			token, err := roster.ParseToken(order.Token)
			if err != nil {
				return err
			}
			if m.name != "" && m.name != token.Site { // An older Nimbus would ignore the name.
				return fmt.Errorf("the token is of site %s, and not of %s", token.Site, m.name)
			}
			m.remark(cmd, fmt.Sprintf("Asking site %s at %s ...", token.Site, anyOf(token.Addresses)))
			joined, err := askNimbus(cmd, &m.Settings, roster.JoinCall(), order)
			if err != nil {
				return err
			}
			return m.Report(cmd, fmt.Sprintf("Joined through site %s. The other sites dial %s, and \"gust site ls\" lists them.",
				joined.Inviter, anyOf(joined.Addresses)), joined)
		},
	}
	m.register(cmd, "inviting site")
	return cmd
}

func newSiteGrant() *cobra.Command {
	var s command.Settings
	var values roster.Grants
	var undo bool
	cmd := &cobra.Command{
		Use:   "grant SITE [run|steer|relay]...",
		Short: "Change what another site may do in this one",
		Long: `  run    runs parts of its topologies, and so its code, in this site
  steer  kills, activates, deactivates and rebalances this site's topologies of which it runs a part
  relay  carries connections between sites that cannot reach each other; both ends must grant it

The change takes effect at once, and adds to the grants in gust.federation.peers. Taking "run" back
ends that site's topologies here. Without a grant or a flag, the command shows what the site may do.`,
		Example: "  gust site grant eu run --workers 8\n  gust site grant eu run --undo",
		Args:    command.Usage(cobra.MinimumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			change := roster.GrantChange{Site: args[0], Add: grantsOf(args[1:])}
			if undo {
				if len(args) == 1 {
					return errors.New("--undo needs the grants to take back, as in: gust site grant " + args[0] + " run --undo")
				}
				change = roster.GrantChange{Site: args[0], Revoke: change.Add}
			}
			change.Workers = ifChanged(cmd, "workers", &values.Workers)
			change.MB = ifChanged(cmd, "mb", &values.MB)
			change.User = ifChanged(cmd, "user", &values.User)
			granted, err := askNimbus(cmd, &s, roster.GrantCall(), change)
			if err != nil {
				return err
			}
			return s.Report(cmd, grantedText(granted), granted)
		},
	}
	cmd.Flags().BoolVar(&undo, "undo", false, "take the grants back")
	cmd.Flags().IntVar(&values.Workers, "workers", 0, "most workers of the site's topologies here; with 0, only storm.yaml limits them")
	cmd.Flags().Int64Var(&values.MB, "mb", 0, "most MB of their JARs and blobs; with 0, only storm.yaml limits them")
	cmd.Flags().StringVar(&values.User, "user", "", "the account that owns them here")
	s.RegisterWithJSON(cmd)
	return cmd
}

func ifChanged[T any](cmd *cobra.Command, flag string, value *T) *T {
	if cmd.Flags().Changed(flag) {
		return value
	}
	return nil
}

func grantedText(g roster.Granted) string {
	text := "Site " + g.Site + " may: " + cmp.Or(strings.Trim(fmt.Sprint(g.May), "[]"), "nothing")
	if g.Workers > 0 {
		text += fmt.Sprintf("; at most %d workers", g.Workers)
	}
	if g.MB > 0 {
		text += fmt.Sprintf("; at most %d MB", g.MB)
	}
	if g.User != "" {
		text += "; as the user " + g.User
	}
	if g.Introducer != "" {
		text += fmt.Sprintf(".\nSite %s has introduced it, and no operator of this site has accepted its key", g.Introducer)
	}
	return text + "."
}

func newSiteRemove() *cobra.Command {
	var s command.Settings
	var dryRun bool
	cmd := &cobra.Command{
		Use:   "rm SITE",
		Short: "Take a site out that has joined or was introduced",
		Long: `Ends the connection and all grants, and removes the sites that are known only through this one. If this
site has invited it, the other sites drop it too, unless they rely on it. It can return with a new
invitation.`,
		Example: "  gust site rm asia",
		Args:    command.Usage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			order := roster.RemoveOrder{Site: args[0]}
			covered, err := askNimbus(cmd, &s, roster.CoveredCall(), order)
			if dryRun && err != nil {
				return err
			}
			if dryRun {
				return s.Report(cmd, coveredText(order.Site, covered), append([]string{}, covered...))
			}
			if len(covered) > 0 { // An older Nimbus lacks the call, and the next one repeats any other error.
				fmt.Fprintln(cmd.ErrOrStderr(), coveredText(order.Site, covered))
			}
			removed, err := askNimbus(cmd, &s, roster.RemoveCall(), order)
			if err != nil {
				return err
			}
			others := "The other sites keep it."
			if removed.Everywhere {
				others = "The other sites drop it too, unless they rely on it."
			} else if removed.Inviter != "" {
				others = "The other sites follow only its inviter, site " + removed.Inviter + "."
			}
			return s.Report(cmd, "Site "+removed.Site+" is no longer a peer of this one. "+others, removed)
		},
	}
	cmd.Flags().BoolVarP(&dryRun, "dry-run", "d", false, "only show the sites that would go with it")
	s.RegisterWithJSON(cmd)
	return cmd
}

func coveredText(site string, covered []string) string {
	if len(covered) == 0 {
		return "No other site is known only through site " + site + "."
	}
	return "These sites are known only through site " + site + ", and go with it: " + strings.Join(covered, ", ") + "."
}
