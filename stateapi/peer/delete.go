// SPDX-License-Identifier: Apache-2.0

// This file deletes replicas, and the data of a former primary.
//
// Only the supervisor that holds data deletes it. There is no delete request in the protocol: Nimbus only writes replica-set records, and
// each supervisor compares a freshly read record with the last record that it acted on (replica.SetRecord.Classify). A record that is
// missing, older or of another history permits nothing. A supervisor deletes data when:
//
//   - a record that covers the data no longer names this host for the shard (ReplicaHost.Forget);
//   - a record that covers the data says that another primary has opened the state, and does not keep this host as a stale primary
//     (task.relinquish); or
//   - a record lists the data's history as discarded (Peers.discard in audit.go).
//
// A record stops naming data only when the data has a complete successor (stateapi/replica/stale.go). That successor may be lost before a
// host that was down reads the record, so the host keeps its complete replicas while the state is unavailable.
//
// In the first two cases, the supervisor makes the permitting record durable before it deletes. A record that Nimbus later rebuilds from
// this supervisor's claim therefore does not count on the deleted data. A crash in between leaves data that the next check deletes. A host
// also remembers the highest epoch of the replicas that it has deleted, so that an old primary cannot write to them again.
//
// On a full disk the record may stay in memory (ReplicaHost.saveRecords), so that a deletion can still free space.
//
// Apart from these cases, data is removed only to make way for newer data of the same task: by a snapshot from the primary (resync.go), at
// the start of a migration to this machine (task.prepareMigration), and when the state has begun again (task.resume and
// ReplicaHost.define). Staged states and their replicas have no record; internal/state/relay/load.go says when they are deleted.

package peer

import (
	"context"
	"fmt"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// newest returns the highest epoch that any replica of a task has seen on this host.
func (t *hostedTask) newest() uint64 {
	newest := t.fence
	for _, s := range t.shards {
		newest = max(newest, s.Epoch)
	}
	return newest
}

// Forget deletes the replicas that their record no longer places on this machine. readRecord must read the current record from the cluster
// state. Forget skips the tasks for which a peer has made a request within quietFor, because their primary may know a newer record than
// this machine.
func (k *ReplicaHost) Forget(
	ctx context.Context, self replica.Peer, quietFor time.Duration, readRecord func(context.Context, stateapi.Name) (replica.SetRecord, error),
) error {
	k.reserve()
	began := time.Now()
	k.mu.Lock()
	var quiet []stateapi.Definition
	for _, t := range k.tasks {
		if len(t.shards) > 0 && !isStaged(t.def) && began.Sub(t.lastRequest) >= quietFor && began.Sub(t.checked) >= recheckFactor*quietFor {
			t.checked = began
			quiet = append(quiet, t.def)
		}
	}
	k.mu.Unlock()
	answered := map[replica.Peer]bool{}
	for _, def := range quiet {
		w, err := readRecord(ctx, def.Name)
		if err != nil {
			return fmt.Errorf("check for obsolete replicas: %w", err)
		}
		if !w.Exists() || k.admit(w) != admitted { // A missing, old or unrelated record permits no deletion; an audit decides.
			k.requestAudit(def.Name)
			continue
		}
		isUnnamed := func(i int, s *hostedShard) bool {
			t := k.tasks[def.Name]
			return t.def == def && !t.lastRequest.After(began) && !w.Config.Names(self, i) && w.Config.Epoch >= s.Epoch
		}
		if usable := k.usableShards(w, isUnnamed); len(usable) > 0 && !k.isAvailable(ctx, self, w, answered) {
			k.offerAsStale(ctx, self, w, usable)
			continue
		}
		if err := k.dropShards(ctx, def.Name, isUnnamed); err != nil {
			return err
		}
	}
	return k.saveRecords(ctx)
}

// usableShards returns the shards for which chosen returns true, and whose replicas an operator could continue from. It calls chosen with
// mu held.
func (k *ReplicaHost) usableShards(w replica.SetRecord, chosen func(shard int, s *hostedShard) bool) (usable []int) {
	k.mu.Lock()
	defer k.mu.Unlock()
	t := k.tasks[w.Def.Name]
	if t == nil || w.Config.Owner == "" {
		return nil
	}
	for i, s := range t.shards {
		isOfThisState := s.Complete && s.Epoch >= w.Config.Begun
		if isOfThisState && chosen(i, s) {
			usable = append(usable, i)
		}
	}
	return usable
}

// isAvailable reports whether a state waits for no lost supervisor and its primary answers, which shows that newer data than this host's
// still exists. The record alone does not show that, because Nimbus notices a loss only after a delay. answered has the earlier results.
func (k *ReplicaHost) isAvailable(ctx context.Context, self replica.Peer, w replica.SetRecord, answered map[replica.Peer]bool) bool {
	primary := w.Config.Owner
	switch {
	case len(w.Missing) > 0:
		return false
	case primary == self, k.local == nil:
		return true
	}
	if _, isKnown := answered[primary]; !isKnown {
		answered[primary] = k.local.remote(primary).answers(ctx)
	}
	return answered[primary]
}

// offerAsStale tells Nimbus of replicas that the record does not name, so that an operator can choose them. The next call of Forget checks
// the state again.
func (k *ReplicaHost) offerAsStale(ctx context.Context, self replica.Peer, w replica.SetRecord, shards []int) {
	k.mu.Lock()
	if t := k.tasks[w.Def.Name]; t != nil {
		t.checked = time.Time{}
	}
	k.mu.Unlock()
	if k.local == nil {
		return
	}
	report := replica.Report{Def: w.Def, From: self, Epoch: w.Config.Epoch, Unnamed: shards}
	if err := k.local.Control.Report(ctx, report); err != nil {
		k.log.Warn("cannot report the older replicas of an unavailable state", zap.Any("state", w.Def.Name), zap.Error(err))
	}
}

// dropShards deletes a task's replicas of the shards for which unneeded returns true. It calls unneeded with mu held.
func (k *ReplicaHost) dropShards(ctx context.Context, name stateapi.Name, unneeded func(shard int, s *hostedShard) bool) error {
	h := head{Kind: kindForget}
	k.mu.Lock()
	if t := k.tasks[name]; t != nil {
		h.Task = t.def
		for i, s := range t.shards {
			if unneeded(i, s) {
				h.Items = append(h.Items, item{Shard: i})
			}
		}
	}
	k.mu.Unlock()
	if len(h.Items) == 0 {
		return nil
	}
	// The record is saved before the replicas are deleted. Nimbus may rebuild a lost record from this machine's stored record, which must
	// then not list the deleted replicas.
	if err := k.saveRecords(ctx); err != nil {
		return err
	}
	// No lock has been held since the replicas were chosen for deletion. If a primary has begun to use them meanwhile, that primary finds
	// them missing and sends them again.
	if _, err := k.applyWithReserve(ctx, h, nil); err != nil {
		return err
	}
	k.deleted.Store(true)
	k.wakeCompactor()
	k.log.Info("deleted obsolete replicas", zap.Any("state", name), zap.Int("shards", len(h.Items)))
	return nil
}

// recheckFactor limits how often ReplicaHost.Forget reads one task's record to look for obsolete replicas: once in this many times the
// quiet period that it is given.
const recheckFactor = 10

// relinquish is the step of a task whose primary is another supervisor. It closes the state here, and deletes the local data once a record
// that covers the data says that the other primary has opened the state. Until then Nimbus may give the state back. The data also stays
// while the record lists this machine as a stale primary. If the record does not cover the data, an audit decides. The returned channel
// fires when the record should be checked again.
func (t *task) relinquish(ctx context.Context, c replica.Config) <-chan time.Time {
	t.mu.Lock()
	t.stepDown()
	t.mu.Unlock()
	w, err := t.peers.readRecord(ctx, t.def.Name)
	if err != nil || w.Config.Epoch >= c.Epoch && w.Config.Owner != "" && !w.Config.Opened {
		return time.After(relinquishPause)
	}
	switch {
	case !t.peers.admits(w):
		t.peers.requestAudit(t.def.Name)
	case w.Config.Owner == t.peers.Self:
		t.peers.Configure(w)
		return nil
	case w.Config.KeepsStalePrimary(t.peers.Self):
		return time.After(relinquishPause)
	default:
		if err := t.evict(ctx); err != nil {
			t.peers.log.Warn("cannot delete the local data of a state that has moved to another supervisor",
				zap.Any("state", t.def.Name), zap.Error(err))
			return time.After(relinquishPause)
		}
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.config.Epoch == c.Epoch {
		t.end()
	}
	return nil
}

// evict deletes the state from this machine, after the record that permits it is durable here.
func (t *task) evict(ctx context.Context) error {
	if err := t.peers.saveRecords(ctx); err != nil {
		return err
	}
	return t.peers.Store.Evict(ctx, t.def.Name)
}
