// SPDX-License-Identifier: Apache-2.0

//go:build live

package peer

import "golang.org/x/time/rate"

// LiftLimit ends the bandwidth limit of Peers that were created with one.
func (p *Peers) LiftLimit() { p.limit.SetLimit(rate.Inf) }
