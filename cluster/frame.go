// SPDX-License-Identifier: Apache-2.0

// This file lets a supervisor report the largest Thrift frame that it accepts.

package cluster

import (
	"maps"
	"strconv"

	"github.com/gust-stream/gust/thrift/storm"
)

// frameMeta is the key of the frame size limit in a supervisor's scheduler meta. Storm's schedulers ignore keys that they do not know.
const frameMeta = "gust.thrift.max_buffer_size"

// SetMaxFrame records in a supervisor's entry the size of the largest Thrift frame that it accepts, as a request or as an answer.
func SetMaxFrame(info *storm.SupervisorInfo, size int) {
	meta := maps.Clone(info.SchedulerMeta)
	if meta == nil {
		meta = map[string]string{}
	}
	meta[frameMeta] = strconv.Itoa(size)
	info.SchedulerMeta = meta
}

// MaxFrame returns that size, but no less than least. The entries of Apache Storm's supervisors have none.
func MaxFrame(info *storm.SupervisorInfo, least int) int {
	if info == nil {
		return least
	}
	size, err := strconv.Atoi(info.SchedulerMeta[frameMeta])
	if err != nil {
		return least
	}
	return max(size, least)
}
