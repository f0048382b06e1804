// SPDX-License-Identifier: Apache-2.0

// This file answers with this site's named streams: their terms and counts, never their rows.

package ui

import (
	"context"
	"net/http"

	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/federation/stream/query"
)

// lastStreams is what the gateway wrote last, and whether it is silent.
func (s *Server) lastStreams(ctx context.Context) (streams []query.Status, stale bool, err error) {
	report, err := sitestore.New(s.cluster).Report(ctx)
	if err == nil {
		streams, err = sitestore.New(s.cluster).Streams(ctx)
	}
	return streams, report.Stale, err
}

func (s *Server) streams(ctx context.Context, _ *http.Request) (any, error) {
	streams, stale, err := s.lastStreams(ctx)
	return object{"stale": stale, "streams": streams}, err
}

func (s *Server) stream(ctx context.Context, r *http.Request) (any, error) {
	streams, stale, err := s.lastStreams(ctx)
	if err != nil {
		return nil, err
	}
	for _, one := range streams {
		if one.Name == r.PathValue("site")+"/"+r.PathValue("name") {
			return object{"stale": stale, "stream": one}, nil
		}
	}
	return nil, refuse(http.StatusNotFound, "this site has no such stream")
}
