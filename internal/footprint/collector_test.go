// SPDX-License-Identifier: Apache-2.0

package footprint

import (
	"runtime"
	"runtime/debug"
	"testing"
)

func TestPacerFollowsTheHeap(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(defaultPercent))
	var p Pacer
	for _, step := range []struct {
		gogc       string
		held, want int
	}{{"100", largeHeap, defaultPercent}, {"", largeHeap, tightPercent}, {"", 0, defaultPercent}} {
		t.Setenv("GOGC", step.gogc)
		held := make([]byte, step.held)
		runtime.GC()
		p.Adjust()
		runtime.KeepAlive(held)
		if got := debug.SetGCPercent(step.want); got != step.want {
			t.Errorf("with %d bytes held and GOGC=%q, the target is %d, want %d", step.held, step.gogc, got, step.want)
		}
	}
}
