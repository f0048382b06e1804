// SPDX-License-Identifier: Apache-2.0

// This file connects the Trident word count to Redis.

package rig

import (
	"path/filepath"
	"strconv"
)

// TridentConf returns the settings, as KEY=VALUE, with which the Trident word count keeps its state in this server.
func (r *Redis) TridentConf() []string {
	return []string{"bench.redis.port=" + strconv.Itoa(r.port), "topology.classpath=" + filepath.Join(r.jars, "*")}
}
