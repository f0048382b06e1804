// SPDX-License-Identifier: Apache-2.0

// This file reports the failures of Java plug-ins.

package problems

import (
	"time"

	"github.com/gust-stream/gust/thrift/monitor"
)

// PluginFault is a failure of a Java plug-in, or of the JVM that runs the plug-ins.
type PluginFault struct {
	// Service is the kind of the plug-in, or "host" for the JVM.
	Service string
	// Topology and Name are set if the scheduler's assignment for that topology was refused.
	Topology, Name string
	// Critical is true if topologies cannot be submitted or scheduled.
	Critical  bool
	Since     time.Time
	What, Why string
}

func (l check) plugins() {
	for _, f := range l.Plugins {
		p := monitor.Problem{
			Kind: monitor.ProblemPluginFailed, Severity: monitor.Warning, Component: f.Service, Since: f.Since.UnixMilli(),
			What: f.What, Why: f.Why, Advice: "read the plug-in's output in Nimbus's log; running workers are not affected",
		}
		if f.Topology != "" {
			p.Kind = monitor.ProblemAssignmentRefused
			p.Where = monitor.Where{Topology: f.Topology, Name: f.Name}
			p.Advice = "correct the scheduler; the topology keeps its last assignment until then"
		}
		if f.Critical {
			p.Severity = monitor.Critical
		}
		l.add(nil, p)
	}
}
