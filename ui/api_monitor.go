// SPDX-License-Identifier: Apache-2.0

// This file answers with what goes on now, as Nimbus sees it: rates, their history, and what is wrong.

package ui

import (
	"cmp"
	"context"
	"errors"
	"net/http"
	"slices"
	"strconv"

	"github.com/gust-stream/gust/internal/httpd"
	"github.com/gust-stream/gust/thrift/monitor"
)

func (s *Server) monitorRoutes() map[string]route {
	const see, seeOne = httpd.SeeCluster, httpd.SeeTopology
	return map[string]route{
		"GET /api/v1/live":                   {handler: s.live, right: see},
		"GET /api/v1/overview":               {answer: s.overview, right: see},
		"GET /api/v1/problems":               {answer: s.problems, right: see},
		"GET /api/v1/supervisor/usage":       {answer: s.supervisorUsage, right: see},
		"GET /api/v1/topology/{id}/usage":    {answer: s.topologyUsage, right: seeOne},
		"GET /api/v1/topology/{id}/flow":     {answer: s.flow, right: seeOne},
		"GET /api/v1/topology/{id}/history":  {answer: s.history, right: seeOne},
		"GET /api/v1/topology/{id}/live":     {handler: s.live, right: seeOne},
		"GET /api/v1/topology/{id}/problems": {answer: s.topologyProblems, right: seeOne},
	}
}

// askMonitor makes a call, and a 404 of what Nimbus does not know.
func askMonitor[A any](ctx context.Context, s *Server, call monitor.Call[A], q monitor.Query) (A, error) {
	value, err := call.Ask(ctx, s.nimbus(), q)
	if unknown, ok := errors.AsType[monitor.UnknownError](err); ok {
		err = refusalError{unknown, http.StatusNotFound}
	}
	return value, err
}

// seenOverview is the site without the topologies that the caller may not see.
func (s *Server) seenOverview(ctx context.Context) (monitor.Overview, error) {
	o, err := askMonitor(ctx, s, monitor.GetOverview, monitor.Query{})
	seen := s.seen(ctx)
	o.Topologies = slices.DeleteFunc(o.Topologies, func(t monitor.Topology) bool { return !seen(t.ID) })
	o.Problems = slices.DeleteFunc(o.Problems, func(p monitor.Problem) bool { return p.Topology != "" && !seen(p.Topology) })
	return o, err
}

func (s *Server) overview(ctx context.Context, _ *http.Request) (any, error) {
	return s.seenOverview(ctx)
}

func (s *Server) problems(ctx context.Context, _ *http.Request) (any, error) {
	o, err := s.seenOverview(ctx)
	return object{"problems": o.Problems}, err
}

func (s *Server) flow(ctx context.Context, r *http.Request) (any, error) {
	return askMonitor(ctx, s, monitor.GetFlow, monitor.Query{ID: r.PathValue("id")})
}

func (s *Server) topologyProblems(ctx context.Context, r *http.Request) (any, error) {
	f, err := askMonitor(ctx, s, monitor.GetFlow, monitor.Query{ID: r.PathValue("id")})
	return object{"problems": f.Problems}, err
}

func (s *Server) history(ctx context.Context, r *http.Request) (any, error) {
	text := cmp.Or(r.URL.Query().Get("after"), "0")
	after, err := strconv.ParseInt(text, 10, 64)
	if err != nil {
		return nil, refuse(http.StatusBadRequest, "after takes a Unix time in seconds, not %q", text)
	}
	return askMonitor(ctx, s, monitor.GetHistory, monitor.Query{ID: r.PathValue("id"), Component: r.URL.Query().Get("component"), After: after})
}
