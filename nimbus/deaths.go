// SPDX-License-Identifier: Apache-2.0

// What supervisors tell of workers that they had to replace.

package nimbus

import (
	"fmt"
	"slices"
	"time"

	"github.com/gust-stream/gust/thrift/monitor"
)

// deathsBelieved is how long a report counts. A supervisor repeats it each second for as long as it holds.
const deathsBelieved = 10 * time.Second

// deaths is the last report on a slot, by our clock. It is never changed.
type deaths struct {
	heard time.Time
	times []time.Time // ascending
	why   string
}

// deathsTold takes a report in, unless it is of a slot that the topology does not have: nobody fills our memory with inventions.
func (n *Nimbus) deathsTold(told monitor.Deaths) {
	t, slot := n.model.byID(told.Topology), slotKey{node: told.Supervisor, port: told.Port}
	if !n.Ready() || t == nil || !t.hasSlot(slot) {
		return
	}
	d := deaths{heard: n.now(), why: fmt.Sprintf("%.*s", monitor.LongestWhy, told.Why)}
	for _, ago := range told.Ago {
		if ago >= 0 && ago < monitor.DeathsKept {
			d.times = append(d.times, d.heard.Add(-ago))
		}
	}
	slices.SortFunc(d.times, time.Time.Compare)
	n.live.setDeaths(t.id, slot, d)
}

func (t *topologyState) hasSlot(slot slotKey) bool {
	for _, info := range t.places() {
		if keyOf(info) == slot {
			return true
		}
	}
	return false
}

func (l *liveness) setDeaths(topology string, slot slotKey, d deaths) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.deaths[topology] == nil {
		l.deaths[topology] = map[slotKey]deaths{}
	}
	l.deaths[topology][slot] = d
}

// deathsOf is empty for a slot of which nothing is told any more.
func (l *liveness) deathsOf(topology string, slot slotKey, now time.Time) deaths {
	l.mu.Lock()
	defer l.mu.Unlock()
	if d := l.deaths[topology][slot]; now.Sub(d.heard) < deathsBelieved {
		return d
	}
	return deaths{}
}
