// SPDX-License-Identifier: Apache-2.0

// This file checks the time to live of a submitted topology's keyed states.

package replication

import (
	"maps"
	"slices"

	"github.com/gust-stream/gust/internal/format/statettl"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
)

// checkTTL refuses a time to live that is malformed, or that names a component which the topology does not have. tasks has the number of
// tasks of each component.
func checkTTL(conf map[string]any, tasks map[string]int32) error {
	each, _ := conf[statettl.TTLKey].(map[string]any)
	if _, _, err := statettl.Settings(conf, ""); err != nil {
		return apierr.Invalid("%v", err)
	}
	for _, component := range slices.Sorted(maps.Keys(each)) {
		if tasks[component] == 0 {
			return apierr.Invalid("%s names the component %q, which the topology does not have", statettl.TTLKey, component)
		}
		if _, _, err := statettl.Settings(conf, component); err != nil {
			return apierr.Invalid("Component %s: %v", component, err)
		}
	}
	return nil
}
