// SPDX-License-Identifier: Apache-2.0

// This file has the routes for the versions of a topology, for autoscaling and for drains.

package ui

import (
	"context"
	"net/http"

	"github.com/gust-stream/gust/internal/control/machines"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/httpd"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/monitor"
)

func (s *Server) operateRoutes() map[string]route {
	return map[string]route{
		"GET /api/v1/topology/{id}/versions":                         {answer: s.versions, right: httpd.SeeTopology},
		"POST /api/v1/topology/{id}/component/{component}/tap":       {answer: s.tap, right: httpd.ChangeTopology},
		"POST /api/v1/topology/{id}/rollback":                        {answer: s.rollback, right: httpd.ChangeTopology},
		"POST /api/v1/topology/{id}/component/{component}/autoscale": {answer: s.autoscale, right: httpd.ChangeTopology},
		"GET /api/v1/machines":                                       {answer: s.machines, right: httpd.SeeCluster},
		"POST /api/v1/machines/drain":                                {answer: s.drain, right: httpd.Administer, changes: true},
	}
}

// orRefusal is withStatus for a call with its answer, which can also meet a conflict.
func orRefusal[A any](answer A, err error) (any, error) {
	if extension.CodeOf(err) == extension.Conflict {
		return nil, refusalError{err, http.StatusConflict}
	}
	return answer, withStatus(err)
}

func (s *Server) versions(ctx context.Context, r *http.Request) (any, error) {
	return orRefusal(update.HistoryCall().Ask(ctx, s.nimbus(), update.Query{Topology: r.PathValue("id")}))
}

func (s *Server) rollback(ctx context.Context, r *http.Request) (_ any, err error) {
	var request update.Rollback
	if err := readBody(r, &request); err != nil {
		return nil, err
	}
	if request.Topology, err = s.nameOf(ctx, r); err != nil {
		return nil, err
	}
	return orRefusal(update.RollbackCall().Ask(ctx, s.nimbus(), request))
}

func (s *Server) autoscale(ctx context.Context, r *http.Request) (_ any, err error) {
	var request monitor.Autoscale
	if err := readBody(r, &request); err != nil {
		return nil, err
	}
	if request.Topology, err = s.nameOf(ctx, r); err != nil {
		return nil, err
	}
	request.Component = r.PathValue("component")
	bounds, err := monitor.AutoscaleCall().Ask(ctx, s.nimbus(), request)
	return orRefusal(object{"bounds": bounds}, err)
}

func (s *Server) machines(ctx context.Context, _ *http.Request) (any, error) {
	list, err := machines.ListCall().Ask(ctx, s.nimbus(), struct{}{})
	return orRefusal(struct {
		machines.List
		UI string `json:"ui_version,omitempty"`
	}{list, s.cfg.GustVersion}, err)
}

func (s *Server) drain(ctx context.Context, r *http.Request) (any, error) {
	var request machines.Request
	if err := readBody(r, &request); err != nil {
		return nil, err
	}
	if request.Host == "" {
		return nil, refuse(http.StatusBadRequest, `want a body such as {"host": "node3.example.org"}`)
	}
	return orRefusal(machines.DrainCall().Ask(ctx, s.nimbus(), request))
}
