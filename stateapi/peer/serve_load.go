// SPDX-License-Identifier: Apache-2.0

// This file is a replica host's side of a load, during which the new primary already uses the state (recover_load.go).
//
// The primary has sealed the replicas, and commits through them while it loads. Each request therefore reads the replica as it is now.
// It names the level that the replica must have reached, and the epoch, so that a primary that has been replaced gets no answer.

package peer

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// readable returns the metadata of the replica that a load wants to read, and the verdict: Taken if it may be read, Refused for an older
// epoch, Behind if it lacks batches that the request requires, and Gap if it is missing, incomplete or erasure-coded. The caller holds
// filesMu.
func (k *ReplicaHost) readable(h head, it item) (hostedShard, replica.Verdict) {
	k.mu.Lock()
	defer k.mu.Unlock()
	t := k.tasks[h.Task.Name]
	if t == nil || t.def != h.Task || t.shards[it.Shard] == nil {
		return hostedShard{}, replica.Gap
	}
	s := *t.shards[it.Shard]
	switch {
	case it.Epoch < s.Epoch:
		return s, replica.Refused
	case !s.Complete, s.Stripe.Coded():
		return s, replica.Gap
	case !s.Level().Covers(it.Level):
		return s, replica.Behind
	}
	return s, replica.Taken
}

// checkOneShard validates a request that concerns a single shard.
func (h head) checkOneShard() error {
	if len(h.Items) != 1 {
		return fmt.Errorf("%s of %d shards: %w", h.Kind, len(h.Items), stateapi.ErrCorrupt)
	}
	return h.check()
}

// sendUndecided answers kindUndecided with a frame for each undecided part.
func (v *serverConn) sendUndecided(h head) error {
	frames, err := v.host.readUndecided(h)
	if err != nil {
		return v.write(head{ID: h.ID, Error: err.Error(), Last: true}, nil)
	}
	for _, f := range frames {
		if err := v.write(f.head, f.body); err != nil {
			return err
		}
	}
	return v.write(head{ID: h.ID, Last: true}, nil)
}

func (k *ReplicaHost) readUndecided(h head) (frames []frame, _ error) {
	if err := h.check(); err != nil {
		return nil, err
	}
	defer k.lockFiles()()
	for _, it := range h.Items {
		s, verdict := k.readable(h, it)
		if verdict != replica.Taken || s.Position != it.Position {
			return nil, fmt.Errorf("the replica of shard %d has changed since it was sealed", it.Shard)
		}
		for what, x := range map[string]undecidedPart{whatWriting: {s.Writing, s.Written}, whatPrepared: {s.Pending, s.Prepared}} {
			if x.record.Number == 0 {
				continue
			}
			body, err := k.readPart(x.part)
			if err != nil {
				return nil, err
			}
			frames = append(frames, frame{head{ID: h.ID, Items: []item{{Shard: it.Shard, What: what}}}, body})
		}
	}
	return frames, nil
}

// lockFiles keeps the files of the replicas from being removed, until unlock is called.
func (k *ReplicaHost) lockFiles() (unlock func()) {
	k.filesMu.RLock()
	return k.filesMu.RUnlock
}

// replicaView is the base and the tail of a replica at one moment. It stays valid while the host merges the replica and removes its files.
type replicaView struct {
	base      *os.File // the open base file, or nil if the replica has no base
	baseBytes int64
	tail      [][]byte
}

// openView opens the base and the tail of the replica that a load asks for, unless the verdict is other than Taken. It reads the tail into
// memory, because holding filesMu for a whole transfer would let obsolete files fill the disk.
func (k *ReplicaHost) openView(h head) (view replicaView, _ replica.Verdict, _ error) {
	defer k.wakeCompactor() // Obsolete files cannot be removed while the replica is read, so remove them afterwards.
	defer k.lockFiles()()
	s, verdict := k.readable(h, h.Items[0])
	if verdict != replica.Taken {
		return view, verdict, nil
	}
	err := k.readTail(s.Tail, func(body []byte) error {
		view.tail = append(view.tail, slices.Clone(body))
		return nil
	})
	if err == nil && s.Base != "" {
		view.baseBytes = s.BaseBytes
		view.base, err = os.Open(filepath.Join(k.dir, s.Base))
	}
	return view, verdict, asDamage(err)
}

// sendShard answers kindLoad with the images and the tail of one replica. The last frame has the verdict, which is Gap for damage.
func (v *serverConn) sendShard(ctx context.Context, h head) error {
	if err := h.checkOneShard(); err != nil {
		return v.write(head{ID: h.ID, Error: err.Error(), Last: true}, nil)
	}
	k := v.host
	shard := h.Items[0].Shard
	k.fetches.Add(1)
	defer k.fetches.Add(-1)
	defer v.pace(ctx)()
	view, verdict, err := k.openView(h)
	if err == nil && verdict == replica.Taken {
		err = v.sendView(ctx, h.ID, shard, view)
	}
	last := head{ID: h.ID, Items: []item{{Shard: shard, Verdict: verdict}}, Last: true}
	switch {
	case errors.Is(err, stateapi.ErrCorrupt):
		k.log.Error("cannot send a replica to its new primary", zap.Any("state", h.Task.Name), zap.Int("shard", shard), zap.Error(err))
		last.Items[0].Verdict = replica.Gap
	case err != nil:
		last.Error = err.Error()
	}
	return v.write(last, nil)
}

// sendView sends the images and then the tail of a replicaView, and closes its base file.
func (v *serverConn) sendView(ctx context.Context, id uint64, shard int, view replicaView) error {
	if view.base != nil {
		defer func() { _ = view.base.Close() }() // The file was only read, so an error in closing it loses nothing.
		if err := v.sendImages(ctx, head{ID: id, Items: []item{{Shard: shard, What: whatImages}}}, view.base, view.baseBytes); err != nil {
			return err
		}
	}
	for _, body := range view.tail {
		if err := errors.Join(ctx.Err(), v.write(head{ID: id, Items: []item{{Shard: shard, What: whatPart}}}, body)); err != nil {
			return err
		}
	}
	return nil
}
