// SPDX-License-Identifier: Apache-2.0

// Finding out from the model what the running topologies do with their states, as the input of gaps.go.

package replication

import (
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/kafkaspout"
	"github.com/gust-stream/gust/nimbus/internal/continuity"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/storm"
)

// takesInput reports whether a topology's spouts may be emitting.
func takesInput(t *model.Topology) bool {
	placed := t.Assignment != nil || t.MultiSite != nil
	return placed && t.Readable() && !t.Held && t.Base.Status == storm.TopologyStatus_ACTIVE
}

// noteConsumers reports whether the set of topologies that take input has changed since the last call. An activation wakes nobody.
func (s *recordSet) noteConsumers(all []*model.Topology) (changed bool) {
	consumers := map[string]bool{}
	for _, t := range all {
		if takesInput(t) {
			consumers[t.ID] = true
		}
	}
	changed = !maps.Equal(consumers, s.consumers)
	s.consumers = consumers
	return changed
}

// usageOf returns what the running topology does with a state. It leaves out the parts that matter only to an open gap if there is none.
func (s *recordSet) usageOf(w replica.SetRecord) usage {
	if s.sides == nil || w.Def.Encoder == stateapi.DataflowEncoder {
		return usage{}
	}
	t := s.sides.find(w.Def.Topology)
	if t == nil || t.Held || t.Base == nil || !t.Readable() {
		return usage{}
	}
	if t.StateOwner() != w.Def.Owner || t.Base.Status == storm.TopologyStatus_KILLED {
		return usage{}
	}
	opened := opens(t, w) && !s.isLeftBehind(w)
	_, arrival, _ := t.SiteOfState(w.Def)
	arrived := arrival == "" || arrival == w.Came
	u := usage{since: kafkaspout.TimeOf(t.ID) * 1000, missed: !opened && takesInput(t)}
	u.used = opened && arrived && w.Left == "" && w.Fetch == ""
	u.unopened = u.used && s.isUnopened(t.ID, w.Def.Component)
	bolt := t.ComponentOfState(w.Def.Component)
	u.dropped = slices.Contains(t.Code.Conf.Strings(config.GustStateDrop), stateapi.DropEntry(bolt, w.Def.Tasks))
	if t.MultiSite != nil {
		_, task, _ := t.MultiSite.TaskOf(w.Def)
		u.lags = t.MultiSite.Copy == multisite.Lag
		u.failoverSince = t.MultiSite.Plan.Placement.Came[task].Synced
	}
	mayBeExcused := u.dropped || slices.ContainsFunc(w.Gaps, replica.InputGap.IsOpen)
	if u.used && mayBeExcused {
		u.fresh = !s.isUpdate(t) && !s.continuesState(t)
		u.rereads = kafkaspout.Rereads(t.Code.Conf, t.Code.User, bolt)
	}
	return u
}

// opens reports whether a task of t in this site uses a state, as far as Nimbus can tell.
func opens(t *model.Topology, w replica.SetRecord) bool {
	isOlder := w.UsedSince != 0 && w.UsedSince < kafkaspout.TimeOf(t.ID)
	if isOlder && w.Def.Encoder == fieldstate.KeyValueEncoder && continuity.HasStormsProvider(t.Code, t.ComponentOfState(w.Def.Component)) {
		return false
	}
	return hasTask(t, &w.Def)
}

// continuesState reports whether t uses a state that an earlier topology of its name has written, or that was imported.
func (s *recordSet) continuesState(t *model.Topology) bool {
	for name, k := range s.records {
		if name.Topology != t.Name() || strings.HasPrefix(name.Component, "$") {
			continue
		}
		usedBefore := k.UsedSince != 0 && k.UsedSince < kafkaspout.TimeOf(t.ID)
		isOlder := usedBefore || k.Config.Load != ""
		if k.Exists() && isOlder && opens(t, k.SetRecord()) {
			return true
		}
	}
	return false
}

// isUpdate reports whether a topology has replaced an earlier version.
func (rc *Controller) isUpdate(t *model.Topology) bool {
	if t.MultiSite != nil && t.MultiSite.Succession != nil {
		return true
	}
	versions := rc.Model.VersionsOf(t)
	return versions != nil && len(versions.List) > 1
}

// withCurrentGaps returns next, the record that follows old, with its gaps brought up to date. dropped says that a version has ordered the
// state's removal.
func (s *recordSet) withCurrentGaps(old, next replica.SetRecord, dropped bool) replica.SetRecord {
	now := s.survey.now.UnixMilli()
	switch {
	case next.Exists():
		return s.usageOf(next).withGaps(old, next, now)
	case old.Exists():
		return s.usageOf(old).withRemovalGap(next, dropped, now)
	}
	return next
}

// hasCurrentGaps reports whether a record's gaps agree with the running topology.
func (s *recordSet) hasCurrentGaps(w replica.SetRecord) bool {
	return slices.Equal(s.withCurrentGaps(w, w, false).Gaps, w.Gaps)
}

// missedVersionSteps returns the update that notes in an unconfirmed record that the running version does not use the state, if that is
// due. The version may have ended before the record is confirmed. The update leaves the record's stamp as it is, so it decides nothing.
func (s *recordSet) missedVersionSteps(k *knownRecord) []statestore.Update {
	w := k.SetRecord()
	u := s.usageOf(w)
	if !w.Exists() || !u.missed {
		return nil
	}
	next := withMissedVersion(w, u.since)
	if next.Same(w) {
		return nil
	}
	k.next = replica.View{}
	return []statestore.Update{{Old: k.Record, New: next}}
}
