// SPDX-License-Identifier: Apache-2.0

// Which groupings need a hash that is the same in every JVM.

package continuity

import (
	"maps"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/state/discovery"
)

// StableHash returns the value of gust.state.stable.hash: the Java bolts with kept state whose input is grouped by fields.
func (in Input) StableHash() (bolts []string) {
	for _, bolt := range slices.Sorted(maps.Keys(in.Next.User.Bolts)) {
		object := in.Next.User.Bolts[bolt].BoltObject
		if object == nil || !in.Next.Routings[bolt].Inputs.Keyed() {
			continue
		}
		b := in.Next.Bases[bolt]
		hasProvider := b.Provider != "" && !HasStormsProvider(in.Next, bolt)
		hasTrident := in.Next.Conf.Bool(config.GustStateTrident, false) && fieldstate.HasTridentState(object.SerializedJava)
		mayKeep := in.analysed(bolt) == nil || in.keepsFields(bolt)
		hasFields := b.Fields != nil && mayKeep
		if hasProvider || hasTrident || hasFields {
			bolts = append(bolts, bolt)
		}
	}
	return bolts
}

// Unproven returns the value of gust.state.stable.hash.unproven: the bolts among stable that continue a state which Storm's hash has divided.
func (in Input) Unproven(stable []string, v Verdict) (bolts []string) {
	for i := range in.States {
		s := &in.States[i]
		isEmptied := slices.Contains(v.Dropped, s.Bolt) || slices.Contains(v.Emptied, s.Bolt)
		isProven := !s.InUse
		if s.Basis != nil {
			isProven = s.Basis.IsStable
		}
		isDivided := slices.ContainsFunc(s.Tasks, func(tasks int32) bool { return tasks > 1 })
		if isDivided && !isProven && !isEmptied && slices.Contains(stable, in.nameOf(s)) && in.whyUnused(s) == "" {
			bolts = with(bolts, in.nameOf(s))
		}
	}
	return bolts
}

// keepsFields reports whether the analysis has found a kept field in a bolt.
func (in Input) keepsFields(bolt string) bool {
	c := in.analysed(bolt)
	return c != nil && slices.ContainsFunc(c.Fields, func(f discovery.Field) bool { return f.Kept })
}
