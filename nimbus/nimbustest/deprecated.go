// SPDX-License-Identifier: Apache-2.0

// This file keeps the released names that the manual's words have replaced.

package nimbustest

import (
	"testing"

	"github.com/gust-stream/gust/nimbus"
)

// BlobFacts is a former name.
//
// Deprecated: Use [Site.BlobMetrics].
func (s *Site) BlobFacts() nimbus.BlobFacts {
	return s.BlobMetrics()
}

// Tell is a former name.
//
// Deprecated: Use [Site.ReportStats].
func (s *Site) Tell(tb testing.TB, id string, n int64) {
	tb.Helper()
	s.ReportStats(tb, id, n)
}
