// SPDX-License-Identifier: Apache-2.0

// This file follows the mutable values that a bolt emits to the bolts that get them. The Java class Receivers does so in a worker.

package discovery

import (
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/thrift/storm"
)

// judgeEmittedValues makes a snapshot of each map whose values another bolt may change.
func judgeEmittedValues(components map[string]*Component, t *storm.StormTopology) {
	for id, c := range components {
		for i := range c.Fields {
			f := &c.Fields[i]
			if !f.Emitted {
				continue
			}
			if writer := firstWriter(components, t, id); writer != "" {
				f.How = "snapshot"
				f.Reason = "its values are emitted, and the bolt " + writer + " may change them"
			}
		}
	}
}

// firstWriter returns a bolt that may change what sender emits, or "".
func firstWriter(components map[string]*Component, t *storm.StormTopology, sender string) string {
	seen := map[string]bool{}
	for senders := []string{sender}; len(senders) > 0; senders = senders[1:] {
		for _, id := range slices.Sorted(maps.Keys(t.Bolts)) {
			bolt := t.Bolts[id]
			if seen[id] || strings.HasPrefix(id, "__") || bolt.BoltObject.IsSetShell() || !receives(bolt, senders[0]) {
				continue
			}
			seen[id] = true
			switch c := components[id]; {
			case c == nil:
				return id
			case c.Input == "forwards":
				senders = append(senders, id)
			case c.Input != "reads":
				return id
			}
		}
	}
	return ""
}

func receives(bolt *storm.Bolt, sender string) bool {
	for stream := range bolt.Common.Inputs {
		if stream.ComponentId == sender {
			return true
		}
	}
	return false
}
