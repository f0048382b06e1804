// SPDX-License-Identifier: Apache-2.0

// This file warns of a time to live that does not apply.

package replication

import (
	"fmt"
	"maps"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/format/statettl"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

// noteEndless adds a warning to the conf if a time to live is set for bolts that keep fields or Trident state, which never expire.
func noteEndless(c *model.Code) {
	fields, _ := fieldstate.Parse(c.Conf[config.GustStateFields]) // The choice of engines refuses a malformed value.
	bolts := slices.DeleteFunc(slices.Sorted(maps.Keys(c.User.Bolts)), func(id string) bool {
		ttl, _, _ := statettl.Settings(c.Conf, id) // checkTTL has accepted it.
		object := c.User.Bolts[id].BoltObject
		if ttl == 0 || object == nil || object.IsSetShell() {
			return true
		}
		trident := c.Conf.Bool(config.GustStateTrident, false) && fieldstate.HasTridentState(object.SerializedJava)
		return !trident && !fields.Covers(id)
	})
	if len(bolts) > 0 {
		warnings, _ := c.Conf[config.GustStateWarnings].([]any)
		c.Conf[config.GustStateWarnings] = append(warnings, fmt.Sprintf("%s does not apply to the kept fields or Trident state of %.200q, "+
			"which never expire. The topology's code must remove their old entries", statettl.TTLKey, bolts[:min(len(bolts), maxUnused)]))
	}
}
