// SPDX-License-Identifier: Apache-2.0

// This file keeps a pause of this process from counting as the silence of others.

package clock

import "time"

// ForgivePause is for a periodic loop that enforces timeouts on other processes. gap is the time since the loop's previous turn,
// and limit is the longest gap that scheduling delays can explain.
//
// A longer gap means that this process was paused, for example by SIGSTOP, a stalled disk or a suspended machine, and could not
// receive anything. The loop must then either restart its timeouts, or advance them only by counted, which is at most limit.
func ForgivePause(gap, limit time.Duration) (counted time.Duration, paused bool) {
	return min(gap, limit), gap > limit
}
