// SPDX-License-Identifier: Apache-2.0

// This file keeps the released names that the manual's words have replaced.

package server

// Facts is a former name.
//
// Deprecated: Use [MetricsSnapshot].
type Facts = MetricsSnapshot

// Facts is a former name.
//
// Deprecated: Use [Server.MetricsSnapshot].
func (s *Server) Facts() Facts {
	return s.MetricsSnapshot()
}
