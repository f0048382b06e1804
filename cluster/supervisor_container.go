// SPDX-License-Identifier: Apache-2.0

// This file lets a supervisor in a container announce its end, and that of its storage. Storm has no counterpart.

package cluster

import (
	"strconv"

	"github.com/gust-stream/gust/thrift/storm"
)

const (
	containerMeta = "gust.container"
	leavingMeta   = "gust.leaving"
	ephemeralMeta = "gust.ephemeral.with.state"
)

// SetInContainer notes in a supervisor's entry that it runs in a container, and so gives up its workers whenever it stops.
func SetInContainer(info *storm.SupervisorInfo) { setMeta(info, containerMeta, "true") }

// InContainer reports whether SetInContainer was called.
func InContainer(info *storm.SupervisorInfo) bool { return info.SchedulerMeta[containerMeta] != "" }

// SetLeaving notes in a supervisor's entry that it is about to stop, and that its workers will end with it.
func SetLeaving(info *storm.SupervisorInfo) { setMeta(info, leavingMeta, "true") }

// IsLeaving reports whether SetLeaving was called.
func IsLeaving(info *storm.SupervisorInfo) bool { return info.SchedulerMeta[leavingMeta] != "" }

// SetEphemeral notes in a supervisor's entry that its disk ends with its pod, and whether it is the primary of a keyed state.
func SetEphemeral(info *storm.SupervisorInfo, withState bool) {
	setMeta(info, ephemeralMeta, strconv.FormatBool(withState))
}

// Ephemeral returns what SetEphemeral has noted.
func Ephemeral(info *storm.SupervisorInfo) (ephemeral, withState bool) {
	text, ephemeral := info.SchedulerMeta[ephemeralMeta]
	return ephemeral, text == "true"
}
