// SPDX-License-Identifier: Apache-2.0

package ads

// This file generates the events.

import (
	"fmt"
	"math/bits"
	"strings"
)

const (
	// MaxCampaigns is the highest number of keys that stands for campaigns rather than users.
	MaxCampaigns = 100
	// PoolSize is the number of events after which a source repeats their types and ads.
	PoolSize = 1 << 16

	adCount = 1000
)

// Type is what a user has done with an ad.
type Type uint8

// A third of the events have each type, in random order.
const (
	View Type = iota
	Click
	Purchase
)

// Event is a user's contact with an ad.
type Event struct {
	// Time is in milliseconds since the Unix epoch.
	Time, User int64
	Type       Type
	// Ad is an ID of 36 bytes. Rest has 82 more bytes, with the page, the session and the user's address.
	Ad, Rest string
}

// Workload generates events.
type Workload struct {
	// Sources is the number of splits, 2 by default.
	Sources int
	// PerMilli is the number of events of one source in each millisecond. By default, all sources together have 10 million a second.
	PerMilli int64
	// Campaigns has the campaign of each ad.
	Campaigns map[string]int64

	keys int64
	pool []Event
}

// New returns a workload with a positive number of keys. Up to [MaxCampaigns] they are campaigns, and beyond that they are users.
func New(keys int64) *Workload {
	w := &Workload{Sources: 2, PerMilli: 5000, Campaigns: map[string]int64{}, keys: keys, pool: make([]Event, PoolSize)}
	ids, rests := make([]string, adCount), make([]string, adCount)
	var idText strings.Builder
	idText.Grow(adCount * len(uuid(0)))
	for ad := range uint64(adCount) {
		ids[ad], rests[ad] = extend(&idText, uuid(ad)), uuid(adCount+ad)+uuid(2*adCount+ad)+"192.0.2.10"
		w.Campaigns[ids[ad]] = int64(ad) % keys
	}
	// Each event has its own copy of the text, as it would after decoding.
	var adText, restText strings.Builder
	adText.Grow(PoolSize * len(ids[0]))
	restText.Grow(PoolSize * len(rests[0]))
	for i := range w.pool {
		ad := mix(PoolSize+uint64(i)) >> 1 % adCount
		w.pool[i] = Event{Type: Type(i % 3), Ad: extend(&adText, ids[ad]), Rest: extend(&restText, rests[i%adCount])}
	}
	for i := uint64(PoolSize - 1); i > 0; i-- {
		a, b := &w.pool[i], &w.pool[mix(i)>>1%(i+1)]
		a.Type, b.Type = b.Type, a.Type
	}
	return w
}

// ByUser reports whether the keys are users.
func (w *Workload) ByUser() bool { return w.keys > MaxCampaigns }

// Fill writes the events of a source from the index first on, and their times. It is a function for dataflow.Generate.
func (w *Workload) Fill(source int, first int64, events []Event, times []int64) {
	sources, keys := uint64(w.Sources), uint64(w.keys)
	for len(events) > 0 {
		// Each round ends with the millisecond or with the pool.
		time, at := first/w.PerMilli, (first+int64(source*PoolSize/w.Sources))%PoolSize
		count := copy(events, w.pool[at:min(at+(time+1)*w.PerMilli-first, PoolSize)])
		number := uint64(first)*sources + uint64(source)
		for i := range count {
			user, _ := bits.Mul64(mix(number), keys)
			events[i].Time, events[i].User, times[i] = time, int64(user), time
			number += sources
		}
		events, times, first = events[count:], times[count:], first+int64(count)
	}
}

// extend appends s to text, and returns that copy.
func extend(text *strings.Builder, s string) string {
	text.WriteString(s)
	return text.String()[text.Len()-len(s):]
}

func uuid(seed uint64) string {
	hex := fmt.Sprintf("%016x%016x", mix(2*seed), mix(2*seed+1))
	return hex[:8] + "-" + hex[8:12] + "-" + hex[12:16] + "-" + hex[16:20] + "-" + hex[20:]
}

// mix returns the pseudo-random number with the index n of the SplitMix64 generator.
func mix(n uint64) uint64 {
	x := (n + 1) * 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
