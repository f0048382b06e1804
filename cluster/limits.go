// SPDX-License-Identifier: Apache-2.0

// This file lets a supervisor report that it cannot enforce the resource limits of its workers.

package cluster

import (
	"maps"

	"github.com/gust-stream/gust/thrift/storm"
)

// limitsMeta is a key in a supervisor's scheduler meta.
const limitsMeta = "gust.limits.fault"

// SetLimitsFault notes in a supervisor's entry why it cannot enforce resource limits.
func SetLimitsFault(info *storm.SupervisorInfo, why string) {
	meta := map[string]string{}
	maps.Copy(meta, info.SchedulerMeta)
	meta[limitsMeta] = why
	info.SchedulerMeta = meta
}

// LimitsFault returns what SetLimitsFault has noted, or "".
func LimitsFault(info *storm.SupervisorInfo) string { return info.SchedulerMeta[limitsMeta] }
