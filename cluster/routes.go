// SPDX-License-Identifier: Apache-2.0

// This file holds the znodes through which Nimbus and Go workers coordinate the scale-out of bolts. Storm has no counterpart.

package cluster

import (
	"context"
	"errors"
	"fmt"

	"github.com/go-zookeeper/zk"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/topology/scaleout"
)

// routesDir has a child for each topology with helper instances. Below it are the routes, which Nimbus writes, and the measures of each
// slot's worker.
const (
	routesDir   = "/gust-routes"
	routesName  = "/routes"
	measuresDir = "/measures"
)

// SetRoutes replaces the routes of a topology.
func (s *State) SetRoutes(ctx context.Context, topologyID string, routes scaleout.Routes) error {
	dir, err := znode.Child(routesDir, topologyID)
	if err != nil {
		return err
	}
	return znode.SetJSON(ctx, s.Nodes(), dir+routesName, routes)
}

// Routes returns the routes of a topology. Routes that cannot be decoded are logged and count as none, which is safe because routes do not
// affect results.
func (s *State) Routes(ctx context.Context, topologyID string) (scaleout.Routes, error) {
	dir, err := znode.Child(routesDir, topologyID)
	if err != nil {
		return nil, err
	}
	data, err := s.get(ctx, dir+routesName)
	return s.decodeRoutes(data), err
}

// WatchRoutes calls changed at once and after each change, until ctx ends.
func (s *State) WatchRoutes(ctx context.Context, topologyID string, changed func(scaleout.Routes)) error {
	dir, err := znode.Child(routesDir, topologyID)
	if err != nil {
		return err
	}
	return s.watchData(ctx, dir+routesName, func(data []byte) { changed(s.decodeRoutes(data)) })
}

func (s *State) decodeRoutes(data []byte) scaleout.Routes {
	routes, err := znode.UnpackJSON[scaleout.Routes](data)
	if err != nil && data != nil {
		s.log.Warn("scale-out routes cannot be decoded; no helper instances are used", zap.Error(err))
	}
	if routes == nil {
		return scaleout.Routes{}
	}
	return routes
}

// SetMeasures replaces the measures of the worker on a slot.
func (s *State) SetMeasures(ctx context.Context, topologyID, node string, port int, measures []scaleout.Measure) error {
	dir, err := znode.Child(routesDir, topologyID)
	if err != nil {
		return err
	}
	own, err := znode.Child(dir+measuresDir, fmt.Sprintf("%s-%d", node, port))
	if err != nil {
		return err
	}
	err = znode.SetJSON(ctx, s.Nodes(), own, measures)
	if s.cfg.Guest && errors.Is(err, zk.ErrNoAuth) {
		if data, readErr := s.get(ctx, dir+measuresDir); data == nil && readErr == nil {
			return nil // Nimbus has not called MakeRoutes yet, and the next measures follow within seconds
		}
	}
	return err
}

// MakeRoutes creates the znode below which a topology's workers write their measures, if ACLs keep them from creating it.
func (s *State) MakeRoutes(ctx context.Context, topologyID string) error {
	dir, err := znode.Child(routesDir, topologyID)
	if err != nil || !s.Authenticated() {
		return err
	}
	return s.mkdir(ctx, dir+measuresDir)
}

// Measures returns the latest measure of each task that has reported one.
func (s *State) Measures(ctx context.Context, topologyID string) (map[int32]scaleout.Measure, error) {
	dir, err := znode.Child(routesDir, topologyID)
	if err != nil {
		return nil, err
	}
	latest := map[int32]scaleout.Measure{}
	err = znode.EachJSON(ctx, s.Nodes(), dir+measuresDir, func(_ string, measures []scaleout.Measure, _ int32) {
		for _, m := range measures {
			if m.Time > latest[m.Task].Time {
				latest[m.Task] = m
			}
		}
	})
	return latest, err
}

// Routed returns the ids of the topologies that have routes or measures.
func (s *State) Routed(ctx context.Context) ([]string, error) { return s.sorted(ctx, routesDir) }

// RemoveRoutes removes the routes and the measures of a topology.
func (s *State) RemoveRoutes(ctx context.Context, topologyID string) error {
	return s.drop(ctx, routesDir, topologyID)
}
