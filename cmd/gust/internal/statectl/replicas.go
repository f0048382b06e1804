// SPDX-License-Identifier: Apache-2.0

// This file describes the replicas of a state in words.

package statectl

import (
	"fmt"
	"strings"

	"github.com/gust-stream/gust/cluster/stateview"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/stateapi/replica"
)

// describeReplicas says which replicas exist and on how many supervisors, and what is missing if there are fewer than configured.
func describeReplicas(c *stateview.Replicas) string {
	switch {
	case c == nil:
		return "-"
	case len(c.Missing) > 0:
		names := make([]string, len(c.Missing))
		for i, node := range c.Missing {
			names[i] = string(node)
		}
		return "unavailable: lost with " + strings.Join(names, ", ")
	case c.Wanted == 0:
		return "none (replication is off)"
	}
	wanted := replica.Redundancy{Copies: c.Wanted, Data: c.Data}
	text := describeRedundancy(wanted.On(c.Wanted - c.Lacking))
	if c.Making {
		text = "being built"
	} else if len(c.Nodes) > 0 {
		text += " on " + termtext.Plural(len(c.Nodes), "supervisor")
	}
	if c.Lacking > 0 {
		text += fmt.Sprintf("; add %s for %s", termtext.Plural(c.Lacking, "supervisor"), describeRedundancy(wanted))
	}
	return text
}

func describeRedundancy(r replica.Redundancy) string {
	switch {
	case r.Data > 0:
		return fmt.Sprintf("%d-of-%d", r.Data, r.Copies)
	case r.Copies == 0:
		return "none"
	}
	return termtext.Plural(r.Copies, "replica")
}
