// SPDX-License-Identifier: Apache-2.0

// This file times the calls of each method.

package rpc

import "github.com/gust-stream/gust/internal/telemetry/histogram"

// makeTimings gives each method a histogram, if the server is timed. The map never changes afterwards, so a call needs no lock, and a
// peer cannot add to it by inventing names.
func (s *Server) makeTimings() {
	if !s.cfg.Timed {
		return
	}
	all := make([]histogram.Histogram, len(s.methods))
	s.timings = make(map[string]*histogram.Histogram, len(all))
	for method := range s.methods {
		s.timings[method], all = &all[0], all[1:]
	}
}

// Timings returns the durations of each method's calls, or an empty map unless Config.Timed is set. A duration includes the wait for one
// of Config.Workers, but not the time to receive the call or to send the reply.
func (s *Server) Timings() map[string]histogram.Snapshot {
	all := make(map[string]histogram.Snapshot, len(s.timings))
	for method, h := range s.timings {
		all[method] = h.Snapshot()
	}
	return all
}
