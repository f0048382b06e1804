// SPDX-License-Identifier: Apache-2.0

// This file answers for a topology that runs.

package ui

import (
	"context"
	"net/http"
	"slices"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/thrift/storm"
)

// topology finds the one whose id is in the path.
func (s *Server) topology(ctx context.Context, r *http.Request) (string, *storm.StormBase, error) {
	id := r.PathValue("id")
	ids, err := s.cluster.Storms(ctx)
	if err != nil {
		return "", nil, err
	}
	if slices.Contains(ids, id) { // so a caller's text never becomes the path of a znode
		if base, err := s.cluster.Storm(ctx, id); base != nil || err != nil {
			return id, base, err
		}
	}
	return "", nil, refuse(http.StatusNotFound, "no topology has the id %q", id)
}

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
	return map[string]any{"id": id, "name": base.Name, "stragglers": list}, nil
}
