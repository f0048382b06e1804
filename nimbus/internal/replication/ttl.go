// SPDX-License-Identifier: Apache-2.0

// This file checks the time to live of a submitted topology's keyed states.

package replication

import (
	"github.com/gust-stream/gust/internal/format/statettl"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
)

// checkTTL refuses a time to live that is malformed, or that names a component which the topology does not have. tasks has the number of
// tasks of each component.
func checkTTL(conf map[string]any, tasks map[string]int32) error {
	if err := statettl.Check(conf, func(component string) bool { return tasks[component] > 0 }); err != nil {
		return apierr.Invalid("%v", err)
	}
	return nil
}
