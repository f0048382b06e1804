// SPDX-License-Identifier: Apache-2.0

// This file keeps the released names that the manual's words have replaced.

package gateway

// Facts is a former name.
//
// Deprecated: Use [Gateway.MetricsSnapshot].
func (g *Gateway) Facts() Facts {
	return g.MetricsSnapshot()
}

// Facts is a former name.
//
// Deprecated: Use [MetricsSnapshot].
type Facts = MetricsSnapshot
