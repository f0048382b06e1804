// SPDX-License-Identifier: Apache-2.0

// This file finds the topology of a path in the cluster state, for the routes that need no Nimbus.

package ui

import (
	"context"
	"net/http"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/thrift/storm"
)

// topology finds the one whose id is in the path, or its home site, a slash and its name.
func (s *Server) topology(ctx context.Context, r *http.Request) (string, *storm.StormBase, error) {
	id := r.PathValue("id")
	ids, err := s.cluster.Storms(ctx)
	if err != nil {
		return "", nil, err
	}
	if site, name, ok := strings.Cut(id, "/"); ok {
		if found, err := s.bySiteName(ctx, ids, site, name); err != nil {
			return "", nil, err
		} else if found != "" {
			id = found
		}
	}
	if slices.Contains(ids, id) { // so a caller's text never becomes the path of a znode
		if base, err := s.cluster.Storm(ctx, id); base != nil || err != nil {
			return id, base, err
		}
	}
	return "", nil, refuse(http.StatusNotFound, "no topology has the id %q", id)
}

// bySiteName is one of ids, or "".
func (s *Server) bySiteName(ctx context.Context, ids []string, site, name string) (string, error) {
	for _, id := range ids {
		if !strings.HasPrefix(id, name+"-") {
			continue
		}
		base, err := s.cluster.Storm(ctx, id)
		if err != nil {
			return "", err
		}
		if base == nil || base.Name != name {
			continue
		}
		record, err := sitestore.New(s.cluster).Topology(ctx, id)
		if err != nil || record != nil && record.Home == site || record == nil && site != "" && site == s.cfg.conf.String(config.GustSiteName, "") {
			return id, err
		}
	}
	return "", nil
}
