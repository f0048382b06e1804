// SPDX-License-Identifier: Apache-2.0

// This file keeps the released names of the package.

package copies

import (
	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/worker/internal/helpers"
)

// Router has moved.
//
// Deprecated: Use [helpers.Router].
type Router = helpers.Router

// Totals has moved.
//
// Deprecated: Use [helpers.Totals].
type Totals = helpers.Totals

// Mark has moved.
//
// Deprecated: Use [helpers.Mark].
type Mark = helpers.Mark

// NewTotals has moved.
//
// Deprecated: Use [helpers.NewTotals].
func NewTotals(c topology.Helpers, fields []string) *Totals {
	return helpers.NewTotals(c, fields)
}

// Watch has moved.
//
// Deprecated: Use [helpers.Watch].
type Watch = helpers.Watch
