// SPDX-License-Identifier: Apache-2.0

// This file chooses the release of Storm with which a client submits.

package command

import (
	"context"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/stormversion"
	"github.com/gust-stream/gust/internal/runtimes/stormhome"
	"github.com/gust-stream/gust/thrift/leader"
)

// Dialer connects to the leading Nimbus of a conf.
type Dialer func(context.Context, config.Conf) (*leader.Nimbus, error)

// LoadClient is Load for a command that runs Storm's client. Of a home with several releases, it takes that of gust.storm.version, or else
// the cluster's default, and sets JAVA_HOME if that release needs another Java. dial may be nil for a command without a cluster.
//
// followsDefault is false if the user has chosen the release, with that key on the command line or through a home with one release. The home
// of "gust storm-home" is no such choice, because its version may be a default too.
func (s *Settings) LoadClient(ctx context.Context, dial Dialer) (conf config.Conf, sources config.Sources, followsDefault bool, err error) {
	if conf, sources, err = s.Load(); err != nil || sources.StormHome == "" {
		return conf, sources, false, err
	}
	releases := stormhome.Releases(sources.StormHome)
	onCommandLine := sources.Of[config.GustStormVersion] == "override"
	if releases == nil && !onCommandLine {
		return conf, sources, s.homeOrigin == stormhome.UserData, nil
	}
	version, err := namedRelease(conf, sources, releases)
	if err != nil || releases == nil {
		return conf, sources, false, err
	}
	if version == "" && dial != nil {
		theirs := clusterDefault(ctx, conf, dial)
		if theirs == "" {
			fmt.Fprintf(os.Stderr, "warning: Nimbus does not answer, so Storm %s is used in place of the cluster's default; -c %s names a release\n",
				sources.StormVersion, config.GustStormVersion)
		}
		version = ofMajor(releases, theirs)
	}
	if version != "" && version != sources.StormVersion {
		s.release = version
		if conf, sources, err = s.Load(); err != nil {
			return nil, sources, false, err
		}
	}
	if home := javaHomeOf(conf, sources.StormVersion); home != "" {
		err = os.Setenv("JAVA_HOME", home)
	}
	return conf, sources, !onCommandLine, err
}

// namedRelease returns the home's release that gust.storm.version names, or "" if that key is not set.
func namedRelease(conf config.Conf, sources config.Sources, releases []string) (string, error) {
	if conf[config.GustStormVersion] == nil {
		return "", nil
	}
	named := fmt.Sprint(conf[config.GustStormVersion])
	if err := stormhome.CheckVersion(named); err != nil {
		return "", fmt.Errorf("%s: %w", config.GustStormVersion, err)
	}
	if releases == nil {
		releases = []string{sources.StormVersion}
	}
	if version := ofLine(releases, named); version != "" && stormhome.Provides(version, named) {
		return version, nil
	}
	return "", fmt.Errorf("%s asks for Storm %s, but the Storm home %s has only %s; get that release with \"gust storm-home %[2]s\", "+
		"or name its home with --storm-home", config.GustStormVersion, named, sources.StormHome, strings.Join(releases, " and "))
}

// ofMajor returns the newest of the releases that has the major version of the wanted one, or "".
func ofMajor(releases []string, wanted string) string {
	i := slices.IndexFunc(releases, func(version string) bool {
		return stormversion.Parse(version).Major == stormversion.Parse(wanted).Major
	})
	if i < 0 {
		return ""
	}
	return releases[i]
}

// clusterDefault asks Nimbus for the cluster's default release. Apache Storm's Nimbus has only its own. Without an answer it returns "",
// because the main class may not need this Nimbus, and Nimbus refuses a submit that has missed its default.
func clusterDefault(ctx context.Context, conf config.Conf, dial Dialer) string {
	nimbus, err := dial(ctx, conf)
	if err != nil {
		return ""
	}
	defer HangUp(nimbus)
	text, _ := nimbus.GetNimbusConf(ctx)
	theirs, _ := config.ParseJSON([]byte(text))
	if version := theirs.String(config.GustStormVersion, ""); version != "" {
		return version
	}
	summary, err := nimbus.GetLeader(ctx)
	if err != nil {
		return ""
	}
	return summary.Version
}
