// SPDX-License-Identifier: Apache-2.0

// This file sends a primary's changes and syncs to the replica hosts. A task has at most one change or sync in flight to each host.
// Whenever something changes, sendDue asks replica.Primary what is due.

package peer

import (
	"context"
	"maps"
	"slices"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/stateapi/replica"
)

// members returns the sorted hosts of a task's replicas and learners. The caller holds mu.
func (t *task) members() []replica.Peer {
	all := map[replica.Peer]bool{}
	for i := range int(t.def.Shards) {
		replicas, joining, learners := t.config.Members(i)
		for _, peers := range [][]replica.Peer{replicas, joining, learners} {
			for _, p := range peers {
				all[p] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(all))
}

// sendDue starts every sync, change and round that can be sent now. A host gets its syncs first. It gets a change only once the change is
// on this machine's disk or may be sent early. The caller holds mu.
func (t *task) sendDue() {
	if t.primary == nil {
		return
	}
	// No round of erasure coding begins during a recovery, because it would rewrite the sources.
	if t.config.Opened {
		t.recode()
	}
	for _, p := range t.members() {
		if t.busy[p] || t.pauses[p] {
			continue
		}
		syncs := slices.DeleteFunc(t.primary.Syncs(p), func(y replica.Sync) bool { return t.installs[replicaID{p, y.Shard}] != nil })
		if len(syncs) > 0 {
			t.busy[p] = true
			primary := t.primary
			t.peers.spawn(func(ctx context.Context) { t.sync(ctx, primary, p, syncs) })
			continue
		}
		if t.writing && !t.early {
			continue
		}
		if sends := t.primary.Sends(p); len(sends) > 0 {
			t.busy[p] = true
			primary, parts := t.primary, t.parts
			t.peers.spawn(func(ctx context.Context) { t.send(ctx, primary, p, sends, parts) })
		}
	}
}

// sync compares a host's replicas with the primary's positions, and acts on each verdict. Taken lets the replica receive changes, and Gap
// leads to a snapshot or a round of erasure coding. Refused fences this primary, and Ahead closes the state as outdated.
func (t *task) sync(ctx context.Context, primary *replica.Primary, p replica.Peer, syncs []replica.Sync) {
	h := head{Kind: kindSync, Task: t.def, SetRecord: t.currentRecord()}
	for _, y := range syncs {
		it := item{Shard: y.Shard, Epoch: y.Epoch, Position: y.Position, Current: y.Current}
		// The host checks whether this primary is outdated, except during a recovery, whose data has just come from these replicas.
		if h.SetRecord != nil && h.SetRecord.Config.Opened {
			it.Knows = y.Knows
		}
		h.Items = append(h.Items, it)
	}
	answer, err := t.peers.remote(p).call(ctx, h)
	t.answered(ctx, primary, p, err, func() {
		for i, y := range syncs {
			verdict := verdictOf(answer, i, y.Shard)
			if verdict != 0 {
				verdict = primary.Verdict(p, y.Shard, verdict, answer.Items[i].Stripe)
			}
			switch verdict {
			case replica.Ahead:
				t.closeOutdated(p, y.Epoch)
				return
			case replica.Taken:
				primary.Compared(p, y.Shard)
				primary.Holds(p, y.Shard, answer.Items[i].Stripe)
				primary.Synced(p, y.Shard, y.Epoch, y.Position)
				renew(primary, p, answer.Items[i])
			case replica.Refused:
				t.newer = max(t.newer, answer.Items[i].Epoch)
				primary.Answered(p, y.Shard, y.Epoch, 0, replica.Refused)
			case replica.Behind: // A sync is never answered with Behind; only the reads of a load are.
			case replica.Gap:
				primary.Compared(p, y.Shard)
				// No replica is replaced until the state is on this disk, and is known not to be older than the replicas.
				if !t.config.Opened || primary.Doubting() {
					t.pause(p)
				} else if !primary.Lacks(p, y.Shard) {
					t.install(replicaID{p, y.Shard})
				}
			}
		}
	})
}

// send sends a host its parts of the change in progress.
func (t *task) send(ctx context.Context, primary *replica.Primary, p replica.Peer, sends []replica.Send, parts [][]byte) {
	h := head{Kind: kindAppend, Task: t.def, Record: sends[0].Record}
	var body [][]byte
	for _, s := range sends {
		it := item{Shard: s.Shard, Epoch: s.Epoch, Previous: s.Previous}
		if hasBatch(s.Record) {
			it.Size = len(parts[s.Shard])
			body = append(body, parts[s.Shard])
		}
		h.Items = append(h.Items, it)
	}
	answer, err := t.peers.remote(p).call(ctx, h, body...)
	t.answered(ctx, primary, p, err, func() {
		for i, s := range sends {
			v := verdictOf(answer, i, s.Shard)
			if v == replica.Refused {
				t.newer = max(t.newer, answer.Items[i].Epoch)
			}
			if v != 0 {
				primary.Answered(p, s.Shard, s.Epoch, s.Record.Number, v)
				renew(primary, p, answer.Items[i])
			}
		}
	})
}

// renew asks the primary for a new round of erasure coding if a host's answer says that it needs a new piece.
func renew(primary *replica.Primary, p replica.Peer, answer item) {
	if answer.Stale {
		primary.Renew(p, answer.Shard, answer.Stripe)
	}
}

// hasBatch reports whether a change carries a batch.
func hasBatch(r replica.Change) bool {
	return r.Kind == replica.Prepare || r.Kind == replica.Write || r.Kind == replica.Clear
}

// verdictOf returns the verdict in item i of an answer, or 0 if that item is missing or concerns another shard.
func verdictOf(answer head, i, shard int) replica.Verdict {
	if i >= len(answer.Items) || answer.Items[i].Shard != shard {
		return 0
	}
	return answer.Items[i].Verdict
}

// answered handles the outcome of a change or sync that was sent to a host, and starts the next requests. If the request succeeded, it
// calls take with mu held, unless the state has been closed or reopened meanwhile. If the request failed, the host is synced again after a
// pause.
func (t *task) answered(ctx context.Context, primary *replica.Primary, p replica.Peer, err error, take func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	switch {
	case ctx.Err() != nil:
		return
	case t.primary != primary: // The state has been closed or reopened since the request, so the answer is ignored.
	case err == nil:
		take()
	default:
		t.peers.log.Info("a request to a replica host failed; trying again",
			zap.Any("state", t.def.Name), zap.String("peer", string(p)), zap.Error(err))
		primary.Lost(p)
		t.pause(p)
	}
	delete(t.busy, p)
	t.sendDue()
	t.notify()
}

// pause suspends the requests to a host for retryPause. The caller holds mu.
func (t *task) pause(p replica.Peer) {
	if t.pauses == nil {
		t.pauses = map[replica.Peer]bool{}
	}
	t.pauses[p] = true
	t.peers.spawn(func(ctx context.Context) {
		_ = clock.Wait(ctx, retryPause)
		t.mu.Lock()
		defer t.mu.Unlock()
		delete(t.pauses, p)
		t.sendDue()
	})
}
