// SPDX-License-Identifier: Apache-2.0

// This file describes a dataflow that runs in several sites, and refuses the settings with which it cannot.

package topology

import (
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

// These keys are written into a component's conf by the dataflow's program, and are not settings.
const (
	// SiteKey is the site in which the stage runs, if the dataflow names sites.
	SiteKey = "gust.dataflow.site"
	// InboxKey is set if the stage is an outbox. It names the stage in another site that reads it.
	InboxKey = "gust.dataflow.inbox"
	// EdgeTypesKey is set if the stage is an inbox. It is like StateTypesKey, for the records that the inbox reads.
	EdgeTypesKey = "gust.dataflow.edge.types"
)

// ResumableKey is true in the topology's conf if the program's workers can continue the inboxes of a site that was removed and returns.
const ResumableKey = "gust.dataflow.resumable"

// IsInboxLabel reports whether a value of StateLabelKey is that of an inbox.
func IsInboxLabel(label string) bool { return strings.HasPrefix(label, "inbox/") }

// ReadsAbsentSite reports whether a stage has the name of an inbox whose sending site is none of sites, which is the SiteKey of a build's
// stages. That site keeps its outbox, so the inbox's position is kept too.
func ReadsAbsentSite(stage string, sites map[string]string) bool {
	stem, isInbox := strings.CutSuffix(stage, ".inbox")
	dot := strings.LastIndexByte(stem, '.')
	return isInbox && dot >= 0 && !slices.Contains(slices.Collect(maps.Values(sites)), stem[dot+1:])
}

// StageSetting returns the value of one of these keys for each component that has it.
func StageSetting(t *storm.StormTopology, key string) map[string]string {
	values := map[string]string{}
	for _, c := range components(t) {
		if c.common == nil || !strings.Contains(c.common.GetJSONConf(), key) {
			continue
		}
		own, _ := c.conf() // System refuses a conf that cannot be read
		if value := own.String(key, ""); value != "" {
			values[c.id] = value
		}
	}
	return values
}

// checkDataflowSites refuses a conf that would place a stage elsewhere than its program says, or move it later.
func checkDataflowSites(conf config.Conf, t *storm.StormTopology, stages []Stage) error {
	sites, given := StageSetting(t, SiteKey), conf.Map(config.GustTopologySites)
	refuse := func(key, why string) error {
		return invalid("A dataflow cannot run with this value of %s: %s", key, why)
	}
	switch {
	case len(sites) == 0 && len(given) == 0:
		return nil
	case len(sites) == 0:
		return refuse(config.GustTopologySites, "it cannot span sites unless its program names them with dataflow.InSite")
	case len(sites) != len(stages) || !maps.EqualFunc(sites, given, func(site string, value any) bool { return value == site }):
		return refuse(config.GustTopologySites, "its program names the site of each operator")
	case DataflowReplicas(stages) > 1:
		return invalid("A dataflow that runs in several sites cannot have two replicas")
	case conf.String(config.GustStateStandby, "none") != "none":
		return refuse(config.GustStateStandby, "its tasks do not fail over to another site")
	case len(conf.Map(config.GustShed)) > 0:
		return refuse(config.GustShed, "its edges between sites lose no records")
	}
	return nil
}
