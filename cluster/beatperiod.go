// SPDX-License-Identifier: Apache-2.0

// This file lets a supervisor report how often its workers send heartbeats, which its own conf decides.

package cluster

import (
	"maps"
	"strconv"
	"time"

	"github.com/gust-stream/gust/thrift/storm"
)

// beatMeta is a key in a supervisor's scheduler meta.
const beatMeta = "gust.worker.heartbeat.frequency.secs"

// SetWorkerBeatPeriod notes worker.heartbeat.frequency.secs in a supervisor's entry.
func SetWorkerBeatPeriod(info *storm.SupervisorInfo, secs int64) {
	meta := map[string]string{}
	maps.Copy(meta, info.SchedulerMeta)
	meta[beatMeta] = strconv.FormatInt(secs, 10)
	info.SchedulerMeta = meta
}

// WorkerBeatPeriod returns the interval that SetWorkerBeatPeriod recorded, or 0. The entry may be nil.
func WorkerBeatPeriod(info *storm.SupervisorInfo) time.Duration {
	if info == nil {
		return 0
	}
	secs, err := strconv.ParseUint(info.SchedulerMeta[beatMeta], 10, 16)
	if err != nil {
		return 0
	}
	return time.Duration(secs) * time.Second
}
