// SPDX-License-Identifier: Apache-2.0

// This file is "storm classpath" and "storm version": what Storm's client would run with.

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/termtext"
)

// clientClasspath is the class path of Storm's client: the JARs of the home in a fixed order, then extra.
func clientClasspath(home string, extra ...string) string {
	var path []string
	for _, dir := range slices.Concat([]string{home}, config.WorkerLibs(home), []string{filepath.Join(home, "extlib")}) {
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
	var s settings
	cmd := &cobra.Command{
		Use:     "classpath",
		Short:   "Print the class path of Storm's client",
		Example: "  java -cp \"$(storm classpath):app.jar\" com.example.WordCount",
		Args:    usage(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			_, sources, err := s.load()
			if err != nil {
				return err
			}
			if err := needHome(sources); err != nil {
				return err
			}
			path := clientClasspath(sources.StormHome)
			return s.tell(cmd, path, filepath.SplitList(path))
		},
	}
	s.register(cmd)
	s.registerJSON(cmd)
	return cmd
}

func newVersion() *cobra.Command {
	var s settings
	cmd := &cobra.Command{
		Use:     "version",
		Short:   "Print the versions of gust and of the Storm home",
		Example: "  gust version --storm-home /opt/storm",
		Args:    usage(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			_, sources, err := s.load()
			if err != nil {
				return err
			}
			gust := thisBuild()
			if s.json {
				return termtext.PrintJSON(cmd.OutOrStdout(), map[string]string{
					"gust": gust.version, "commit": gust.commit, "storm": sources.StormVersion, "stormHome": sources.StormHome,
				})
			}
			warnings := cmd.ErrOrStderr()
			for _, warning := range sources.Warnings {
				fmt.Fprintln(warnings, "warning:", warning)
			}
			storm := fmt.Sprintf("Storm %s (%s)", sources.StormVersion, sources.StormHome)
			if err := needHome(sources); err != nil {
				storm = fmt.Sprintf("Storm %s by gust's own table; %v", sources.StormVersion, err)
			}
			_, err = fmt.Fprintf(cmd.OutOrStdout(), "gust %s\n%s\n", gust, storm)
			return err
		},
	}
	s.register(cmd)
	s.registerJSON(cmd)
	return cmd
}
