// SPDX-License-Identifier: Apache-2.0

// This file refuses a topology whose Java workers no supervisor can start.

package engines

import (
	"fmt"
	"maps"
	"slices"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// checkRunnable returns an error if the topology has Java workers in this site, and every supervisor has reported why it cannot start them.
func checkRunnable(t *model.Topology, supervisors map[string]*storm.SupervisorInfo) error {
	if len(supervisors) == 0 || !t.HasJavaWorkers() {
		return nil
	}
	ids := slices.Sorted(maps.Keys(supervisors))
	canRun := func(id string) bool { return model.Obstacle(supervisors[id], t.StormVersion()) == "" }
	if slices.ContainsFunc(ids, canRun) {
		return nil
	}
	first := supervisors[ids[0]]
	return fmt.Errorf("no supervisor can start the topology's Java workers. On %s, %s. Correct that, restart the supervisor, and submit again",
		first.Hostname, model.Obstacle(first, t.StormVersion()))
}
