// SPDX-License-Identifier: Apache-2.0

// This file computes a delay.

package backoff

import "time"

// Delay returns first, doubled n times, but at most limit. It does not overflow for any n; a negative n counts as 0.
func Delay(first, limit time.Duration, n int) time.Duration {
	n = max(n, 0)
	if first > limit>>n {
		return limit
	}
	return first << n
}
