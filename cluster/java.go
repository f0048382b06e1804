// SPDX-License-Identifier: Apache-2.0

// This file lets a supervisor report that it cannot start Java workers.

package cluster

import (
	"maps"

	"github.com/gust-stream/gust/thrift/storm"
)

// javaMeta is a key in a supervisor's scheduler meta, and javaMissing its only value.
const javaMeta, javaMissing = "gust.java", "missing"

// SetNoJava notes in a supervisor's entry that it has no Java or no Storm home.
func SetNoJava(info *storm.SupervisorInfo) {
	meta := map[string]string{}
	maps.Copy(meta, info.SchedulerMeta)
	meta[javaMeta] = javaMissing
	info.SchedulerMeta = meta
}

// NoJava reports whether a supervisor's entry says that it cannot start Java workers. Those of Apache Storm never do.
func NoJava(info *storm.SupervisorInfo) bool { return info.SchedulerMeta[javaMeta] == javaMissing }
