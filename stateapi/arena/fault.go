// SPDX-License-Identifier: Apache-2.0

// This file turns faults in mapped memory into errors.

package arena

import (
	"fmt"
	"runtime"
	"runtime/debug"

	"github.com/gust-stream/gust/stateapi"
)

// Catch protects a function that accesses an arena: `defer arena.Catch(debug.SetPanicOnFault(true), &err)`. It
// turns two kinds of panic into ErrCorrupt: a page fault, which occurs if the file was truncated or memory is
// full, and an index out of range, which damaged data can cause.
func Catch(before bool, err *error) {
	debug.SetPanicOnFault(before)
	caught := recover()
	if caught == nil {
		return
	}
	fault, ok := caught.(runtime.Error)
	if !ok {
		panic(caught)
	}
	*err = fmt.Errorf("touch arena: %w: %w", fault, stateapi.ErrCorrupt)
}
