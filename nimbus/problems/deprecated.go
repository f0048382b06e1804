// SPDX-License-Identifier: Apache-2.0

// This file keeps the released names that the manual's words have replaced.

package problems

import (
	"github.com/gust-stream/gust/thrift/monitor"
)

// Away is a former name.
//
// Deprecated: Use [UnreachableSite].
type Away = UnreachableSite

// Look is a former name.
//
// Deprecated: Use [Watch.Poll].
func (w *Watch) Look(site *Site) []monitor.Problem {
	return w.Poll(site)
}
