// SPDX-License-Identifier: Apache-2.0

// Keyed state that has outlived the cluster state, and whose topology has not been submitted again.

package replication

import (
	"maps"
	"slices"
	"sync"
)

// vanished holds the names of the topologies whose records were rebuilt while they did not run. A kill leaves the records in place, so
// it never adds one.
type vanished struct {
	mu    sync.Mutex
	names map[string]bool // guarded by mu
}

func (v *vanished) add(name string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if v.names == nil {
		v.names = map[string]bool{}
	}
	v.names[name] = true
}

// Vanished returns the topologies that were lost with the cluster state, until they run again or their keyed state is removed.
func (rc *Controller) Vanished() []string {
	v := &rc.vanished
	v.mu.Lock()
	defer v.mu.Unlock()
	withState := rc.currentSnapshot().topologies
	maps.DeleteFunc(v.names, func(name string, _ bool) bool { return rc.Model.ByName(name) != nil })
	return slices.DeleteFunc(slices.Sorted(maps.Keys(v.names)), func(name string) bool { return !withState[name] })
}
