// SPDX-License-Identifier: Apache-2.0

// This file answers with where keyed states are and how large, never with what is in them.

package ui

import (
	"context"
	"net/http"
	"slices"

	"github.com/gust-stream/gust/cluster/stateview"
	"github.com/gust-stream/gust/federation/sitestore"
)

// states lists all of the site, those of topologies that have ended too.
func (s *Server) states(ctx context.Context, _ *http.Request) (any, error) {
	lines, err := stateview.Read(ctx, s.cluster)
	return object{"states": lines}, err
}

// topologyStates lists those that belong to a topology's name and owner.
func (s *Server) topologyStates(ctx context.Context, r *http.Request) (any, error) {
	id, base, err := s.topology(ctx, r)
	if err != nil {
		return nil, err
	}
	shared, err := sitestore.New(s.cluster).Topology(ctx, id)
	if err != nil {
		return nil, err
	}
	owner := base.GetOwner()
	if shared != nil {
		owner = shared.Owner
	}
	lines, err := stateview.Read(ctx, s.cluster)
	lines = slices.DeleteFunc(lines, func(l stateview.Line) bool { return l.Topology != base.Name || l.Owner != owner })
	return object{"id": id, "name": base.Name, "states": lines}, err
}
