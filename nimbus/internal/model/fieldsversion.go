// SPDX-License-Identifier: Apache-2.0

// This file keeps a topology's Java workers off the supervisors whose gust cannot read its field state.

package model

import (
	"maps"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/fieldstate"
)

// NeededFieldState returns the version of field state that a worker needs to read what a topology's workers may have stored.
// It is 0 for the versions before fieldstate.ShapesVersion, which do not restrict the supervisors.
func (t *Topology) NeededFieldState() int {
	if !t.Readable() || t.Code.Conf[config.GustStateFields] == nil {
		return 0
	}
	if version := t.Code.Conf.Int(config.GustStateFieldsVersion, 1); version >= fieldstate.ShapesVersion {
		return int(version)
	}
	return 0
}

// WithOlderFieldState returns a set of supervisors, together with those that know an older version of field state than a topology uses.
// Such a supervisor was absent at the submit. The argument is not changed.
func (m *Model) WithOlderFieldState(t *Topology, lacking map[string]bool) map[string]bool {
	needed := t.NeededFieldState()
	if needed == 0 {
		return lacking
	}
	all := map[string]bool{}
	maps.Copy(all, lacking)
	for id, info := range m.Supervisors() {
		if !cluster.NoJava(info) && cluster.FieldStateVersion(info) < needed {
			all[id] = true
		}
	}
	return all
}
