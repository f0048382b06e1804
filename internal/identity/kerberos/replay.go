// SPDX-License-Identifier: Apache-2.0

// This file remembers authenticators, so that each is accepted only once.

package kerberos

import (
	"crypto/sha256"
	"maps"
	"sync"
	"time"
)

// maxSightings limits the replay cache to about 5 MB.
const maxSightings = 1 << 15

type digest [12]byte

func digestOf(data []byte) digest {
	sum := sha256.Sum256(data)
	return digest(sum[:len(digest{})])
}

// sighting is an authenticator that has been accepted.
type sighting struct {
	id, ticket, client digest
	made               int64 // by the client's clock, in microseconds
}

func sightingOf(authenticator, sessionKey []byte, client string, made time.Time) sighting {
	return sighting{digestOf(authenticator), digestOf(sessionKey), digestOf([]byte(client)), made.UnixMicro()}
}

// replayCache accepts no authenticator twice, with bounded memory, and lets no client lock out another.
//
// An authenticator is remembered until the check of the clock would refuse it anyway. When the cache is full, the oldest one is dropped,
// and its time becomes the floor of its ticket: authenticators of that ticket are refused unless they are newer. A client's own clock
// moves forward, so this does not affect it. When there are too many floors as well, new ones apply to a whole principal.
type replayCache struct {
	mu     sync.Mutex
	seen   map[digest]struct{} // guarded by mu
	queue  []sighting          // the same, in the order of arrival; guarded by mu
	floors map[digest]int64    // by ticket or by client; guarded by mu
	swept  int64               // the horizon when floors were last removed; guarded by mu
}

// add reports whether an authenticator is new. The caller refuses those that were made before the horizon.
func (c *replayCache) add(s sighting, horizon time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if _, seen := c.seen[s.id]; seen || s.made <= max(c.floors[s.ticket], c.floors[s.client]) {
		return false
	}
	// The margin covers a caller that read the clock before this one, and arrives after it.
	expired := horizon.Add(-time.Minute).UnixMicro()
	if expired-c.swept > time.Minute.Microseconds() {
		maps.DeleteFunc(c.floors, func(_ digest, floor int64) bool { return floor < expired })
		c.swept = expired
	}
	for len(c.queue) > 0 && (c.queue[0].made < expired || len(c.queue) >= maxSightings) {
		oldest := c.queue[0]
		c.queue = c.queue[1:]
		delete(c.seen, oldest.id)
		if oldest.made >= expired {
			c.raiseFloor(oldest)
		}
	}
	if len(c.queue) == 0 { // releases the memory of a burst
		c.seen, c.queue = map[digest]struct{}{}, nil
	}
	c.seen[s.id], c.queue = struct{}{}, append(c.queue, s)
	return true
}

func (c *replayCache) raiseFloor(s sighting) {
	if c.floors == nil {
		c.floors = map[digest]int64{}
	}
	owner := s.ticket
	if _, has := c.floors[owner]; !has && len(c.floors) >= maxSightings {
		owner = s.client
	}
	c.floors[owner] = max(c.floors[owner], s.made)
}
