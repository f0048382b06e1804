// SPDX-License-Identifier: Apache-2.0

// This file answers with the measured CPU and memory of workers. They have routes of their own, so that the answers of Storm's routes keep
// exactly Storm's keys.

package ui

import (
	"context"
	"net/http"
	"slices"

	"github.com/gust-stream/gust/thrift/monitor"
)

func (s *Server) topologyUsage(ctx context.Context, r *http.Request) (any, error) {
	return askMonitor(ctx, s, monitor.GetUsage, monitor.Query{ID: r.PathValue("id")})
}

// supervisorUsage takes an id or a host, and leaves out the topologies that the caller may not see.
func (s *Server) supervisorUsage(ctx context.Context, r *http.Request) (any, error) {
	q := monitor.Query{Supervisor: r.URL.Query().Get("id"), Host: r.URL.Query().Get("host")}
	if q == (monitor.Query{}) {
		return nil, refuse(http.StatusBadRequest, "name a supervisor by id= or host=")
	}
	usages, err := askMonitor(ctx, s, monitor.GetUsage, q)
	seen := s.seen(ctx)
	usages.Workers = slices.DeleteFunc(usages.Workers, func(w monitor.WorkerUsage) bool { return !seen(w.Topology) })
	return usages, err
}
