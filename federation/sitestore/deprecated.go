// SPDX-License-Identifier: Apache-2.0

// This file keeps the released names that the manual's words have replaced.

package sitestore

import (
	"context"

	"github.com/gust-stream/gust/federation/span"
	"github.com/gust-stream/gust/internal/znode"
)

// RemoveSpan is a former name.
//
// Deprecated: Use [RemoveTopology].
func RemoveSpan(batch znode.Batch, topologyID string) {
	RemoveTopology(batch, topologyID)
}

// SetSpan is a former name.
//
// Deprecated: Use [SetTopology].
func SetSpan(batch znode.Batch, s *span.Span) {
	SetTopology(batch, s)
}

// Span is a former name.
//
// Deprecated: Use [Store.Topology].
func (s *Store) Span(ctx context.Context, topologyID string) (*span.Span, error) {
	return s.Topology(ctx, topologyID)
}

// Spans is a former name.
//
// Deprecated: Use [Store.Topologies].
func (s *Store) Spans(ctx context.Context) ([]span.Span, error) {
	return s.Topologies(ctx)
}

// WatchSpans is a former name.
//
// Deprecated: Use [Store.WatchTopologies].
func (s *Store) WatchSpans(ctx context.Context, changed func()) error {
	return s.WatchTopologies(ctx, changed)
}
