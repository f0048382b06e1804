// SPDX-License-Identifier: Apache-2.0

// This file declares the operations that a supervisor answers. Only Nimbus may request them.

package inspect

import (
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/stateapi/wire"
)

// LookupRequest asks for keys in some of a supervisor's states.
type LookupRequest struct {
	Tasks []relay.Task `json:"tasks"`
	Keys  [][]byte     `json:"keys"`
}

// Lookup is a supervisor's part of Get.
func Lookup() relay.Op[LookupRequest, Found] {
	return relay.Op[LookupRequest, Found]{Name: "lookup", Internal: true}
}

// BrowseRequest asks for a page of one state, as shard.Store.Browse does.
type BrowseRequest struct {
	Task    relay.Task `json:"task"`
	Cursor  uint64     `json:"cursor"`
	Entries int        `json:"entries"`
	Bytes   int        `json:"bytes"`
}

// Browsed is a page of one state. Next is 0 at its end.
type Browsed struct {
	Entries []Raw  `json:"entries"`
	Next    uint64 `json:"next"`
}

// Browse is a supervisor's part of Scan.
func Browse() relay.Op[BrowseRequest, Browsed] {
	return relay.Op[BrowseRequest, Browsed]{Name: "browse", Internal: true}
}

// Describe lists the selected states of a supervisor.
func Describe() relay.Op[Selection, []wire.Info] {
	return relay.Op[Selection, []wire.Info]{Name: "describe", Internal: true}
}

// VerifyHere is a supervisor's part of Verify. With an empty scope it checks all states, and also the files that they share.
func VerifyHere() relay.Op[Selection, Outcome] {
	return relay.Op[Selection, Outcome]{Name: "verify", Changes: true, Internal: true}
}

// RestoreHere is a supervisor's part of Restore.
func RestoreHere() relay.Op[Selection, Outcome] {
	return relay.Op[Selection, Outcome]{Name: "restore", Changes: true, Internal: true}
}

// RemoveHere is a supervisor's part of Remove.
func RemoveHere() relay.Op[RemoveRequest, Outcome] {
	return relay.Op[RemoveRequest, Outcome]{Name: "remove", Changes: true, Internal: true}
}

// Budget is the number of bytes that an answer to a get still has room for.
type Budget int

// NewBudget returns the budget of one answer. It has room for the longest key with a value of GetValueBytes.
func NewBudget() Budget { return 2*MaxKey + GetValueBytes }

// Fit cuts an entry's value to what is left, and reports whether there is room for its key.
func (b *Budget) Fit(e *Raw) bool {
	if len(e.Key) > int(*b) {
		return false
	}
	*b -= Budget(len(e.Key))
	e.Value = e.Value[:min(len(e.Value), max(int(*b)-MaxKey, 0))] // The rest is kept for the keys of other tasks.
	*b -= Budget(len(e.Value))
	return true
}
