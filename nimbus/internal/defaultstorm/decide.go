// SPDX-License-Identifier: Apache-2.0

// The decisions: the default of a cluster, and the release of a submit.

package defaultstorm

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/stormversion"
	"github.com/gust-stream/gust/internal/runtimes/stormhome"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// Config describes Nimbus's own machine.
type Config struct {
	Conf config.Conf
	// Releases are the versions in its Storm home, from the newest down. There are none if it has no home.
	Releases []string
	// Version is the newest of them that its Java can run.
	Version string
}

// fixed returns the default that the operator has chosen, or "".
func (c Config) fixed() string {
	if set := c.Conf.String(config.GustStormVersion, ""); set != "" {
		return set
	}
	if len(c.Releases) == 1 {
		return c.Releases[0]
	}
	return ""
}

// forNewCluster returns the newest release that a supervisor can run, and why that is not Nimbus's newest. Without such a supervisor,
// it returns the release of Nimbus's own machine, or "" if that has none.
func (c Config) forNewCluster(supervisors map[string]*storm.SupervisorInfo) (version, why string) {
	newest := config.TableVersion
	if len(c.Releases) > 0 {
		newest = c.Releases[0]
	}
	for _, id := range slices.Sorted(maps.Keys(supervisors)) {
		info := supervisors[id]
		home := info.GetVersion()
		if !stormversion.Parse(home).Known() {
			continue
		}
		obstacle := model.Obstacle(info, newest)
		if own, reported := model.ReleaseOn(info, newest); obstacle == "" && reported {
			return own, ""
		}
		if model.Obstacle(info, home) == "" && stormversion.Compare(home, version) > 0 {
			version = home
			why = fmt.Sprintf("no supervisor can run Storm %s; on %s, %s", newest, info.Hostname, cmp.Or(obstacle, "the Storm home is "+home))
		}
	}
	switch {
	case version == newest:
		return version, ""
	case version != "" || len(c.Releases) == 0:
		return version, why
	case c.Version != newest:
		return c.Version, fmt.Sprintf("Storm %s needs Java %d, which Nimbus's machine lacks", newest, stormhome.MinJava(newest))
	}
	return newest, ""
}

// inherited returns the default of a cluster that has run without remembering one, given the versions of its topologies. That is Storm 2,
// unless they show that the cluster has already moved on.
func inherited(versions []string) string {
	newest := ""
	for _, version := range versions {
		if stormversion.Parse(version).Before(3, 0) {
			return stormhome.Storm2
		}
		if stormversion.Compare(version, newest) > 0 {
			newest = version
		}
	}
	return cmp.Or(newest, stormhome.Storm2)
}

// submit has the versions that decide the release of one submit. Each may be "".
type submit struct {
	// client is the version of the Storm that has built the topology. gust's own clients have none.
	client string
	// asked is the submit's gust.storm.version.
	asked string
	// running is the release of the topology that the submit replaces.
	running string
	// cluster is the cluster's default.
	cluster string
}

// release returns the version on which the topology is to run, or an error if that is not what the user expects.
func (s submit) release() (string, error) {
	if s.client == "" {
		return cmp.Or(s.asked, s.running, s.cluster), nil
	}
	major := stormversion.Parse(s.client).Major
	isChosen := s.asked != "" && s.asked != topology.DefaultStorm
	switch {
	case isChosen:
		if !stormhome.Provides(s.client, s.asked) {
			return "", fmt.Errorf("%s asks for Storm %.50s, but the client is of Storm %.50s; submit with that release, or remove the key",
				config.GustStormVersion, s.asked, s.client)
		}
	case s.running != "":
		if major != stormversion.Parse(s.running).Major {
			return "", fmt.Errorf("the topology runs on Storm %.50s, and this update would move it to Storm %.50s; add -c %s=%[1]s to keep it there, "+
				"or -c %[3]s=%[2]s to move it", s.running, s.client, config.GustStormVersion)
		}
	case s.asked == "": // The client has only one release.
	case s.cluster != "" && major > stormversion.Parse(s.cluster).Major:
		return "", fmt.Errorf("the default of this cluster is Storm %s, and the client has used Storm %.50s; add -c %s=%[1]s to use the default, "+
			"or -c %[3]s=%[2]s to use the newer release", s.cluster, s.client, config.GustStormVersion)
	}
	return s.client, nil
}

// Check refuses a default that Nimbus could not apply.
func (c Config) Check() error {
	if set := c.Conf.String(config.GustStormVersion, ""); set != "" {
		return c.checkVersion(set)
	}
	return nil
}

// checkVersion refuses a value of gust.storm.version that names no release of this Nimbus. One without a Storm home cannot tell.
func (c Config) checkVersion(version string) error {
	if err := stormhome.CheckVersion(version); err != nil {
		return fmt.Errorf("%s: %w", config.GustStormVersion, err)
	}
	known := slices.AppendSeq(slices.Clone(c.Releases), maps.Keys(c.Conf.Map(config.SupervisorWorkerVersionClasspathMap)))
	if len(c.Releases) == 0 || slices.ContainsFunc(known, func(own string) bool { return stormhome.Provides(own, version) }) {
		return nil
	}
	slices.Sort(known)
	return fmt.Errorf("%s asks for Storm %s, but Nimbus has only %s", config.GustStormVersion, version, strings.Join(slices.Compact(known), " and "))
}
