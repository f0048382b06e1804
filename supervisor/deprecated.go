// SPDX-License-Identifier: Apache-2.0

// This file keeps the released names that the manual's words have replaced.

package supervisor

// CopiesConfig is a former name.
//
// Deprecated: Use [ReplicationConfig].
type CopiesConfig = ReplicationConfig

// Facts is a former name.
//
// Deprecated: Use [MetricsSnapshot].
type Facts = MetricsSnapshot

// Facts is a former name.
//
// Deprecated: Use [Supervisor.MetricsSnapshot].
func (s *Supervisor) Facts() Facts {
	return s.MetricsSnapshot()
}
