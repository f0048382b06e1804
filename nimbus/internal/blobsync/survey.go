// SPDX-License-Identifier: Apache-2.0

// Comparing the local blobs with the cluster state, and with those of the other candidates.

package blobsync

import (
	"context"
	"errors"
	"slices"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/nimbus/blobstore"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

// inspectors is how many blobs are inspected at once.
const inspectors = 16

// survey brings known up to date, and corrects this Nimbus's registrations. It talks to no other Nimbus.
func (r *Replicator) survey(ctx context.Context) error {
	r.surveying.Lock()
	defer r.surveying.Unlock()
	epoch := r.Store.Epoch()
	if epoch == 0 {
		return apierr.ErrNoSession
	}
	changes, err := r.Store.BlobChanges(ctx)
	if err != nil {
		return err
	}
	listed, err := r.Store.BlobKeys(ctx)
	if err != nil {
		return err
	}
	r.forgetUnlisted(epoch, listed)
	full, leading := r.stale.Swap(false) || changes != r.changes, r.Leader.Ready()
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(inspectors)
	for _, key := range listed {
		if s := r.lookup(key); blobstore.CheckKey(key) == nil && (full || lacking(s) || leading && unsettled(s)) {
			group.Go(func() error { return r.inspect(ctx, key) })
		}
	}
	if err := group.Wait(); err != nil {
		if full {
			r.stale.Store(true)
		}
		return err
	}
	r.changes = changes
	r.surveyed.Store(epoch)
	return nil
}

// forgetUnlisted drops what is known of blobs that are no longer listed, and everything if the epoch is new.
func (r *Replicator) forgetUnlisted(epoch int64, listed []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.epoch != epoch {
		r.epoch, r.known, r.unlisted = epoch, map[string]replica{}, map[string]bool{}
	}
	for key := range r.known {
		if _, ok := slices.BinarySearch(listed, key); !ok {
			delete(r.known, key)
			r.unlisted[key] = true
		}
	}
	for key := range r.unlisted {
		if !r.Blobs.Has(key) {
			delete(r.unlisted, key)
		}
	}
}

// examine reads the state of a blob and assesses the local replica. The blob is nil if it is not listed.
func (r *Replicator) examine(ctx context.Context, key string) (*cluster.Blob, verdict, error) {
	b, err := r.Store.Blob(ctx, key)
	if err != nil || b == nil {
		return nil, unconfirmed, err
	}
	local, _ := r.Catalog.Describe(ctx, key) // a damaged replica counts as missing, and so is replaced
	return b, r.members.Load().assess(b, local), nil
}

// inspect examines one blob, and registers or withdraws this Nimbus as its holder.
func (r *Replicator) inspect(ctx context.Context, key string) error {
	b, v, err := r.examine(ctx, key)
	if b != nil && v != current && r.Blobs.Has(key) { // An update may be in progress, which stores first and registers afterwards.
		err = r.Catalog.Exclusive(func() (err error) {
			b, v, err = r.examine(ctx, key)
			return err
		})
	}
	if apierr.Damaged(ctx, err) {
		r.Log.Warn("the state of a blob is not readable", zap.String("blob", key), zap.Error(err))
		return nil
	}
	if b == nil {
		return err
	}
	before, self := r.lookup(key), r.Self()
	switch registered := holds(b, self.Addr()); {
	case v == current && before.held && registered && b.Same(before.blob):
	case v == current:
		err = r.Store.HoldBlob(ctx, b, self)
	case registered:
		err = r.Store.ReleaseBlob(ctx, b, self)
	}
	r.note(b, v == current && err == nil)
	if errors.Is(err, cluster.ErrBlobChanged) {
		return nil // The next round reads it again.
	}
	return err
}

// BetterCandidate returns the address of a candidate that has more of the running topologies' blobs than this Nimbus, or "".
func (r *Replicator) BetterCandidate(ctx context.Context) (string, error) {
	if len(r.members.Load().rivals) == 0 {
		return "", nil
	}
	if err := r.survey(ctx); err != nil || len(r.keys(lacking)) == 0 {
		return "", err
	}
	r.stale.Store(true) // A standby does not otherwise follow the holders of the blobs that it has.
	if err := r.survey(ctx); err != nil {
		return "", err
	}
	ids, err := r.Store.Storms(ctx)
	if err != nil {
		return "", err
	}
	named := map[string]bool{}
	for _, id := range ids {
		if code, err := r.Catalog.ReadCode(ctx, id); err == nil {
			for _, key := range model.NamedBlobs(code.Conf, code.User) {
				named[key] = true
			}
		}
	}
	var needed []replica
	for key, s := range r.keys(func(replica) bool { return true }) {
		if id, _ := model.TopologyOfKey(key); named[key] || slices.Contains(ids, id) {
			needed = append(needed, s)
		}
	}
	return r.members.Load().better(needed), nil
}
