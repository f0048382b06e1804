// SPDX-License-Identifier: Apache-2.0

package component

// This file lets a topology consist of something other than spouts and bolts.

import (
	"fmt"

	"github.com/gust-stream/gust/thrift/storm"
)

// Runtime declares and runs all components of a topology in its own way. Package dataflow implements it, and package program asks it
// for the methods that it needs to run the topology. Other code has no use for it.
type Runtime interface {
	// Storm returns the topology as it is submitted with the given configuration, or says why it cannot run.
	Storm(conf map[string]any) (*storm.StormTopology, error)
}

// NewRuntimeTopology returns a topology whose components belong to a runtime. It cannot have spouts or bolts.
func NewRuntimeTopology(name string, r Runtime) *Topology {
	t := NewTopology(name)
	t.runtime = r
	return t
}

// Runtime returns the runtime that was given to NewRuntimeTopology, or nil.
func (t *Topology) Runtime() Runtime { return t.runtime }

func (t *Topology) stormOfRuntime() (*storm.StormTopology, error) {
	if len(t.components) > 0 {
		return nil, fmt.Errorf("topology %q: component %q cannot be added to a dataflow's topology; make it a source or a sink of the dataflow",
			t.name, t.components[0].id)
	}
	return t.runtime.Storm(t.Conf())
}
