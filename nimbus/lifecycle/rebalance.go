// SPDX-License-Identifier: Apache-2.0

// This file reads a pending rebalance from a StormBase, and translates between the base that Nimbus works with and the one that workers read.

package lifecycle

import (
	"maps"

	"github.com/gust-stream/gust/thrift/storm"
)

// RebalanceOptions returns the options of the base's last rebalance, or nil.
func RebalanceOptions(base *storm.StormBase) *storm.RebalanceOptions {
	if base.TopologyActionOptions == nil {
		return nil
	}
	return base.TopologyActionOptions.RebalanceOptions
}

// HasOverrides reports whether the base's last rebalance changes the conf or the resources.
func HasOverrides(base *storm.StormBase) bool {
	o := RebalanceOptions(base)
	return o != nil && (len(o.TopologyResourcesOverrides) > 0 || o.GetTopologyConfOverrides() != "")
}

// Applied returns a copy of the base with the numbers of workers and executors that its rebalance asks for.
func Applied(base *storm.StormBase) *storm.StormBase {
	applied := *base
	if o := RebalanceOptions(base); o != nil {
		applied.ComponentExecutors = make(map[string]int32, len(base.ComponentExecutors))
		maps.Copy(applied.ComponentExecutors, base.ComponentExecutors)
		maps.Copy(applied.ComponentExecutors, o.NumExecutors)
		if o.GetNumWorkers() > 0 {
			applied.NumWorkers = o.GetNumWorkers()
		}
	}
	return &applied
}

// KeepsSpoutsActive reports whether the base belongs to an active topology that is being rebalanced without a wait.
func KeepsSpoutsActive(base *storm.StormBase) bool {
	o := RebalanceOptions(base)
	return base.Status == storm.TopologyStatus_REBALANCING && base.GetPrevStatus() == storm.TopologyStatus_ACTIVE &&
		o != nil && o.WaitSecs != nil && *o.WaitSecs <= 0
}

// Stored returns the base as it is written to the cluster state. Workers deactivate their spouts for any status but ACTIVE, so a
// rebalance without a wait is stored with that status. The previous status, which is otherwise set only for REBALANCING, marks it.
func Stored(base *storm.StormBase) *storm.StormBase {
	if !KeepsSpoutsActive(base) {
		return base
	}
	stored := *base
	stored.Status = storm.TopologyStatus_ACTIVE
	return &stored
}

// Loaded is the inverse of [Stored].
func Loaded(stored *storm.StormBase) *storm.StormBase {
	base := *stored
	base.Status = storm.TopologyStatus_REBALANCING
	if stored.Status != storm.TopologyStatus_ACTIVE || !KeepsSpoutsActive(&base) {
		return stored
	}
	return &base
}
