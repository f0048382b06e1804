// SPDX-License-Identifier: Apache-2.0

// This file checks the confs of a topology's components before it is sent.

package submit

import (
	"fmt"
	"maps"
	"slices"

	"github.com/gust-stream/gust/cmd/gust/internal/stormcli"
	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/topology/engine"
)

// checkComponents refuses invalid values, and adds warnings of keys that will have no effect.
func (d *Topology) checkComponents() error {
	if err := topology.CheckComponentConfs(d.Storm, true); err != nil {
		return stormcli.Explain(err)
	}
	d.Warnings = append(d.Warnings, topology.ComponentWarnings(d.Storm)...)
	ids := slices.AppendSeq(slices.Collect(maps.Keys(d.Storm.Spouts)), maps.Keys(d.Storm.Bolts))
	slices.Sort(ids)
	for _, id := range ids {
		_, ignored := engine.Child{}.Conf(d.Conf, topology.ComponentConf(d.Storm, id))
		for _, key := range ignored {
			d.Warnings = append(d.Warnings, fmt.Sprintf("component %s: %s has no effect there; set it for the whole topology", id, key))
		}
	}
	return nil
}
