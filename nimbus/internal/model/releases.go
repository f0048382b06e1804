// SPDX-License-Identifier: Apache-2.0

// The supervisors that lack the Storm release of a topology's Java workers.

package model

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/stormversion"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// LackingRelease returns the supervisors that must not run the Java workers of a topology that was submitted with a version of Storm. Such a
// supervisor has an [Obstacle], or lacks a better match that another has in its class path map. Storm homes alone may differ within a major
// version, so that they can be upgraded one by one. A supervisor that does not report its releases is assumed to have all.
func LackingRelease(supervisors map[string]*storm.SupervisorInfo, wanted string) (lacking map[string]bool) {
	if !stormversion.Parse(wanted).Known() {
		return nil
	}
	reports := map[string]map[string]bool{}
	anywhere := map[string]bool{}
	for id, info := range supervisors {
		reports[id] = cluster.StormReleases(info)
		for version, installed := range reports[id] {
			if installed && cluster.StormObstacle(info, version) == "" {
				anywhere[version] = true
			}
		}
	}
	lacking = map[string]bool{}
	for id, installed := range reports {
		home := supervisors[id].GetVersion()
		if installed == nil || !stormversion.Parse(home).Known() {
			continue
		}
		own, _ := chooseRelease(installed, home, wanted)
		best, _ := chooseRelease(anywhere, home, wanted)
		if Obstacle(supervisors[id], wanted) != "" || stormversion.Parse(own) != stormversion.Parse(best) {
			lacking[id] = true
		}
	}
	return lacking
}

// Obstacle says why a supervisor cannot start the Java workers of a topology that asks for a version of Storm, which may be "". It returns
// "" if no reason is known.
func Obstacle(info *storm.SupervisorInfo, wanted string) string {
	home := info.GetVersion()
	if cluster.NoJava(info) {
		return cmp.Or(cluster.StormObstacle(info, home), "there is no Java or no Storm home")
	}
	installed := cluster.StormReleases(info)
	if installed == nil || !stormversion.Parse(home).Known() || !stormversion.Parse(wanted).Known() {
		return ""
	}
	own, found := chooseRelease(installed, home, wanted)
	switch {
	case !found:
		return fmt.Sprintf("neither the Storm home, which is of %s, nor %s has a release of Storm %d",
			home, config.SupervisorWorkerVersionClasspathMap, stormversion.Parse(wanted).Major)
	case own != home && !installed[own]:
		return fmt.Sprintf("the JARs that %s names for Storm %s are missing", config.SupervisorWorkerVersionClasspathMap, own)
	}
	return cluster.StormObstacle(info, own)
}

// LackingRelease is the function of that name for the supervisors that are not drained. A release that only those have must not keep their
// workers from leaving.
func (m *Model) LackingRelease(wanted string) map[string]bool {
	supervisors := maps.Clone(m.Supervisors())
	maps.DeleteFunc(supervisors, func(id string, _ *storm.SupervisorInfo) bool { return m.IsDrained(id) })
	return LackingRelease(supervisors, wanted)
}

// ReleaseOn returns the version of Storm with which a supervisor would run Java workers, and false if it does not report its releases.
func ReleaseOn(info *storm.SupervisorInfo, wanted string) (version string, reported bool) {
	installed := cluster.StormReleases(info)
	version, _ = chooseRelease(installed, info.GetVersion(), wanted)
	return version, installed != nil
}

func chooseRelease(versions map[string]bool, home, wanted string) (version string, found bool) {
	entries := make(map[string]any, len(versions))
	for version := range versions {
		entries[version] = version
	}
	release, found := stormversion.Choose(entries, home, wanted)
	return release.Version, found
}

// HasJavaWorkers reports whether any of the topology's executors in this site runs on Java.
func (t *Topology) HasJavaWorkers() bool {
	return slices.ContainsFunc(t.Executors, func(id storm.ExecutorID) bool { return !t.OnGo(id) })
}

// StormVersion returns the version of Storm that a topology asks for, or "" if that is unknown or it is a dataflow.
func (t *Topology) StormVersion() string {
	if !t.Readable() || t.IsDataflow() {
		return ""
	}
	return topology.StormVersion(t.Code.Conf, t.Code.User)
}
