// SPDX-License-Identifier: Apache-2.0

// This file has what is special about the plan of a dataflow: its tasks never change sites, and gateways carry only the edges that its
// program declares between sites.

package multisite

import (
	"errors"
	"fmt"
)

// errFixedSites refuses a slide or a failover of a dataflow. A state that arrives in another site lacks the changes that were prepared for
// a checkpoint but not committed, so a half-committed checkpoint would halt the job.
var errFixedSites = errors.New("it is a dataflow, whose program names the site of each operator")

// Outbox returns the task id and the site of one task of an outbox, the sink that keeps a dataflow's records for another site. It fails
// unless the inbox, the source that reads these records, runs in the site reader.
func (p Plan) Outbox(id string, index int, reader string) (task int32, site string, _ error) {
	outbox, err := p.Component(id)
	if err != nil || outbox.Inbox == "" || index < 0 || index >= outbox.Tasks() {
		return 0, "", fmt.Errorf("the topology has no task %d of an outbox %.200q", index, id)
	}
	if sites := p.Placement.Sites[outbox.Inbox]; len(sites) != 1 || sites[0] != reader {
		return 0, "", fmt.Errorf("%s does not lead to site %s", id, reader)
	}
	task = outbox.First + int32(index)
	return task, p.Placement.SiteOf(outbox, task), nil
}
