// SPDX-License-Identifier: Apache-2.0

// The launch grace of workers whose supervisor is still installing their dependencies.

package failure

import (
	"maps"
	"time"

	"github.com/gust-stream/gust/nimbus/internal/model"
)

// renewEvery limits how often the launch grace of one slot is renewed.
const renewEvery = 5 * time.Second

// renewGrace starts the launch grace of a slot's executors again. Reassigning them would only start the installation over elsewhere. The
// supervisor limits how long it takes.
func (fd *Detector) renewGrace(t *model.Topology, slot model.Slot) {
	now, due := fd.Now(), false
	for id, info := range t.LocalSlots() {
		due = due || model.SlotOf(info) == slot && now.Sub(t.PlacedAt[id]) >= min(renewEvery, fd.cfg.LaunchTimeout/4)
	}
	if !due {
		return
	}
	fd.Model.Update(t.ID, func(t model.Topology) model.Topology {
		t.PlacedAt = maps.Clone(t.PlacedAt)
		for id, info := range t.LocalSlots() {
			if _, placed := t.PlacedAt[id]; placed && model.SlotOf(info) == slot {
				t.PlacedAt[id] = now
			}
		}
		return t
	})
}
