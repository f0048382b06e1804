// SPDX-License-Identifier: Apache-2.0

// This file shows whether a state has lost changes that its replica in another site still has.
//
// A stamp names a replica-set record, under which any number of changes are made. If a whole site is restored from a backup, its record
// may therefore cover the stamp of a replica that has newer data. The numbers of changes do not show that for long, because the restored
// primary uses them again.
//
// Every primary therefore notes the newest change that it found at its start, and the record lists the latest starts. The invariant is that
// a primary finds every change that its predecessor has acknowledged. If it found less than a remote replica has received from the
// predecessor, the state has gone back in time.

package replica

import (
	"fmt"
	"slices"

	"github.com/cespare/xxhash/v2"
)

// maxStarts bounds the openings of a state that its record lists. An entry is needed only until the replica in another site is in sync
// again.
const maxStarts = 8

// Start is one opening of a state by a primary. The record lists the latest starts, to detect that the state has lost changes which its
// replica in another site still has.
type Start struct {
	// At identifies the start, and is its time in microseconds since 1970.
	At int64 `json:"at"`
	// Found is the number of the newest change that the state had when it was opened. If the previous primary had completed a later change,
	// the state has gone back in time.
	Found uint64 `json:"found,omitempty"`
}

// Progress identifies a primary by its start, and gives the newest change that it has completed. It is kept with a replica in another site,
// so that SetRecord.Lacks can tell whether the state has lost changes since. The zero value means that neither is known.
type Progress struct {
	Start Start `json:"start"`
	// Done is the number of the newest change that is on all replicas in the primary's site.
	Done uint64 `json:"done,omitempty"`
}

// Newest returns the number of the newest change that is on all replicas.
func (o *Primary) Newest() (number uint64) {
	for _, s := range o.shards {
		number = max(number, s.at.Last)
	}
	return number
}

// WithStart returns the record with an opening of the state appended to Starts, which keeps the newest maxStarts entries. It ignores a
// start that is zero or already listed.
func (w SetRecord) WithStart(s Start) SetRecord {
	if s == (Start{}) || slices.Contains(w.Starts, s) {
		return w
	}
	all := append(slices.Clone(w.Starts), s)
	w.Starts = all[max(len(all)-maxStarts, 0):]
	return w
}

// Lacks reports whether the state has lost changes that an earlier primary had completed. p identifies that primary and its newest
// completed change. Changes were lost if the next primary did not find that change when it opened the state. If the record does not list
// the earlier primary's start, the next primary is the first that started later.
func (w SetRecord) Lacks(p Progress) bool {
	if p == (Progress{}) {
		return false
	}
	next := slices.Index(w.Starts, p.Start) + 1
	if next == 0 {
		next = slices.IndexFunc(w.Starts, func(s Start) bool { return s.At > p.Start.At })
	}
	return next >= 0 && next < len(w.Starts) && w.Starts[next].Found < p.Done
}

// Forked returns the stamp with a new history ID that is derived from start, so that the changes of that primary count as a separate
// history.
func (s Stamp) Forked(start Start) Stamp {
	s.History = xxhash.Sum64String(fmt.Sprintf("fork of %d at %d", s.History, start.At)) | 1
	return s
}
