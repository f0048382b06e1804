// SPDX-License-Identifier: Apache-2.0

// This file has what is special about the plan of a dataflow: its tasks never change sites, and gateways carry only its declared edges.

package multisite

import (
	"errors"
	"fmt"
)

// errFixedSites refuses a slide or a failover of a dataflow. A state that arrives in another site has lost its prepared changes, so a
// checkpoint that was half committed would halt the job.
var errFixedSites = errors.New("it is a dataflow, whose program names the site of each operator")

// Outbox returns the id and the site of one task of a dataflow's outbox. It fails unless the outbox's inbox runs in the site reader.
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
