// SPDX-License-Identifier: Apache-2.0

// This file is "gust secure", apart from its subcommand "install".

package setupcmd

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/secure"
	"github.com/gust-stream/gust/internal/format/termtext"
)

// NewSecure returns the command "secure".
func NewSecure() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "secure",
		Short: "Create and manage the certificates and configuration of a secure cluster",
		Long: `Sets up a cluster in which every port is authenticated and encrypted, without Kerberos. Run "init"
once, copy each host's and each user's directory to its machine, and run "install" there.`,
		Example: "  gust secure init --hosts nimbus1,worker1,worker2 --admins ada --users ann,bob\n  sudo gust secure install nimbus1\n  gust secure ls",
		Args:    command.Usage(cobra.NoArgs), RunE: command.ShowHelp,
	}
	cmd.AddCommand(newSecureInit(), newSecureInstall(), newSecureAddHost(), newSecureAddUser(), newSecureRenew(), newSecureRevoke(), newSecureList())
	return cmd
}

// secureFlags are the flags of the commands that work on a cluster's directory.
type secureFlags struct {
	command.Settings
	dir  string
	days int
	// exposed are the hosts that the output names for having the daemons' keys.
	exposed []string
}

// The steps that follow a change.
const (
	stepHosts = `Copy each of these hosts' directories to its host, run "sudo gust secure install DIRECTORY" there, and delete the copy.`
	stepUsers = `Give each of these users their directory. They run "gust secure install DIRECTORY".`
	stepAll   = `Copy every host's directory to its host again, and run "sudo gust secure install DIRECTORY" there.`
)

func (f *secureFlags) register(cmd *cobra.Command, signs bool) *cobra.Command {
	cmd.Flags().StringVar(&f.dir, "dir", "gust-secure", "directory of the certificate authority, the hosts and the users")
	f.RegisterJSON(cmd)
	if signs {
		cmd.Flags().IntVar(&f.days, "days", 365, "number of days for which the certificates are valid")
		cmd.PreRunE = func(*cobra.Command, []string) error {
			if most := 20 * 365; f.days < 1 || f.days > most {
				return command.Usagef("--days must be between 1 and %d", most)
			}
			return nil
		}
	}
	return cmd
}

// change opens the cluster's directory, and prints the entries and the next steps that do returns.
func (f *secureFlags) change(cmd *cobra.Command, do func(*secure.Cluster) ([]secure.Entry, []string, error)) error {
	cluster, err := secure.Open(f.dir)
	if err != nil {
		return err
	}
	entries, steps, err := do(cluster)
	if err := errors.Join(err, cluster.Close()); err != nil {
		return err
	}
	return f.print(cmd, entries, steps)
}

func (f *secureFlags) print(cmd *cobra.Command, entries []secure.Entry, steps []string) error {
	if f.JSON {
		report := map[string]any{"certificates": entries, "nextSteps": append([]string{}, steps...)}
		if len(f.exposed) > 0 {
			report["hostsWithDaemonKeys"] = f.exposed
		}
		return termtext.PrintJSON(cmd.OutOrStdout(), report)
	}
	lines := termtext.Table("KIND\tNAME\tEXPIRES\tSTATUS\tDIRECTORY", entries, func(e *secure.Entry) []string {
		kind, status := string(e.Kind), termtext.Plural(int(time.Until(e.Expires).Round(time.Hour).Hours()/24), "day")+" left"
		if e.Admin {
			kind = "admin"
		}
		if e.SupervisorOnly {
			kind = "supervisor"
		}
		if e.Revoked {
			status = "revoked"
		} else if time.Now().After(e.Expires) {
			status = "expired"
		}
		return []string{kind, e.Name, e.Expires.Format(time.DateOnly), status, e.Dir}
	})
	if len(f.exposed) > 0 {
		lines = append(lines, "", "These hosts have the daemons' keys: "+strings.Join(f.exposed, ", "),
			"A topology that runs on one of them can read those keys, and then act as Nimbus and as every user.",
			"Run no supervisor there, or run its workers as their owners; see docs/operate/security.md.")
	}
	if len(steps) > 0 {
		lines = append(lines, "", "Next steps:")
	}
	for i, step := range steps {
		lines = append(lines, fmt.Sprintf("%d. %s", i+1, step))
	}
	return termtext.PrintLines(cmd.OutOrStdout(), lines)
}

// hostMembers gives each host its aliases, which have the form HOST=NAME.
func hostMembers(names, aliases []string) ([]secure.Member, error) {
	var hosts []secure.Member
	for _, name := range names {
		hosts = append(hosts, secure.Member{Kind: secure.Host, Name: strings.TrimSpace(name)})
	}
	for _, alias := range aliases {
		host, name, found := strings.Cut(alias, "=")
		i := slices.IndexFunc(hosts, func(m secure.Member) bool { return m.Name == host })
		if !found || i < 0 {
			return nil, command.Usagef("--alias takes HOST=NAME, where HOST is one of the hosts, not %q", alias)
		}
		hosts[i].Aliases = append(hosts[i].Aliases, name)
	}
	return hosts, nil
}

func userMembers(names []string, admin bool) (users []secure.Member) {
	for _, name := range names {
		users = append(users, secure.Member{Kind: secure.User, Name: strings.TrimSpace(name), Admin: admin})
	}
	return users
}

const aliasUsage = "a further name or address in a host's certificate, as HOST=NAME or HOST=*.DOMAIN; may be repeated"

func newSecureInit() *cobra.Command {
	var f secureFlags
	var hosts, aliases, admins, users, supervisors []string
	var roles secure.Roles
	cmd := &cobra.Command{
		Use:   "init --hosts HOST,... --admins USER,...",
		Short: "Create a certificate authority, and a directory for each host and each user",
		Long: `Creates a certificate authority, the cluster's secrets, and one directory for each host and each user
with its certificates and configuration. It never overwrites an authority, and only you can read the
files. Name each host as the other hosts and the users reach it.

Only the hosts that run Nimbus, ZooKeeper, DRPC, the UI or a gateway get the daemons' keys, so name
them with the flags. All other hosts can run only a supervisor and a logviewer.

Admins may do everything. Other users may submit topologies, and see and control only their own.`,
		Example: "  gust secure init --hosts nimbus1,worker1,worker2 --admins ada --users ann,bob\n" +
			"  gust secure init --hosts n1,n2,w1 --nimbus n1,n2 --alias n1=storm.example.com --admins ada --dir /safe/gust",
		Args: command.Usage(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			if len(hosts) == 0 || len(admins) == 0 {
				return command.Usagef("--hosts and --admins are required; usage: %s", cmd.UseLine())
			}
			members, err := hostMembers(hosts, aliases)
			if err != nil {
				return err
			}
			for _, name := range supervisors {
				i := slices.IndexFunc(members, func(m secure.Member) bool { return m.Name == name })
				if i < 0 {
					return command.Usagef("--supervisor-only takes some of the hosts, not %q", name)
				}
				members[i].SupervisorOnly = true
			}
			if len(roles.Nimbus) == 0 {
				roles.Nimbus = []string{members[0].Name}
			}
			if len(roles.Zookeeper) == 0 {
				roles.Zookeeper = roles.Nimbus[:1:1]
			}
			users = slices.DeleteFunc(users, func(name string) bool { return slices.Contains(admins, name) })
			cluster, err := secure.Create(f.dir, slices.Concat(members, userMembers(admins, true), userMembers(users, false)), roles, f.days)
			if err != nil {
				return err
			}
			f.exposed = cluster.WithDaemonKeys()
			return errors.Join(f.print(cmd, cluster.List(), []string{
				stepHosts,
				fmt.Sprintf("Start ZooKeeper on %s, Nimbus on %s, and supervisors and logviewers on any host. The other daemons need a host with the daemons' keys.",
					strings.Join(roles.Zookeeper, ", "), strings.Join(roles.Nimbus, ", ")),
				stepUsers,
				fmt.Sprintf("Keep %s off the cluster's hosts, and back it up. You need it to add hosts and users and to renew certificates.", f.dir),
			}), cluster.Close())
		},
	}
	flags := cmd.Flags()
	flags.StringSliceVar(&hosts, "hosts", nil, "names or addresses of all hosts that run a daemon")
	flags.StringSliceVar(&roles.Nimbus, "nimbus", nil, "the hosts that run Nimbus (default the first host)")
	flags.StringSliceVar(&roles.Zookeeper, "zookeeper", nil, "the hosts that run ZooKeeper (default the first Nimbus host)")
	flags.StringSliceVar(&roles.DRPC, "drpc", nil, "the hosts that run a DRPC server")
	flags.StringSliceVar(&roles.UI, "ui", nil, "the hosts that run the UI")
	flags.StringSliceVar(&roles.Gateway, "gateway", nil, "the hosts that run a gateway")
	flags.StringSliceVar(&supervisors, "supervisor-only", nil, "hosts that must have no role, and so get only the rights of a supervisor")
	flags.StringArrayVar(&aliases, "alias", nil, aliasUsage)
	flags.StringSliceVar(&admins, "admins", nil, "users who may do everything")
	flags.StringSliceVar(&users, "users", nil, "users who may run their own topologies")
	return f.register(cmd, true)
}

func newSecureAddHost() *cobra.Command {
	var f secureFlags
	var aliases []string
	var supervisorOnly bool
	var roles secure.Roles
	roleFlags := []struct {
		name, usage string
		hosts       *[]string
		given       bool
	}{
		{name: "nimbus", usage: "add the hosts to nimbus.seeds", hosts: &roles.Nimbus},
		{name: "drpc", usage: "add the hosts to drpc.servers", hosts: &roles.DRPC},
		{name: "zookeeper", usage: "add the hosts to storm.zookeeper.servers", hosts: &roles.Zookeeper},
		{name: "ui", usage: "let the hosts run the UI", hosts: &roles.UI},
		{name: "gateway", usage: "let the hosts run a gateway", hosts: &roles.Gateway},
	}
	cmd := &cobra.Command{
		Use:   "add-host HOST...",
		Short: "Create the directory of a further host, or give a host a further role",
		Long: `Creates a host's certificates and configuration. With the flag of a role, the host gets the daemons'
keys, and may exist already. Without one, it can run only a supervisor and a logviewer. The command
says whether the other hosts need a change.`,
		Example: "  gust secure add-host worker3 worker4\n  gust secure add-host nimbus2 --nimbus --alias nimbus2=10.0.0.12",
		Args:    command.Usage(cobra.MinimumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			members, err := hostMembers(args, aliases)
			if err != nil {
				return err
			}
			for i := range members {
				members[i].SupervisorOnly = supervisorOnly
			}
			for _, role := range roleFlags {
				if role.given {
					*role.hosts = args
				}
			}
			return f.change(cmd, func(c *secure.Cluster) (entries []secure.Entry, steps []string, err error) {
				entries, steps, err = addHosts(c, members, roles, f.days)
				f.exposed = c.WithDaemonKeys()
				return entries, steps, err
			})
		},
	}
	cmd.Flags().StringArrayVar(&aliases, "alias", nil, aliasUsage)
	cmd.Flags().BoolVar(&supervisorOnly, "supervisor-only", false, "give the hosts' keys only the rights of a supervisor, also in a cluster that has no such host yet")
	for i, role := range roleFlags {
		cmd.Flags().BoolVar(&roleFlags[i].given, role.name, false, role.usage)
		cmd.MarkFlagsMutuallyExclusive("supervisor-only", role.name)
	}
	return f.register(cmd, true)
}

// addHosts also returns the steps that follow.
func addHosts(c *secure.Cluster, hosts []secure.Member, roles secure.Roles, days int) (entries []secure.Entry, steps []string, err error) {
	separated := c.SeparatesSupervisors()
	hadSupervisorOnly := c.HasSupervisorOnly()
	entries, err = c.Add(hosts, roles, days)
	switch {
	case len(roles.Nimbus)+len(roles.DRPC) > 0:
		steps = []string{stepAll, "Restart the daemons, and have the users install their directories again, so that all know the new host."}
	case len(roles.Zookeeper) > 0:
		steps = []string{stepAll, "Change to the ensemble as docs/operate/zookeeper.md describes."}
	case len(roles.UI)+len(roles.Gateway) > 0:
		steps = []string{stepHosts, "Start or restart the daemons of these hosts."}
	case c.SeparatesSupervisors() && !separated:
		steps = []string{stepAll, "Restart ZooKeeper and the other daemons before you start the new host."}
	case c.HasSupervisorOnly() && !hadSupervisorOnly:
		steps = []string{stepAll, "Restart Nimbus, so that workers' tokens, which a supervisor can read, no longer have the rights of their owners."}
	default:
		steps = []string{stepHosts}
	}
	return entries, steps, err
}

func newSecureAddUser() *cobra.Command {
	var f secureFlags
	var admin bool
	cmd := &cobra.Command{
		Use:     "add-user USER...",
		Short:   "Create the directory of a further user",
		Long:    "Creates a user's certificate and configuration. Unless the user is an admin, the hosts need no change.",
		Example: "  gust secure add-user carl\n  gust secure add-user grace --admin --days 90",
		Args:    command.Usage(cobra.MinimumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			steps := []string{stepUsers}
			if admin {
				steps = append(steps, stepAll, "Restart the daemons, so that they read the new list of admins.")
			}
			return f.change(cmd, func(c *secure.Cluster) ([]secure.Entry, []string, error) {
				entries, err := c.Add(userMembers(args, admin), secure.Roles{}, f.days)
				return entries, steps, err
			})
		},
	}
	cmd.Flags().BoolVar(&admin, "admin", false, "let the users do everything")
	return f.register(cmd, true)
}

func newSecureRenew() *cobra.Command {
	var f secureFlags
	return f.register(&cobra.Command{
		Use:   "renew [HOST|USER]...",
		Short: "Give hosts and users new keys and certificates",
		Long: `Renews the certificates of the named hosts and users, or of all. The old ones stay valid until they
expire, so you can install the new ones one machine at a time. Daemons use them without a restart.`,
		Example: "  gust secure renew\n  gust secure renew worker1 ann --days 90",
		Args:    cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.change(cmd, func(c *secure.Cluster) (entries []secure.Entry, steps []string, err error) {
				entries, err = c.Renew(args, f.days)
				if slices.ContainsFunc(entries, func(e secure.Entry) bool { return e.Kind == secure.Host }) {
					steps = append(steps, stepHosts+" The daemons need no restart.")
				}
				if slices.ContainsFunc(entries, func(e secure.Entry) bool { return e.Kind == secure.User }) {
					steps = append(steps, stepUsers)
				}
				return entries, steps, err
			})
		},
	}, true)
}

func newSecureRevoke() *cobra.Command {
	var f secureFlags
	return f.register(&cobra.Command{
		Use:   "revoke USER",
		Short: "Lock a user out",
		Long: `Puts all certificates of a user on the revocation list in the hosts' directories. Once a host's
directory is installed again, its daemons refuse new connections of that user, without a restart. The
user's topologies keep running. To replace a stolen key, revoke the user and then add the user again.`,
		Example: "  gust secure revoke bob",
		Args:    command.Usage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			return f.change(cmd, func(c *secure.Cluster) ([]secure.Entry, []string, error) {
				entry, err := c.Revoke(args[0])
				steps := []string{stepAll + " Until then, that host still accepts the user.", "Kill the user's topologies if they should not keep running."}
				if entry.Admin {
					steps = append(steps, "Restart the daemons, so that they read the new list of admins.")
				}
				return []secure.Entry{entry}, steps, err
			})
		},
	}, false)
}

func newSecureList() *cobra.Command {
	var f secureFlags
	return f.register(&cobra.Command{
		Use:     "ls",
		Aliases: []string{"list"},
		Short:   "List the certificates and when they expire",
		Long:    `Lists the newest certificate of each host and user. "gust doctor" checks those that are installed on a machine.`,
		Example: "  gust secure ls\n  gust secure ls --json | jq -r '.certificates[] | [.expires, .name] | @tsv' | sort",
		Args:    command.Usage(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			return f.change(cmd, func(c *secure.Cluster) ([]secure.Entry, []string, error) {
				f.exposed = c.WithDaemonKeys()
				return c.List(), nil, nil
			})
		},
	}, false)
}
