// SPDX-License-Identifier: Apache-2.0

// This file is "gust storm-home": it lays out the Storm home that Java workers and Storm's client run from.

package setupcmd

import (
	"cmp"
	"fmt"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/internal/runtimes/stormhome"
)

// NewStormHome returns the command "storm-home".
func NewStormHome() *cobra.Command {
	var s command.Settings
	var request stormhome.Request
	cmd := &cobra.Command{
		Use:   "storm-home [VERSION]",
		Short: "Download the Storm JARs that Java topologies run on",
		Long: `Creates a Storm home: a directory with the JARs of Apache Storm's workers, client and storm-server,
and a small storm.yaml. It needs Java and Maven, and downloads from the repositories that your Maven
uses. You do not need it if Apache Storm is installed.

The home is created as gust/storm/VERSION in $XDG_DATA_HOME or ~/.local/share, where all commands
find it, and VERSION becomes your default. Without VERSION, the command uses your default, or else
` + command.ReferenceStorm + `, or ` + stormhome.Storm2 + ` if your Java is older than 25. It is safe to run it again: it repairs
missing or damaged JARs and changes nothing else.`,
		Example: "  gust storm-home\n  gust storm-home 2.6.4\n  sudo gust storm-home --dir /usr/share/gust/storm   # for all users",
		Args:    command.Usage(cobra.MaximumNArgs(1)),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 1 {
				request.Version = args[0]
				if err := stormhome.CheckVersion(request.Version); err != nil {
					return command.UsageError{Err: err}
				}
			}
			if cmd.Flags().Changed("dir") && request.Dir == "" {
				return command.Usagef("--dir needs a directory")
			}
			done, err := installHome(cmd, request)
			if err != nil {
				return err
			}
			used, err := s.FindHome(nil)
			done.InUse = err == nil && command.SameFile(used.Dir, done.Dir)
			return s.Report(cmd, done.describe(used), done)
		},
	}
	cmd.Flags().StringVar(&request.Dir, "dir", "", "create the home in this directory instead of your data directory")
	cmd.Flags().BoolVar(&request.WorkersOnly, "workers-only", false, "leave out storm-server (150 MB), which storm local and Java plug-ins need")
	s.RegisterJSON(cmd)
	return cmd
}

// installedHome is the result of "gust storm-home".
type installedHome struct {
	Dir     string            `json:"dir"`
	Version string            `json:"version"`
	Outcome stormhome.Outcome `json:"outcome"`
	InUse   bool              `json:"inUse"` // whether commands take this home when none is named on their command line
}

// installHome lays out a home and prints its progress. Without a directory it makes the user's default home.
func installHome(cmd *cobra.Command, request stormhome.Request) (installedHome, error) {
	request.Progress = stormhome.PrintProgress(cmd.ErrOrStderr(), 2*time.Second)
	var data string
	if request.Dir == "" {
		var err error
		if data, err = stormhome.DataDir(); err != nil {
			return installedHome{}, fmt.Errorf("%w; set one of them, or run \"gust storm-home --dir DIR\"", err)
		}
		request.Version = cmp.Or(request.Version, stormhome.DefaultVersion(data))
	}
	if request.Version == "" {
		request.Version = defaultVersion(cmd, request.Dir)
	}
	request.Dir = cmp.Or(request.Dir, stormhome.InDataDir(data, request.Version))
	dir, err := filepath.Abs(request.Dir)
	if err != nil {
		return installedHome{}, err
	}
	outcome, err := stormhome.Install(cmd.Context(), request)
	if err == nil && data != "" {
		err = stormhome.SetDefault(data, request.Version)
	}
	return installedHome{Dir: dir, Version: request.Version, Outcome: outcome}, err
}

// defaultVersion returns the release of the home in a directory, so that a repair does not change it. For a new home, it returns the
// newest that this machine's Java can run.
func defaultVersion(cmd *cobra.Command, dir string) string {
	if present := stormhome.Release(dir); dir != "" && stormhome.CheckVersion(present) == nil {
		return present
	}
	version, why := stormhome.NewestForJava(cmd.Context(), command.ReferenceStorm, stormhome.Storm2)
	if why != "" {
		fmt.Fprintf(cmd.ErrOrStderr(), "Taking Storm %s, because %s.\n", version, why)
	}
	return version
}

func (h installedHome) describe(used stormhome.Home) string {
	text := fmt.Sprintf(map[stormhome.Outcome]string{
		stormhome.Created:   "Laid out Storm %s in %s.",
		stormhome.Completed: "Completed Storm %s in %s.",
		stormhome.Unchanged: "Storm %s is already complete in %s.",
	}[h.Outcome], h.Version, h.Dir)
	switch {
	case h.InUse:
		return text + "\ngust and storm commands find it by themselves; try \"gust demo\"."
	case used.Dir != "":
		return text + fmt.Sprintf("\nCommands use %s, which they find %s. To use this home, set STORM_HOME=%s.", used.Dir, used.Origin, h.Dir)
	}
	return text + fmt.Sprintf("\nTo use it, set STORM_HOME=%s.", h.Dir)
}
