// SPDX-License-Identifier: Apache-2.0

// This file records in a supervisor's entry the Storm releases that it has besides its Storm home, and those that it cannot run.

package cluster

import (
	"net/url"

	"github.com/gust-stream/gust/thrift/storm"
)

const (
	releasesMeta  = "gust.storm.releases"
	obstaclesMeta = "gust.storm.obstacles"
	// These are the values of a release.
	releaseInstalled = "installed"
	releaseMissing   = "missing"
)

// SetStormReleases notes the versions in a supervisor's supervisor.worker.version.classpath.map, and whether it has the JARs of each.
func SetStormReleases(info *storm.SupervisorInfo, installed map[string]bool) {
	values := url.Values{}
	for version, has := range installed {
		values.Set(version, releaseMissing)
		if has {
			values.Set(version, releaseInstalled)
		}
	}
	setMeta(info, releasesMeta, values.Encode())
}

// StormReleases returns what SetStormReleases has noted, or nil if it was not called, as in Apache Storm and in gust up to 0.3.0.
func StormReleases(info *storm.SupervisorInfo) (installed map[string]bool) {
	text, reported := info.SchedulerMeta[releasesMeta]
	if !reported {
		return nil
	}
	values, err := url.ParseQuery(text)
	if err != nil {
		return nil
	}
	installed = map[string]bool{}
	for version := range values {
		installed[version] = values.Get(version) != releaseMissing
	}
	return installed
}

// SetStormObstacles notes why a supervisor cannot start the Java workers of some releases, by version. Its Storm home may be among them.
func SetStormObstacles(info *storm.SupervisorInfo, obstacles map[string]string) {
	values := url.Values{}
	for version, why := range obstacles {
		values.Set(version, why)
	}
	if len(values) > 0 {
		setMeta(info, obstaclesMeta, values.Encode())
	}
}

// StormObstacle returns what SetStormObstacles has noted for a version, or "".
func StormObstacle(info *storm.SupervisorInfo, version string) string {
	values, _ := url.ParseQuery(info.SchedulerMeta[obstaclesMeta]) // What cannot be read is unknown.
	return values.Get(version)
}
