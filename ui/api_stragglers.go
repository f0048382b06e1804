// SPDX-License-Identifier: Apache-2.0

// This file answers with the executors that hold a topology up.

package ui

import (
	"context"
	"net/http"

	"github.com/gust-stream/gust/cluster"
)

// straggler is an executor that holds its component up.
type straggler struct {
	cluster.Straggler
	Supervisor string `json:"supervisor"`
	Host       string `json:"host"`
	Since      int64  `json:"since"` // milliseconds since 1970
	Why        string `json:"why"`
}

func (s *Server) stragglers(ctx context.Context, r *http.Request) (any, error) {
	id, base, err := s.topology(ctx, r)
	if err != nil {
		return nil, err
	}
	all, err := s.cluster.Stragglers(ctx)
	if err != nil {
		return nil, err
	}
	list := []straggler{}
	for i := range all {
		if e := &all[i]; e.Topology == id && e.Straggler != nil {
			list = append(list, straggler{Straggler: *e.Straggler, Supervisor: e.Supervisor, Host: e.Host, Since: e.Time, Why: e.Why})
		}
	}
	return object{"id": id, "name": base.Name, "stragglers": list}, nil
}
