// SPDX-License-Identifier: Apache-2.0

// This file recognizes repeated crashes, in which early failure would otherwise use up a spout's retries within seconds.

package inquiry

import "time"

const (
	// repeatWithin is how soon after an early failure a crash counts as a repeat. Failures count as those of a crash for as long after it.
	repeatWithin = 30 * time.Second
	// freeRepeats have no delay. The next one has firstDelay, which doubles with each further one.
	freeRepeats = 1
	firstDelay  = 4 * time.Second
)

type backoff struct {
	longest time.Duration
	// hasFailed says that a tree has failed early because of the last crash, most recently at failedAt.
	hasFailed bool
	failedAt  time.Duration
	repeats   int
	// No tree may fail before notBefore. The failures until until are those of the last crash.
	notBefore, until time.Duration
}

func (b *backoff) noteFailure(now time.Duration) {
	if now < b.until {
		b.hasFailed = true
		b.failedAt = now
	}
}

// noteReplacement records that a worker has been replaced.
func (b *backoff) noteReplacement(now time.Duration, planned bool) {
	isRepeat := !planned && b.hasFailed && now-b.failedAt <= repeatWithin
	if isRepeat {
		b.repeats++
	} else if planned || b.hasFailed || now >= b.until {
		b.repeats = 0
	}
	if isRepeat && b.repeats > freeRepeats {
		b.notBefore = now + min(firstDelay<<min(b.repeats-freeRepeats-1, 20), b.longest)
	}
	b.hasFailed = false
	b.until = max(now, b.notBefore) + repeatWithin
	if planned {
		b.until = now
	}
}

func (b *backoff) followsRepeat(now time.Duration) bool {
	return b.longest > 0 && b.repeats > 0 && now < b.until
}
