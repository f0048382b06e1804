// SPDX-License-Identifier: Apache-2.0

// This file tests the bounds on the lists in a replica-set record.

package replica

import (
	"strconv"
	"testing"
)

func TestARecordListsTheNewestStarts(t *testing.T) {
	t.Parallel()
	var w SetRecord
	for at := range int64(maxStarts + 1) {
		w = w.WithStart(Start{At: at + 1})
	}
	if len(w.Starts) != maxStarts || w.Starts[0].At != 2 {
		t.Errorf("the starts are %v, want the newest %d", w.Starts, maxStarts)
	}
}

func TestARecordListsTheNewestTerms(t *testing.T) {
	t.Parallel()
	var w SetRecord
	for term := range uint64(maxTerms + 1) {
		next := w
		next.Config.Owner = "a"
		next.Config.Epoch++
		w = next.labelled(w, View{Term: term + 1})
	}
	if terms := w.Config.History.Terms; len(terms) != maxTerms || terms[0].ID != 2 {
		t.Errorf("the terms are %v, want the newest %d", terms, maxTerms)
	}
}

func TestARecordListsTheNewestDiscardedHistories(t *testing.T) {
	t.Parallel()
	var w SetRecord
	for id := range uint64(maxDiscarded + 1) {
		w = w.discarding(History{ID: id + 1})
	}
	if len(w.Discarded) != maxDiscarded || w.Discarded[0].ID != 2 {
		t.Errorf("the discarded histories are %v, want the newest %d", w.Discarded, maxDiscarded)
	}
}

func TestARecordListsTheNewestStaleHosts(t *testing.T) {
	t.Parallel()
	var hosts []Peer
	for i := range maxStale + 1 {
		hosts = withNewest(hosts, Peer(strconv.Itoa(i)))
	}
	if len(hosts) != maxStale || hosts[0] != "1" {
		t.Errorf("the stale hosts are %v, want the newest %d", hosts, maxStale)
	}
}
