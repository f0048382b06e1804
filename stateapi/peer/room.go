// SPDX-License-Identifier: Apache-2.0

// This file reports the recoveries that this machine has no room for.

package peer

import "github.com/gust-stream/gust/stateapi"

// StalledRecoveries returns the states whose last attempt at a recovery here has failed for lack of memory or disk space.
func (p *Peers) StalledRecoveries() []stateapi.Name {
	var names []stateapi.Name
	for _, t := range p.all() {
		t.mu.Lock()
		if t.config.Owner == p.Self && !t.config.Opened && noRoom(t.fault) {
			names = append(names, t.def.Name)
		}
		t.mu.Unlock()
	}
	return names
}
