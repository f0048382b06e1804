// SPDX-License-Identifier: Apache-2.0

// This file exposes the server's metrics.

package server

// MetricsSnapshot is a snapshot of the server's metrics.
type MetricsSnapshot struct {
	// Serving is set while the store is open and requests are handled. Full is set if the disk had no room for the last change.
	Serving, Full bool
	// Zxid is the number of the last change.
	Zxid                         int64
	Nodes, Sessions, Connections int64
}

// MetricsSnapshot returns the current metrics. It may be called at any time, and does not wait for the disk.
func (s *Server) MetricsSnapshot() MetricsSnapshot {
	f := &s.metrics
	return MetricsSnapshot{
		Serving: f.serving.Load(), Full: f.full.Load(),
		Zxid: f.zxid.Load(), Nodes: f.nodes.Load(), Sessions: f.sessions.Load(), Connections: int64(s.connCount()),
	}
}
