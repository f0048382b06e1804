// SPDX-License-Identifier: Apache-2.0

// The rack mapping (storm.network.topography.plugin), which feeds gust's own resource-aware scheduler.

package plugins

import (
	"context"
	"slices"
	"sync"
	"time"
)

const (
	// racksAge is how old the racks may be before a scheduling pass causes them to be resolved again.
	racksAge = 10 * time.Second
	// racksPatience is how long scheduling waits for the rack of a new host.
	racksPatience = 10 * time.Second
)

type rackCache struct {
	// wanted holds the hosts that should be resolved next.
	wanted chan []string

	// mu guards the remaining fields.
	mu sync.Mutex
	// byHost has an entry for each host that the mapping was asked about, which is "" if it gave no rack. The map is replaced, not modified.
	byHost map[string]string
	// asked is when the current or last resolution was requested, and busy is true until it has ended.
	asked time.Time
	busy  bool
}

// MapsRacks reports whether a rack mapping is configured.
func (r *Runner) MapsRacks() bool { return r.has(rackService) }

// Racks returns the known racks by host, and never blocks. ready is false for a short time while the rack of one of the hosts is
// being resolved for the first time; a scheduling pass is requested when that ends. The map must not be modified.
func (r *Runner) Racks(hosts []string) (racks map[string]string, ready bool) {
	c, now := &r.racks, r.Now()
	if c.wanted == nil {
		return nil, true
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	unknown := slices.ContainsFunc(hosts, func(host string) bool {
		_, known := c.byHost[host]
		return !known
	})
	if !c.busy && len(hosts) > 0 && (unknown || now.Sub(c.asked) >= racksAge) {
		c.asked, c.busy = now, true
		c.wanted <- hosts // It is empty unless busy is true.
	}
	return c.byHost, !unknown || now.Sub(c.asked) >= racksPatience
}

// resolveRacks asks the mapping whenever Racks wants that, until ctx ends. If the mapping fails, the hosts keep their last racks.
func (r *Runner) resolveRacks(ctx context.Context) error {
	c := &r.racks
	for {
		var hosts []string
		select {
		case <-ctx.Done():
			return ctx.Err()
		case hosts = <-c.wanted:
		}
		var resolved map[string]string
		err := r.call(ctx, rackService, "resolve", map[string]any{"hosts": hosts}, &resolved)
		c.mu.Lock()
		if err != nil {
			resolved = c.byHost
		}
		next := make(map[string]string, len(hosts))
		for _, host := range hosts {
			next[host] = resolved[host]
		}
		c.byHost, c.busy = next, false
		c.asked = r.Now() // Otherwise the pass that follows a slow resolution would start the next one.
		c.mu.Unlock()
		r.Scheduling.Schedule() // A pass may have waited for a host that is not among these.
	}
}
