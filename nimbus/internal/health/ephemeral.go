// SPDX-License-Identifier: Apache-2.0

// Noticing keyed state that would not survive the end of all pods.

package health

import (
	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/thrift/storm"
)

// onlyEphemeral reports whether there is keyed state, and no supervisor has storage that outlasts its pod.
func onlyEphemeral(supervisors map[string]*storm.SupervisorInfo) bool {
	hasState := false
	for _, info := range supervisors {
		ephemeral, withState := cluster.Ephemeral(info)
		if !ephemeral {
			return false
		}
		hasState = hasState || withState
	}
	return hasState
}
