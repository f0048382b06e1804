// SPDX-License-Identifier: Apache-2.0

// This file chooses among the releases of a Storm home that has several, and says which of them this machine can run.

package command

import (
	"cmp"
	"context"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/stormversion"
	"github.com/gust-stream/gust/internal/runtimes/stormhome"
	"github.com/gust-stream/gust/internal/security/thriftauth"
)

// loadRelease reads the conf again with the defaults of one release of a home with several, and makes the others known in it. The release
// is that of a submit, or else that of gust.storm.version or the newest, as far as this machine's default Java can run them.
func (s *Settings) loadRelease(options config.Options, conf config.Conf, releases []string) (config.Conf, config.Sources, error) {
	version := s.release
	if version == "" {
		preferred := releases
		if set := ofLine(releases, conf.String(config.GustStormVersion, "")); set != "" {
			preferred = append([]string{set}, releases...)
		}
		version, s.Older = stormhome.NewestForJava(context.Background(), preferred...)
	}
	options.Libraries = stormhome.Libraries(options.StormHome, version)
	conf, sources, err := config.Load(options)
	if err != nil {
		return nil, sources, err
	}
	offerReleases(conf, sources, releases)
	return conf, sources, nil
}

// ofLine returns the version among releases that has the first two numbers of the wanted one, or "".
func ofLine(releases []string, wanted string) string {
	i := slices.IndexFunc(releases, func(version string) bool { return stormversion.Compare(version, wanted) == 0 })
	if i < 0 {
		return ""
	}
	return releases[i]
}

// offerReleases adds the other releases of the home to the class path map, in place of entries for their lines. It also adds a Java to the
// Java home map for each release that needs another than the default, unless the user has named one.
func offerReleases(conf config.Conf, sources config.Sources, releases []string) {
	home := sources.StormHome
	paths := config.Merge(conf.Map(config.SupervisorWorkerVersionClasspathMap), nil)
	maps.DeleteFunc(paths, func(version string, _ any) bool { return ofLine(releases, version) != "" })
	javas := config.Merge(conf.Map(config.GustWorkerJavaHomeMap), nil)
	for _, version := range releases {
		if version != sources.StormVersion {
			dirs := append(config.WorkerLibs(stormhome.Libraries(home, version)), filepath.Join(home, "extlib"))
			paths[version] = strings.Join(dirs, "/*:") + "/*"
		}
		if stormversion.OfLine(javas, version) != "" {
			continue
		}
		if other := stormhome.ThisMachine().OtherJava(context.Background(), home, workersOf(conf, version)); other != "" {
			javas[version] = other
		}
	}
	conf[config.SupervisorWorkerVersionClasspathMap] = map[string]any(paths)
	if len(javas) > 0 {
		conf[config.GustWorkerJavaHomeMap] = map[string]any(javas)
	}
}

func workersOf(conf config.Conf, version string) stormhome.Workers {
	return stormhome.Workers{Version: version, LogIn: thriftauth.AcceptsTokens(conf, thriftauth.Supervisor)}
}

func javaHomeOf(conf config.Conf, version string) string {
	return cmp.Or(stormversion.OfLine(conf.Map(config.GustWorkerJavaHomeMap), version), os.Getenv("JAVA_HOME"))
}

// WorkerJava returns the Java of this machine's workers of a release. The error says why they cannot run on it. The supervisor and
// "gust doctor" both judge by it.
func WorkerJava(ctx context.Context, conf config.Conf, version string) (stormhome.Java, error) {
	return workersOf(conf, version).Java(ctx, javaHomeOf(conf, version))
}

// Obstacles returns supervisor.Config.Obstacles.
func Obstacles(conf config.Conf, sources config.Sources) map[string]string {
	obstacles := map[string]string{}
	if err := NeedHome(sources); err != nil {
		obstacles[sources.StormVersion] = err.Error()
		return obstacles
	}
	for _, version := range slices.AppendSeq([]string{sources.StormVersion}, maps.Keys(conf.Map(config.SupervisorWorkerVersionClasspathMap))) {
		if _, err := WorkerJava(context.Background(), conf, version); err != nil {
			obstacles[version] = err.Error()
		}
	}
	return obstacles
}
