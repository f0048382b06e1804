// SPDX-License-Identifier: Apache-2.0

// This file lets a handler wait without occupying one of the server's Workers.

package rpc

import "context"

type serverKey struct{}

// Aside runs wait while the call that ctx belongs to does not count against Config.Workers, so that calls which wait for something slow
// cannot hold up all others. The caller must limit how many calls wait in this way. Aside must be called from the handler's own
// goroutine, with no lock held. Outside of a call, it only runs wait.
func Aside(ctx context.Context, wait func()) {
	if s, ok := ctx.Value(serverKey{}).(*Server); ok {
		s.leavePlace()
		defer func() { s.places <- struct{}{} }()
	}
	wait()
}
