// SPDX-License-Identifier: Apache-2.0

// What the server tells of itself, for monitoring.

package server

// Facts is the server at one moment.
type Facts struct {
	// Serving says that the store is read and works; Full that the disk had no room for the last change.
	Serving, Full bool
	// Zxid is the number of the last change.
	Zxid                         int64
	Nodes, Sessions, Connections int64
}

// Facts may be called at any time, and does not wait for the disk.
func (s *Server) Facts() Facts {
	f := &s.facts
	return Facts{
		Serving: f.serving.Load(), Full: f.full.Load(),
		Zxid: f.zxid.Load(), Nodes: f.nodes.Load(), Sessions: f.sessions.Load(), Connections: int64(s.connCount()),
	}
}
