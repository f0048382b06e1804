// SPDX-License-Identifier: Apache-2.0

// This file makes the replica-set record of a state that a load has staged on a supervisor.

package replica

import "github.com/gust-stream/gust/stateapi"

// Loaded returns the record with which a staged state begins a new history. With discard, it discards the current history and all claimed
// ones. Otherwise their data, if there is any, becomes a conflict.
func (w Word) Loaded(v View, load string, def stateapi.Definition, primary Peer, discard bool) Word {
	next := Word{Def: def, Copies: w.Copies, Data: w.Data, Discarded: w.Discarded}
	next.Config = First(next.site(View{Live: v.Live}), w.newestEpoch(v), primary)
	next.Config.Load = load
	next.Config.Epoch++ // Above Begun, a primary that lacks the state reports its loss instead of beginning empty.
	next = next.labelled(Word{}, v)
	if !discard {
		return next
	}
	if w.Fetched != (Stamp{}) {
		next = next.discarding(upTo(w.Fetched))
	}
	if w.Exists() {
		next = next.discarding(w.Config.fullHistory())
	}
	return next.discardingClaims(v.Claims)
}
