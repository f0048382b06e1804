// SPDX-License-Identifier: Apache-2.0

// This file keeps the record of the standbys that have everything that was acknowledged, whichever item it is in. From that record, the
// next active gateway learns whether tuples may have stayed on this one's disk.

package mirror

import (
	"context"
	"slices"
	"strings"

	"github.com/gust-stream/gust/federation/sitestore"
)

// Connected returns the standbys that have a session, sorted by disk.
func (s *Set) Connected() []sitestore.GatewayID {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.connected()
}

// connected is Connected for a caller that holds mu.
func (s *Set) connected() (all []sitestore.GatewayID) {
	for _, one := range s.sessions {
		all = append(all, one.standby)
	}
	slices.SortFunc(all, func(a, b sitestore.GatewayID) int { return strings.Compare(a.Disk, b.Disk) })
	return all
}

// RecordComplete calls Config.RecordComplete with the standbys that are in sync with all items, unless the record names just those. All of
// the gateway's data must be open.
func (s *Set) RecordComplete(ctx context.Context) error {
	return s.recordComplete(ctx, func() []sitestore.GatewayID {
		complete := s.connected()
		for it := range s.items {
			complete = it.inSyncAmong(complete)
		}
		return complete
	})
}

// retract takes the standbys that lack some of an item out of the record.
func (s *Set) retract(ctx context.Context, it *Item) error {
	return s.recordComplete(ctx, func() []sitestore.GatewayID { return it.inSyncAmong(s.complete) })
}

// recordComplete writes the result of choose, which is called under mu.
func (s *Set) recordComplete(ctx context.Context, choose func() []sitestore.GatewayID) error {
	s.recording.Lock()
	defer s.recording.Unlock()
	s.mu.Lock()
	next := choose()
	unchanged := slices.Equal(next, s.complete) && slices.Equal(next, s.claimed)
	for _, standby := range next { // A write that fails may still be applied.
		if !slices.Contains(s.claimed, standby) {
			s.claimed = append(slices.Clip(s.claimed), standby)
		}
	}
	s.mu.Unlock()
	if unchanged {
		return nil
	}
	if err := s.cfg.RecordComplete(ctx, next); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.complete = next
	s.claimed = next
	return nil
}

// inSyncAmong returns those of some standbys that are in sync with the item. The caller holds Set.mu.
func (it *Item) inSyncAmong(standbys []sitestore.GatewayID) []sitestore.GatewayID {
	return slices.DeleteFunc(slices.Clone(standbys), func(standby sitestore.GatewayID) bool { return !it.inSyncOn(standby) })
}

// inSyncOn reports whether a standby is in sync with the item. The caller holds Set.mu.
func (it *Item) inSyncOn(standby sitestore.GatewayID) bool {
	return slices.ContainsFunc(it.followers, func(f *follower) bool { return f.inSync && f.session.standby.Disk == standby.Disk })
}

// overclaimed reports whether the record may name a standby that lacks some of the item. The caller holds Set.mu.
func (it *Item) overclaimed() bool {
	return slices.ContainsFunc(it.set.claimed, func(standby sitestore.GatewayID) bool { return !it.inSyncOn(standby) })
}

// awaitsRecord reports whether the record has yet to name a standby. The caller holds mu.
func (s *Set) awaitsRecord(standby sitestore.GatewayID) bool {
	return s.cfg.RecordComplete != nil && !slices.Contains(s.complete, standby)
}
