// SPDX-License-Identifier: Apache-2.0

// The events about Java plug-ins.

package cluster

const (
	// PluginFailed reports that a Java plug-in has thrown an exception, or that the JVM which runs the plug-ins has ended.
	PluginFailed EventKind = "plug-in failed"
	// AssignmentRefused reports that a Java scheduler has returned an impossible assignment for a topology.
	AssignmentRefused EventKind = "assignment refused"
)
