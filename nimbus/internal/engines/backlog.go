// SPDX-License-Identifier: Apache-2.0

// This file warns of the event-time windows that can drop a part of the backlog that a version's spouts read first.
//
// After an update, and at the start of a topology over several sites, that backlog arrives out of order. Only the fast path lets a window
// take it in any order (the Java class WindowBacklog), and only the fast path counts the tuples that a window drops.

package engines

import (
	"fmt"
	"maps"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/topology/engine"
)

// withBacklogWarning adds that warning to the code of a version that expects a backlog. sites is nil for a topology in one site.
func withBacklogWarning(c *model.Code, sites *model.MultiSite) *model.Code {
	if !c.Conf.Bool(config.GustWindowBacklog, false) {
		return c
	}
	for _, id := range slices.Sorted(maps.Keys(c.User.Bolts)) {
		why := whyWithoutFastPath(c.Conf, sites, id)
		if why == "" || engine.WindowOf(c.User, id) != engine.EventTime {
			continue
		}
		warning := fmt.Sprintf("the window %.200q can drop a part of the backlog that the spouts read first, without counting it: %s; "+
			"use the fast path, raise the window's lag above the age of that backlog, or pause the producers until the spouts have started", id, why)
		earlier, _ := c.Conf[config.GustStateWarnings].([]any)
		next := *c
		next.Conf = config.Merge(c.Conf, config.Conf{config.GustStateWarnings: append(slices.Clone(earlier), warning)})
		c = &next
	}
	return c
}

// whyWithoutFastPath returns why a bolt may run without the fast path, or "". Nimbus knows only the obstacles in its own site.
func whyWithoutFastPath(conf config.Conf, sites *model.MultiSite, bolt string) string {
	if !conf.Bool(config.GustWorkerJavaFast, false) {
		return "the fast path is off (" + config.GustWorkerJavaFast + ")"
	}
	runsHere := sites == nil || slices.Contains(sites.Plan.Placement.SitesOf(bolt), sites.Here)
	if obstacles := conf.Strings(config.GustWorkerJavaFastObstacles); runsHere && len(obstacles) > 0 {
		return obstacles[0]
	}
	return ""
}
