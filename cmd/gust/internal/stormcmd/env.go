// SPDX-License-Identifier: Apache-2.0

// This file is "storm classpath", "storm server_classpath" and "storm version": what Storm's client and daemons would run with.

package stormcmd

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/runtimes/stormhome"
)

// clientClasspath is the class path of Storm's client: the JARs of the home in a fixed order, then extra.
func clientClasspath(sources config.Sources, extra ...string) string {
	home := sources.StormHome
	var path []string
	for _, dir := range slices.Concat([]string{home}, config.WorkerLibs(command.Libraries(sources)), []string{filepath.Join(home, "extlib")}) {
		jars, err := filepath.Glob(filepath.Join(dir, "*.jar"))
		if err == nil { // else the pattern is bad, and a directory with brackets in its name has no JARs for us
			path = append(path, jars...)
		}
	}
	if more := os.Getenv("STORM_EXT_CLASSPATH"); more != "" {
		path = append(path, more)
	}
	path = append(path, extra...)
	return strings.Join(slices.DeleteFunc(path, func(p string) bool { return p == "" }), string(os.PathListSeparator))
}

func newClasspath() *cobra.Command {
	return classpathCommand(&cobra.Command{
		Use:     "classpath",
		Short:   "Print the class path of Storm's client",
		Example: "  java -cp \"$(storm classpath):app.jar\" com.example.WordCount",
	}, func(sources config.Sources) ([]string, error) {
		return filepath.SplitList(clientClasspath(sources)), nil
	})
}

func newServerClasspath() *cobra.Command {
	return classpathCommand(&cobra.Command{
		Use:     "server_classpath",
		Short:   "Print the class path of Storm's Java daemons, which includes storm-server",
		Example: "  javac -cp \"$(storm server_classpath)\" LocalTest.java",
	}, func(sources config.Sources) ([]string, error) {
		return stormhome.ServerClasspath(sources.StormHome, sources.StormVersion, true)
	})
}

// askTimeout is how long a command that prints a class path waits for the cluster's default release. It also works without a cluster.
const askTimeout = 3 * time.Second

// classpathCommand completes a command that prints a class path of the Storm home.
func classpathCommand(cmd *cobra.Command, classpath func(config.Sources) ([]string, error)) *cobra.Command {
	var s command.Settings
	s.RegisterWithJSON(cmd)
	cmd.Args = command.Usage(cobra.NoArgs)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		asking, cancel := context.WithTimeout(cmd.Context(), askTimeout)
		defer cancel()
		_, sources, _, err := s.LoadClient(asking, command.DialNimbus)
		if err != nil {
			return err
		}
		if err := command.NeedHome(sources); err != nil {
			return err
		}
		path, err := classpath(sources)
		if err != nil {
			return err
		}
		return s.Report(cmd, strings.Join(path, string(os.PathListSeparator)), path)
	}
	return cmd
}

// NewVersion returns the command "version".
func NewVersion() *cobra.Command {
	var s command.Settings
	cmd := &cobra.Command{
		Use:     "version",
		Short:   "Print the versions of gust and of the Storm home",
		Example: "  gust version --storm-home /opt/storm",
		Args:    command.Usage(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			_, sources, err := s.Load()
			if err != nil {
				return err
			}
			gust := command.ThisBuild()
			if s.JSON {
				return termtext.PrintJSON(cmd.OutOrStdout(), map[string]string{
					"gust": gust.Version, "commit": gust.Commit, "storm": sources.StormVersion, "stormHome": sources.StormHome,
				})
			}
			termtext.PrintWarnings(cmd.ErrOrStderr(), sources.Warnings)
			storm := fmt.Sprintf("Storm %s (%s)", sources.StormVersion, sources.StormHome)
			if err := command.NeedHome(sources); err != nil {
				storm = fmt.Sprintf("Storm %s by gust's own table; %v", sources.StormVersion, err)
			}
			if releases := stormhome.Releases(sources.StormHome); releases != nil {
				storm += "\nThis home has Storm " + strings.Join(releases, " and ") + ". A submit uses the cluster's default."
			}
			if s.Older != "" {
				storm += "\n" + s.Older + "."
			}
			about := fmt.Sprintf("gust %s\n%s\n", gust, storm)
			if cmd.Parent().Name() == "storm" {
				fmt.Fprint(cmd.ErrOrStderr(), about)
				return printStormVersion(cmd.OutOrStdout(), sources)
			}
			_, err = fmt.Fprint(cmd.OutOrStdout(), about)
			return err
		},
	}
	s.RegisterWithJSON(cmd)
	return cmd
}
