// SPDX-License-Identifier: Apache-2.0

// This file records in a topology's conf whether its Java workers use the fast path, and why some cannot.

package engines

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/format/stormversion"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/topology/engine"
)

// namedHosts is the most hosts that one obstacle names.
const namedHosts = 5

// withFastPathDefault turns the fast path on for a topology that has Java workers, unless it or the cluster has turned it off. The result is in
// the topology's conf, so one that was submitted under another default does not change. The engines must have been chosen.
func (ch *Chooser) withFastPathDefault(c *model.Code) *model.Code {
	if c.Conf[config.GustWorkerJavaFast] != nil || !ch.Conf.Bool(config.GustWorkerJavaFast, true) || !hasJavaWorkers(c) {
		return c
	}
	next := *c
	next.Conf = config.Merge(c.Conf, config.Conf{config.GustWorkerJavaFast: true})
	return &next
}

func hasJavaWorkers(c *model.Code) bool {
	engines := c.Conf.Map(config.GustTopologyEngines)
	isJava := func(id string) bool { return engines[id] != string(engine.Go) }
	components := slices.AppendSeq(slices.Collect(maps.Keys(c.User.Spouts)), maps.Keys(c.User.Bolts))
	return slices.ContainsFunc(components, isJava)
}

// withFastPathObstacles lists the supervisors whose workers would stay stock. That is no reason to refuse, because both kinds work together.
func (ch *Chooser) withFastPathObstacles(c *model.Code, supervisors map[string]*storm.SupervisorInfo) (*model.Code, error) {
	if err := refuseInComponents(c.User, config.GustWorkerJavaFast); err != nil {
		return nil, err
	}
	hosts := map[string][]string{}
	if c.Conf.Bool(config.GustWorkerJavaFast, false) {
		for _, info := range supervisors {
			if why := fastPathObstacle(c.Conf, info, ch.releaseOn(info, topology.StormVersion(c.Conf, c.User))); why != "" {
				hosts[why] = append(hosts[why], info.Hostname)
			}
		}
	}
	if len(hosts) == 0 && !c.Conf.Has(config.GustWorkerJavaFastObstacles) {
		return c, nil
	}
	obstacles := []any{}
	for _, why := range slices.Sorted(maps.Keys(hosts)) {
		names := slices.Compact(slices.Sorted(slices.Values(hosts[why])))
		where := strings.Join(names[:min(len(names), namedHosts)], ", ")
		if len(names) > namedHosts {
			where += fmt.Sprintf(" and %d more", len(names)-namedHosts)
		}
		obstacles = append(obstacles, fmt.Sprintf("Java workers on %s run without the fast path%s", where, why))
	}
	next := *c
	next.Conf = config.Merge(c.Conf, config.Conf{config.GustWorkerJavaFastObstacles: obstacles})
	return &next, nil
}

// settingAgainstFastPath returns the key of a feature of Storm 3 that works only in the code that the fast path replaces, or "". The class
// FastTransport has the same list.
func settingAgainstFastPath(conf config.Conf) string {
	for _, key := range []string{config.TopologyUpstreamFeedbackEnable, config.TopologyStatsEwmaEnable} {
		if conf.Bool(key, false) {
			return key
		}
	}
	if conf[config.TopologyTracingTracer] != nil {
		return config.TopologyTracingTracer
	}
	return ""
}

func fastPathObstacle(conf config.Conf, info *storm.SupervisorInfo, release string) string {
	switch java, known := cluster.FieldStateJava(info, release); {
	case cluster.NoJava(info):
		return ""
	case !stormversion.HasFastPath(release):
		return ", because it needs Storm 2.4 or later and they have Storm " + release
	case stormversion.Parse(release).Major >= 3 && settingAgainstFastPath(conf) != "":
		return ", because " + settingAgainstFastPath(conf) + " needs Storm's own queues and collectors"
	case !known:
		return fmt.Sprintf(", unless they have Java %d or later and a gust newer than 0.2.0", fieldstate.OldestJava)
	case java != 0 && java < fieldstate.OldestJava:
		return fmt.Sprintf(", because it needs Java %d or later and they have Java %d", fieldstate.OldestJava, java)
	}
	return ""
}

// refuseInComponents returns an error if a component's own conf has one of the keys, which only a whole topology can set.
func refuseInComponents(topo *storm.StormTopology, keys ...string) error {
	commons := map[string]*storm.ComponentCommon{}
	for id, spout := range topo.Spouts {
		commons[id] = spout.Common
	}
	for id, bolt := range topo.Bolts {
		commons[id] = bolt.Common
	}
	for _, id := range slices.Sorted(maps.Keys(commons)) {
		own, _ := config.ParseJSON([]byte(commons[id].GetJSONConf())) // The submit has checked it.
		if i := slices.IndexFunc(keys, own.Has); i >= 0 {
			return fmt.Errorf("the component %q sets %s in its own configuration; set it for the topology instead", id, keys[i])
		}
	}
	return nil
}
