// SPDX-License-Identifier: Apache-2.0

// This file declares the kinds of events that Nimbus records for the gateways of its site.

package cluster

// The kinds of events that concern a site's gateways. Their Host is that of the active gateway.
const (
	// GatewayFailover reports that a standby gateway has become the active one, and what it lacks.
	GatewayFailover EventKind = "gateway failover"
	// GatewayHandover reports that the data of another gateway has been handed over to the active one, or has been given up.
	GatewayHandover EventKind = "gateway handover"
)
