// SPDX-License-Identifier: Apache-2.0

// The part of step 1 that says which kept fields begin empty, and lets Kafka spouts read again if all the state that they feed does.

package rollout

import (
	"fmt"
	"maps"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/kafkaspout"
	"github.com/gust-stream/gust/nimbus/internal/fieldfit"
)

// warn adds a warning that the command prints, and that becomes an event at the switch.
func (p *proposal) warn(warning string) {
	p.warnings = append(p.warnings, warning)
	conf := p.next.Code.Conf
	conf.SetStrings(config.GustStateWarnings, append(conf.Strings(config.GustStateWarnings), warning))
}

// noteEmptyFields warns of the fields that are new, and of those that the new version empties.
func (p *proposal) noteEmptyFields(fields comparison, dropsAll bool) {
	settings, _ := fieldstate.Parse(p.next.Code.Conf[config.GustStateFields]) // The choice of engines refuses a malformed value.
	for _, name := range slices.Sorted(maps.Keys(fields)) {
		bolt := fields[name]
		if m := bolt.changedType(); m != nil && dropsAll {
			p.warn(fmt.Sprintf("%s: drop empties the kept fields of %.200q, because the field %.200s does not fit: %.300s. "+
				"Unless the spouts read their input again, gust state ls then shows a gap", config.GustStateOnChange, name, m.Path, m.Why))
			continue
		}
		switch added := bolt.added[:min(len(bolt.added), namedMisfits)]; {
		case len(added) == 0:
		case settings.Components[name] == nil:
			p.warn(fmt.Sprintf("the bolt %.200q has the new fields %.200q; those that gust keeps lack the earlier input", name, added))
		default:
			p.warn(fmt.Sprintf("the bolt %.200q keeps the new fields %.200q, which lack the earlier input", name, added))
		}
	}
}

// changedType returns a field that the new build keeps but cannot restore, or nil.
func (b *boltComparison) changedType() *fieldfit.Misfit {
	for _, task := range b.tasks {
		for _, path := range slices.Sorted(maps.Keys(task)) {
			if m := task[path]; m != nil && !m.Absent {
				return m
			}
		}
	}
	return nil
}

// rereadForEmptied lets each spout with EARLIEST begin again if the new version empties every state that it feeds. The version is then not
// rolled back automatically, because its offsets no longer match the old data. Other sites may have states that were not compared.
func (p *proposal) rereadForEmptied(fields comparison, dropsAll bool, stateful statefulFunc) {
	next := p.next.Code
	if p.next.MultiSite != nil || stateful == nil {
		return
	}
	isEmptied := func(bolt string) bool { return fields[bolt] != nil && fields[bolt].isEmptied(dropsAll) }
	keepsState := func(bolt string) bool {
		isRenamed := slices.Contains(slices.Collect(maps.Values(p.version.Renamed)), bolt)
		hasState := isRenamed || stateful(p.running, bolt)
		return hasState && !isEmptied(bolt) && !slices.Contains(p.version.Discards, bolt)
	}
	for _, f := range kafkaspout.Feeds(next.Conf, next.User) {
		continues := kafkaspout.IsEarliest(next.User.Spouts[f.Spout]) && kafkaspout.ContinuationIn(next.Conf, f.Spout).Stored
		emptied := slices.DeleteFunc(slices.Clone(f.Bolts), func(bolt string) bool { return !isEmptied(bolt) })
		if !continues || len(emptied) == 0 || slices.ContainsFunc(f.Bolts, keepsState) {
			continue
		}
		kafkaspout.BeginAgain(next.Conf, f.Spout)
		p.warn(kafkaspout.RereadWarning(next.User, f.Spout))
		p.version.Discards = slices.Compact(slices.Sorted(slices.Values(slices.Concat(p.version.Discards, emptied))))
	}
}
