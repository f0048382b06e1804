// SPDX-License-Identifier: Apache-2.0

// This file keeps the released names that the manual's words have replaced.

package rates

import (
	"time"

	"github.com/gust-stream/gust/nimbus/stats"
)

// Facts is a former name.
//
// Deprecated: Use [Inputs].
type Facts = Inputs

// MostComponents is a former name.
//
// Deprecated: Use [MaxComponents].
const MostComponents = MaxComponents

// Told is a former name.
//
// Deprecated: Use [Meter.LastReport].
func (m *Meter) Told(w *stats.Worker, now time.Time) (seen time.Time, current bool) {
	return m.LastReport(w, now)
}
