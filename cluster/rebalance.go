// SPDX-License-Identifier: Apache-2.0

// This file marks in an assignment which workers the last rebalance has replaced. Storm has no counterpart.

package cluster

import "github.com/gust-stream/gust/thrift/storm"

// rebalanceMark is the entry among an assignment's start times that holds the mark. It is the id of the system executor, which is never
// assigned. Storm keeps and ignores the start times of such executors.
func rebalanceMark() storm.ExecutorID { return storm.ExecutorID{-1, -1} }

// SetRebalancedAt notes that a rebalance has replaced the workers whose executors have this start time.
func SetRebalancedAt(a *storm.Assignment, startTime int64) {
	a.ExecutorStartTimeSecs[rebalanceMark()] = startTime
}

// RebalancedAt returns the time that SetRebalancedAt has noted, or 0 if there is none. The assignment may be nil.
func RebalancedAt(a *storm.Assignment) int64 {
	if a == nil {
		return 0
	}
	return a.ExecutorStartTimeSecs[rebalanceMark()]
}
