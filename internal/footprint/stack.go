// SPDX-License-Identifier: Apache-2.0

// This file keeps periodic work from paging in the runtime's tables.

package footprint

import "context"

// reserved is more than a quarter of a 16 KiB stack. The garbage collector shrinks only stacks of which less than a quarter is in use.
const reserved = 4<<10 + 512

// Steady returns a function for a new goroutine that runs a periodic loop on a stack of at least 16 KiB.
//
// The garbage collector shrinks the stack of a waiting goroutine, so a loop has to grow it again in its next round. To do that, the runtime
// looks up every frame in tables that are spread over the program file, and the kernel maps 64 KiB for each lookup. In an idle daemon,
// those pages would take over 2 MB, far more than the stacks.
func Steady(ctx context.Context, loop func(context.Context) error) func() error {
	return func() error {
		var frame [reserved]byte
		keep(frame[:0])
		grow()
		return loop(ctx)
	}
}

// Wait calls wait, which blocks, with enough of the stack in use that the garbage collector leaves it at 8 KiB. Otherwise each of
// thousands of connections would have its stack shrunk in every collection, and grow it again for its next call.
//
//go:noinline
func Wait(wait func() error) error {
	var frame [1 << 10]byte
	keep(frame[:0])
	return wait()
}

// grow makes the stack too large for 8 KiB.
//
//go:noinline
func grow() {
	var frame [reserved]byte
	keep(frame[:0])
}

// keep stops the compiler from removing an unused array.
//
//go:noinline
func keep([]byte) {}
