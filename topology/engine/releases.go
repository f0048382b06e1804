// SPDX-License-Identifier: Apache-2.0

package engine

// This file holds what keeps components on Java because of the Storm release that the topology's Java workers run.

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/stormversion"
	"github.com/gust-stream/gust/topology"
)

// releases returns the release that the topology's Java workers would run on each of the homes. That is the home's own, or one from
// supervisor.worker.version.classpath.map.
func releases(in Input) []stormversion.Release {
	paths := in.Conf.Map(config.SupervisorWorkerVersionClasspathMap)
	var all []stormversion.Release
	for _, home := range slices.Compact(slices.Clone(in.Homes)) {
		wanted := cmp.Or(topology.StormVersion(in.Conf, in.Topology), in.Conf.String(config.SupervisorWorkerDefaultVersion, ""), home)
		release, _ := stormversion.Choose(paths, home, wanted)
		all = append(all, release)
	}
	return all
}

// older reports whether a version of Storm is below 2.6. An unknown one is not, because workers are then of the cluster's own version.
func older(version string) bool { return stormversion.Parse(version).Before(2, 6) }

// avoidOldWorkers moves everything to Java if something runs there, maybe on a release whose wire format Go workers do not speak.
func (d *decision) avoidOldWorkers() {
	all := releases(d.in)
	old := slices.IndexFunc(all, func(r stormversion.Release) bool { return older(r.Version) })
	java := slices.IndexFunc(d.all, func(c *component) bool { return c.choice.Engine == Java })
	if old < 0 || java < 0 {
		return
	}
	source := "a Storm home here is"
	if all[old].Entry != "" {
		source = config.SupervisorWorkerVersionClasspathMap + " gives it Storm"
	}
	for _, c := range d.all {
		if c.choice.Engine == Go {
			c.choice.Engine = Java
			c.choice.Reason = fmt.Sprintf("%s runs on Java, %s %s, and Go workers speak to workers of 2.6 and newer", d.all[java].id, source, all[old].Version)
		}
	}
}

// onStorm3 reports whether the topology's Java workers may be of Storm 3 or newer.
func (d *decision) onStorm3() bool {
	if line := stormversion.Parse(topology.StormVersion(d.in.Conf, d.in.Topology)); line.Known() {
		return line.Major >= 3
	}
	return slices.ContainsFunc(releases(d.in), func(r stormversion.Release) bool { return stormversion.Parse(r.Version).Major >= 3 })
}

// storm3Only returns the feature of Storm 3 that a component needs and Go workers lack, or "". Each of the two features sends one of the
// classes that Storm 3 has added to Kryo's table. Feedback also adds a stream to every component, which changes the streams' numbers.
func (d *decision) storm3Only(c *component) string {
	if d.in.Conf.Bool(config.TopologyUpstreamFeedbackEnable, false) && d.onStorm3() {
		return config.TopologyUpstreamFeedbackEnable + " is on, and only Java workers send and read that feedback"
	}
	var late []string
	for in := range c.common.Inputs {
		if from := d.byID[in.ComponentId]; from != nil && from.own[config.TopologyBoltsLateTupleStream] == in.StreamId {
			late = append(late, from.id)
		}
	}
	if len(late) > 0 && d.onStorm3() {
		return fmt.Sprintf("it takes the late tuples of %s, which Storm 3 sends as Java objects", slices.Min(late))
	}
	return ""
}
