// SPDX-License-Identifier: Apache-2.0

// The Storm release that a topology's Java workers run: that of the Storm home, or one from supervisor.worker.version.classpath.map.

package admission

import (
	"cmp"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/stormversion"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// releaseOf returns the release for a topology that asks for a version, which may be "". It returns false if none has its major version.
func (c *Checker) releaseOf(version string) (stormversion.Release, bool) {
	wanted := cmp.Or(version, c.Conf.String(config.SupervisorWorkerDefaultVersion, ""), c.Version)
	return stormversion.Choose(c.Conf.Map(config.SupervisorWorkerVersionClasspathMap), c.Version, wanted)
}

// checkRelease refuses a topology whose workers could not start. One that names no version may need no Java, and is accepted.
func (c *Checker) checkRelease(topo *storm.StormTopology) error {
	version := topo.GetStormVersion()
	if version == "" {
		return nil
	}
	major := func(v string) string { m, _, _ := strings.Cut(v, "."); return m }
	release, found := c.releaseOf(version)
	leftToSupervisors := c.NoHome && stormversion.Parse(version).Major == 2
	if !found && leftToSupervisors {
		release.Version = version
	} else if !found && major(version) != major(c.Version) {
		known := append(slices.Sorted(maps.Keys(c.Conf.Map(config.SupervisorWorkerVersionClasspathMap))), c.Version)
		return apierr.Invalid("Topology submitted with storm version %s but could not find a configured compatible version to use [%s]. "+
			"Add that release to %s on Nimbus and on the supervisors", version, strings.Join(known, ", "), config.SupervisorWorkerVersionClasspathMap)
	}
	if cluster.FormatOf(c.Conf) == cluster.Zstd && stormversion.Parse(release.Version).Before(3, 0) {
		return apierr.Invalid("The topology would run on Storm %s, which cannot read the Zstd state that %s asks for. "+
			"Set that key to org.apache.storm.serialization.ZstdBridgeThriftSerializationDelegate", release.Version, config.StormMetaSerializationDelegate)
	}
	return nil
}

// ReleaseConf returns the conf from which a topology takes its defaults. A release from the map has defaults of its own. If its JARs are
// only on the supervisors, Nimbus's defaults serve from Storm 2 on, but older workers crash on them.
func (c *Checker) ReleaseConf(submitted config.Conf, topo *storm.StormTopology) (config.Conf, error) {
	release, _ := c.releaseOf(topology.StormVersion(submitted, topo))
	if release.Entry == "" {
		return c.Conf, nil
	}
	conf, err := config.ForRelease(c.Conf, release.Entry)
	switch {
	case err == nil:
		return conf, nil
	case errors.Is(err, fs.ErrNotExist) && (topo.GetStormVersion() == "" || !stormversion.Parse(release.Version).Before(2, 0)):
		return c.Conf, nil
	}
	return nil, apierr.Invalid("Nimbus cannot read the defaults of Storm %s from its entry in %s: %v",
		release.Version, config.SupervisorWorkerVersionClasspathMap, err)
}
