// SPDX-License-Identifier: Apache-2.0

package engine

// This file keeps "auto" invisible: a component goes to a Go worker unasked only if the topology loses nothing by it.

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/telemetry/reporters/spec"
	"github.com/gust-stream/gust/topology"
)

// stormsPolicies is the package of Storm's own wait strategies, which change no result.
const stormsPolicies = "org.apache.storm.policy."

// Lacking returns the keys of a conf that ask for something that only Java workers do. A Go worker runs a component without them.
func Lacking(conf config.Conf) []string {
	keys, _ := lackingReporters(conf)
	for _, key := range []string{config.TopologyWorkerMetrics, config.TopologyAutoCredentials, config.TopologyTracingTracer} {
		if !empty(conf[key]) {
			keys = append(keys, key)
		}
	}
	if conf.Bool(config.StormMessagingNettyTlsEnable, false) && conf.Bool(config.StormMessagingNettyTlsHostnameVerification, false) {
		keys = append(keys, config.StormMessagingNettyTlsHostnameVerification)
	}
	if conf.Bool(config.TopologyStatsEwmaEnable, false) {
		keys = append(keys, config.TopologyStatsEwmaEnable)
	}
	if conf.String(config.TopologyLoggingConfig, "") != "" {
		keys = append(keys, config.TopologyLoggingConfig)
	}
	for _, key := range []string{config.TopologySpoutWaitStrategy, config.TopologyBoltWaitStrategy, config.TopologyBackpressureWaitStrategy} {
		if class := conf.String(key, stormsPolicies); !strings.HasPrefix(class, stormsPolicies) {
			keys = append(keys, key)
		}
	}
	return keys
}

// lackingReporters returns the keys with a metrics reporter that a Go worker cannot run, and the reason for the first of them.
func lackingReporters(conf config.Conf) (keys []string, why error) {
	own := config.TopologyMetricsReporters
	if _, named := conf[own]; !named {
		own = config.StormMetricsReporters // the deprecated key counts only in its absence
	}
	for _, key := range []string{own, config.StormTopologyMetricsSystemReporters} {
		if _, err := spec.ParseList(conf[key]); err != nil {
			keys, why = append(keys, key), cmp.Or(why, err)
		}
	}
	return keys, why
}

// pinned says why a component that can run on Go stays there whatever the topology loses by it, "" if nothing holds it.
func (d *decision) pinned(c *component, kind Kind) string {
	_, scaled := topology.HelpersOf(d.in.Topology, topology.Original(d.in.Topology, c.id))
	switch {
	case c.setting == setting(Go):
		return config.GustTopologyWorkerEngine + " is go"
	case kind == Linked, kind == BuiltIn:
		return "it is written in Go"
	case d.in.Running[c.id] == Go:
		return "it already runs there"
	case scaled:
		return config.GustTopologyCopies + " names it"
	}
	for _, key := range []string{config.GustMultilangSerializer, config.GustMultilangLogHandler} {
		if c.conf.Has(key) {
			return key + " is set"
		}
	}
	if c.conf.Int(config.GustMultilangChildMemoryMb, 0) > 0 {
		return config.GustMultilangChildMemoryMb + " is set"
	}
	return ""
}

// preserve takes the choice of Go for a component, and changes it to Java where the component already runs on Java or needs something
// that Go workers lack. If it has to stay on Go, the reason says what has no effect.
func (d *decision) preserve(c *component, choice Choice) Choice {
	if c.setting == settingAuto && d.in.Running[c.id] == Java {
		choice.Engine, choice.Reason = Java, "it already runs on Java"
		return choice
	}
	keys := strings.Join(Lacking(c.conf), ", ")
	if keys == "" {
		return choice
	}
	if _, err := lackingReporters(c.conf); err != nil {
		keys += " (" + err.Error() + ")"
	}
	why := d.pinned(c, choice.Kind)
	if why == "" && d.in.NoJava {
		why = "a supervisor has no Java"
	}
	if why == "" {
		choice.Engine, choice.Reason = Java, "Go workers do not support "+keys
	} else {
		choice.Reason += fmt.Sprintf("; it stays on Go because %s, without support for %s", why, keys)
	}
	return choice
}

// keepToOneWorker moves everything to Java if the topology asks for one worker and that has to be a Java worker: a worker has one
// engine, so a component on Go would take a second slot. Nothing moves if a pinned component takes that slot anyway.
//
// It does the same for a topology that a Java scheduler places, which would put executors of both engines into one slot.
func (d *decision) keepToOneWorker() {
	hosted := config.JavaScheduled(d.in.Conf)
	java := slices.IndexFunc(d.all, func(c *component) bool {
		return c.choice.Engine == Java && (c.common.ParallelismHint == nil || *c.common.ParallelismHint > 0)
	})
	if java < 0 || fewestWorkers(d.in.Conf) != 1 && !hosted || slices.ContainsFunc(d.all, func(c *component) bool {
		return !system(c.id) && c.choice.Engine == Go && d.pinned(c, c.choice.Kind) != ""
	}) {
		return
	}
	for _, c := range d.all {
		if !system(c.id) && c.choice.Engine == Go {
			c.choice.Engine = Java
			c.choice.Reason = fmt.Sprintf("the topology asks for one worker, and %s needs a Java worker", d.all[java].id)
			if hosted {
				c.choice.Reason = fmt.Sprintf("a Java scheduler cannot keep engines apart, and %s needs a Java worker", d.all[java].id)
			}
		}
	}
	d.placeSystem()
}

// fewestWorkers is the smallest number of workers that a topology asks for in any site.
func fewestWorkers(conf config.Conf) int64 {
	fewest := conf.Int(config.TopologyWorkers, 0)
	bySite := config.Conf(conf.Map(config.GustTopologySiteWorkers))
	for site := range bySite {
		fewest = min(fewest, bySite.Int(site, fewest))
	}
	return fewest
}
