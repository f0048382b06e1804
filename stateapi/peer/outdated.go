// SPDX-License-Identifier: Apache-2.0

// This file recovers a state whose replicas are ahead of its primary. stateapi/replica/outdated.go has the rules.

package peer

import (
	"context"
	"fmt"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// sync answers kindSync. If a replica is ahead of the sender, the request is neither applied nor journaled, because an older release that
// replays the journal after a downgrade would apply it.
func (k *ReplicaHost) sync(ctx context.Context, h head, body []byte) ([]item, error) {
	if answers := k.aheadAnswers(h); answers != nil {
		return answers, nil
	}
	return k.applyDurably(ctx, h, body, nil)
}

// aheadAnswers returns the answers to a kindSync request if one of the replicas has a change that the sending primary lacks, and otherwise
// nil. The first replica that is ahead gets the verdict Ahead, and the other answers are empty.
func (k *ReplicaHost) aheadAnswers(h head) []item {
	k.mu.Lock()
	defer k.mu.Unlock()
	t := k.tasks[h.Task.Name]
	if t == nil || t.def != h.Task {
		return nil
	}
	for i, it := range h.Items {
		if s := t.shards[it.Shard]; s != nil && s.IsAheadOf(it.Epoch, it.Knows) {
			answers := make([]item, len(h.Items))
			answers[i] = item{Shard: it.Shard, Epoch: s.Epoch, Verdict: replica.Ahead}
			return answers
		}
	}
	return nil
}

// mayBeOutdated reports whether the state that is being opened must first be compared with its replicas, in case this disk has gone back in
// time. That is unnecessary if it has just come from a recovery or a migration. Only run calls it, with mu held.
func (t *task) mayBeOutdated(c replica.Config) bool {
	if !c.Opened {
		return false
	}
	hasArrived := t.adopted != 0 || t.migration.Stage == replica.Complete
	return t.wasOpen || !hasArrived
}

// closeOutdated closes the state, because a host's replica had a change in the given epoch that this machine lacks. The task then asks
// Nimbus for a recovery. The caller holds mu.
func (t *task) closeOutdated(host replica.Peer, epoch uint64) {
	t.peers.log.Error("this machine's state is older than its replicas, as after a clone or a restore; it is recovered from them",
		zap.Any("state", t.def.Name), zap.String("peer", string(host)))
	t.stepDown()
	t.outdatedIn = epoch
	t.adopted = 0
}

// isOutdatedIn reports whether a replica was found to be ahead of this machine in the given epoch. In a later epoch the replicas are asked
// again, because Nimbus may have dropped the replica that was ahead.
func (t *task) isOutdatedIn(epoch uint64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.outdatedIn == epoch
}

// reportOutdated asks Nimbus to recover an outdated state from its replicas, and returns the error that tells clients why the state is
// closed.
func (t *task) reportOutdated(ctx context.Context, c replica.Config) error {
	// The report waits until the record lists a complete replica or stale data, because Nimbus would otherwise let the state begin empty.
	if c.HasOtherData() {
		// The report sets Lost as well as Outdated, because a Nimbus up to gust 0.5.0 does not know Outdated.
		report := replica.Report{Def: t.def, From: t.peers.Self, Epoch: c.Epoch, Outdated: true, Lost: true}
		if err := t.peers.Control.Report(ctx, report); err != nil {
			return err
		}
	}
	return fmt.Errorf("the state on this supervisor is older than its replicas; recovering it from them: %w", stateapi.ErrNotReady)
}
