// SPDX-License-Identifier: Apache-2.0

// Warnings about the conf of a submitted topology. Thrift's submit has no way to return them, so they become events.

package nimbus

import (
	"reflect"
	"strings"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/topology"
)

// maxConfWarnings and maxConfWarningBytes keep one conf from pushing all other events out of the list.
const (
	maxConfWarnings     = 5
	maxConfWarningBytes = 400
)

// warnOfConf reports the misspelt keys and the keys without effect that a topology adds to Nimbus's own conf.
func (n *Nimbus) warnOfConf(t *model.Topology) {
	own := config.Conf{}
	for key, value := range t.Code.Conf {
		if !reflect.DeepEqual(value, n.cfg.Conf[key]) {
			own[key] = value
		}
	}
	warnings := append(own.Strings(config.GustStateWarnings), config.TopologyWarnings(own)...)
	if len(own.Strings(config.GustTrustedNetworks)) > 0 {
		warnings = append(warnings, config.GustTrustedNetworks+" has no effect in a topology's conf, because each worker gets the list of its supervisor")
	}
	warnings = append(warnings, topology.ComponentWarnings(t.Code.User)...)
	if !n.plugins.Schedules() || !config.JavaScheduled(t.Code.Conf) { // A Java scheduler may read any key.
		warnings = append(warnings, n.cfg.Scheduler.Warnings(own, t.Code.Conf, t.Code.Tasks)...)
		if t.IsDataflow() {
			warnings = append(warnings, n.cfg.Scheduler.DataflowWarnings(own)...)
		}
	}
	for _, warning := range warnings[:min(len(warnings), maxConfWarnings)] {
		warning = strings.ToValidUTF8(warning[:min(len(warning), maxConfWarningBytes)], "")
		n.log.Warn("topology conf", zap.String("topology_id", t.ID), zap.String("warning", warning))
		n.events.Add(cluster.Event{Kind: cluster.ConfWarning, Topology: t.ID, Why: warning})
	}
}
