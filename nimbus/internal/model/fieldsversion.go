// SPDX-License-Identifier: Apache-2.0

// This file keeps a topology's Java workers off the supervisors whose gust cannot read its field state.

package model

import (
	"maps"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/fieldstate"
)

// KeepsShapes reports whether a topology's workers may have stored fields in a way that needs fieldstate.ShapesVersion.
func (t *Topology) KeepsShapes() bool {
	return t.Readable() && t.Code.Conf[config.GustStateFields] != nil && t.Code.Conf.Int(config.GustStateFieldsVersion, 1) >= fieldstate.ShapesVersion
}

// WithOlderFieldState returns a set of supervisors, together with those that know an older version of field state than a topology uses.
// Such a supervisor was absent at the submit. The argument is not changed.
func (m *Model) WithOlderFieldState(t *Topology, lacking map[string]bool) map[string]bool {
	if !t.KeepsShapes() {
		return lacking
	}
	all := map[string]bool{}
	maps.Copy(all, lacking)
	for id, info := range m.Supervisors() {
		if !cluster.NoJava(info) && cluster.FieldStateVersion(info) < fieldstate.ShapesVersion {
			all[id] = true
		}
	}
	return all
}
