// SPDX-License-Identifier: Apache-2.0

package footprint

import (
	"context"
	"runtime"
	"testing"
	"unsafe"
)

// stackMoves reports whether the calling goroutine's stack is copied by garbage collections, or by a call that needs 8 KiB.
func stackMoves() bool {
	var local byte
	before := uintptr(unsafe.Pointer(&local))
	for range 3 {
		runtime.GC()
	}
	if uintptr(unsafe.Pointer(&local)) != before {
		return true
	}
	func() {
		var frame [4 << 10]byte
		keep(frame[:0])
		grow()
	}()
	return uintptr(unsafe.Pointer(&local)) != before
}

func TestASteadyLoopKeepsItsStack(t *testing.T) {
	moved := make(chan bool)
	loop := func(context.Context) error {
		moved <- stackMoves()
		return nil
	}
	go loop(t.Context()) //nolint:errcheck // it has no error
	if !<-moved {
		t.Error("the stack of an ordinary goroutine stays, so Steady is not needed")
	}
	go Steady(t.Context(), loop)() //nolint:errcheck // it has no error
	if <-moved {
		t.Error("the stack was copied")
	}
}
