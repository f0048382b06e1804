// SPDX-License-Identifier: Apache-2.0

// Which scheduling settings need a Java class, and which strategies a topology may name.

package config

import (
	"cmp"
	"slices"
	"strings"
)

const resourceAwareScheduler = "org.apache.storm.scheduler.resource.ResourceAwareScheduler"

// Class returns the class name under a key, or "". Releases before Storm 1.0 had their classes in another package.
func (c Conf) Class(key string) string {
	name := c.String(key, "")
	if rest, old := strings.CutPrefix(name, "backtype.storm."); old {
		return "org.apache.storm." + rest
	}
	return name
}

// JavaScheduler reports whether a Java class places all topologies. That is so for a scheduler that gust does not have, and for the
// resource-aware one with a user's priority strategy or with pools that do not come from a file.
func JavaScheduler(conf Conf) bool {
	switch conf.Class(StormScheduler) {
	case "", "org.apache.storm.scheduler.DefaultScheduler", "org.apache.storm.scheduler.EvenScheduler":
		return false
	case resourceAwareScheduler:
		uri := strings.ToLower(conf.String(SchedulerConfigLoaderUri, ""))
		return usersClass(conf, ResourceAwareSchedulerPriorityStrategy) || uri != "" && !strings.HasPrefix(uri, "file:")
	}
	return true
}

// JavaScheduled reports whether a Java class places the topology that has this whole conf.
func JavaScheduled(conf Conf) bool {
	return JavaScheduler(conf) || conf.Class(StormScheduler) == resourceAwareScheduler && usersClass(conf, TopologySchedulerStrategy)
}

func usersClass(conf Conf, key string) bool {
	name := conf.Class(key)
	return name != "" && !slices.Contains(KnownClasses(key), name)
}

// Strategy returns the class name of a conf's scheduling strategy.
func Strategy(conf Conf) string {
	return cmp.Or(conf.Class(TopologySchedulerStrategy), "org.apache.storm.scheduler.resource.strategies.scheduling.DefaultResourceAwareStrategy")
}

// AllowsStrategy reports whether a topology may name a scheduling strategy: one of Storm's, or one that Nimbus's conf names. A submitter
// thus cannot make Nimbus load an arbitrary class.
func AllowsStrategy(nimbus Conf, name string) bool {
	return slices.Contains(KnownClasses(TopologySchedulerStrategy), name) || name == Strategy(nimbus) ||
		slices.Contains(nimbus.Strings(NimbusSchedulerStrategyClassWhitelist), name)
}
