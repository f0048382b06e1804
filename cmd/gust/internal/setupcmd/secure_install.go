// SPDX-License-Identifier: Apache-2.0

// This file is "gust secure install".

package setupcmd

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/user"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/secure"
	"github.com/gust-stream/gust/internal/runtimes/stormhome"
)

// The conf directory and the account of the packaged systemd units.
const (
	packagedConfDir = "/etc/storm"
	packagedAccount = "storm"
)

func newSecureInstall() *cobra.Command {
	var s command.Settings
	var confDir, owner string
	cmd := &cobra.Command{
		Use:   "install DIRECTORY",
		Short: "Put a host's or a user's directory in place on this machine",
		Long: `Copies the certificates to the directory "secure" in the conf directory, and merges the settings into
storm.yaml and, on a host, storm-cluster-auth.yaml. Your other settings and comments stay, and the
first run keeps a copy of each file. Run it again to install renewed certificates.

A host's conf directory is $STORM_CONF_DIR, or else /etc/storm, or storm/conf in gust's archive. A user's
is ~/.storm. When root installs a host's directory, the files go to the owner of the installed ones. The
first time, they go to the account "storm" if there is one, as the systemd units need.`,
		Example: "  sudo gust secure install worker1\n  gust secure install worker1 --conf-dir ~/gust/conf\n  gust secure install ann",
		Args:    command.Usage(cobra.ExactArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			kind, err := secure.KindOf(args[0])
			if err != nil {
				return err
			}
			dir, account, err := installTarget(kind, confDir, owner)
			if err != nil {
				return err
			}
			done, err := secure.Install(args[0], dir, account)
			if errors.Is(err, fs.ErrPermission) {
				return fmt.Errorf("%w; run this with sudo, or name a directory of your own with --conf-dir", err)
			} else if err != nil {
				return err
			}
			return s.Report(cmd, describeInstalled(done), done)
		},
	}
	cmd.Flags().StringVar(&confDir, "conf-dir", "", "directory of storm.yaml")
	cmd.Flags().StringVar(&owner, "owner", "", "account that gets the files, if root installs them")
	s.RegisterJSON(cmd)
	return cmd
}

// installTarget applies the defaults of --conf-dir and --owner.
func installTarget(kind secure.Kind, confDir, owner string) (dir string, account *user.User, err error) {
	if owner != "" {
		if account, err = user.Lookup(owner); err != nil {
			return "", nil, fmt.Errorf("--owner: %w", err)
		}
	}
	switch {
	case kind == secure.Host:
		dir = cmp.Or(confDir, os.Getenv("STORM_CONF_DIR"), installedConfDir())
		if owner == "" && os.Geteuid() == 0 {
			if account = secure.InstalledFor(dir); account == nil {
				account, _ = user.Lookup(packagedAccount) // without that account, root keeps the files
			}
		}
		return dir, account, nil
	case confDir != "":
		return confDir, account, nil
	case account != nil:
		return filepath.Join(account.HomeDir, ".storm"), account, nil
	}
	home, err := os.UserHomeDir()
	return filepath.Join(home, ".storm"), nil, err
}

// installedConfDir returns the conf directory of the Storm home that came with this binary. In the packages, that is a link to /etc/storm.
// Certificates that are already there are renewed there.
func installedConfDir() string {
	home := stormhome.ThisMachine().Find()
	dir, err := filepath.EvalSymlinks(filepath.Join(home.Dir, "conf"))
	if !home.Chosen() || err != nil || secure.InstalledFor(packagedConfDir) != nil {
		return packagedConfDir
	}
	return dir
}

func describeInstalled(done secure.Installed) string {
	lines := []string{fmt.Sprintf("Installed the certificates and settings of this %s in %s.", done.Kind, done.ConfDir)}
	list := func(text string, items []string) {
		if len(items) > 0 {
			lines = append(lines, text+strings.Join(items, ", "))
		}
	}
	list("Replaced your values of: ", done.Replaced)
	list("Kept your values of: ", done.Kept)
	list("The previous settings are in: ", done.Backups)
	switch {
	case done.Kind == secure.User:
		lines = append(lines, "For gust's own commands and Go programs, set STORM_CONF_DIR="+done.ConfDir,
			fmt.Sprintf("For the UI, import ca.crt and user.p12 from %s into your browser. The password is in user.password.", done.Stores))
	case !done.ConfChanged:
		lines = append(lines, "The settings have not changed, so the daemons need no restart.")
	case done.ConfDir == installedConfDir():
		lines = append(lines, "Start or restart the daemons of this host.")
	default:
		lines = append(lines, "Start or restart the daemons of this host, with STORM_CONF_DIR="+done.ConfDir)
	}
	return strings.Join(lines, "\n")
}
