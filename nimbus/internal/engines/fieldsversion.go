// SPDX-License-Identifier: Apache-2.0

// This file decides which version of field state a topology's workers use.

package engines

import (
	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// withFieldStateVersion records the newest version that all supervisors know, because a task may move to any of them. The update
// of a running topology, which may be nil, keeps a version whose fields older workers could not read. Their supervisors do not get it.
func withFieldStateVersion(c *model.Code, running *model.Topology, supervisors map[string]*storm.SupervisorInfo) *model.Code {
	if c.Conf[config.GustStateFields] == nil {
		return c
	}
	version := fieldstate.Version
	for _, info := range supervisors {
		if !cluster.NoJava(info) {
			version = min(version, cluster.FieldStateVersion(info))
		}
	}
	if running != nil {
		version = max(version, running.NeededFieldState())
	}
	next := *c
	next.Conf = config.Merge(c.Conf, config.Conf{config.GustStateFieldsVersion: int64(version)})
	return &next
}
