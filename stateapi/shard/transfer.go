// SPDX-License-Identifier: Apache-2.0

// This file exports a namespace that keeps changing, without letting its changes queue up until the end.

package shard

import (
	"context"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/segment"
)

// transferBatchBytes is the size at which a transfer passes on the operations that it has collected.
const transferBatchBytes = 256 << 10

// Receiver receives a transfer, and must apply the calls in their order. It must not retain their slices.
type Receiver struct {
	Image func(shard int, image []byte) error // as Adopting.Install
	Batch func(batch []byte) error            // as Adopting.Apply
	Clear func() error                        // removes all keys
}

// Transfer exports a namespace together with the commits that are made meanwhile. feed and base are what
// Store.Feed has just returned. The result replaces that call's metadata and unmarked changes, and the Feed
// continues from there.
//
// Images are exported in hash order. After each one, Transfer empties the Feed, and passes on the committed
// operations on keys up to the last exported hash. It drops the others, because a later image contains them. The
// Feed therefore holds only the changes made during one image, however long the whole transfer takes.
//
// The invariant is that the receiver gets, after the image of a key, every operation on that key that the image
// lacks, in order. It may also get some that the image already has, which is harmless. The Feed is read only
// when no image is waiting to be passed on, since that image could undo a newer operation. Nothing is durable
// on the receiver until the transfer has ended, so a crash on either side leaves only the source's data.
func (s *Store) Transfer(ctx context.Context, feed *Feed, base Finish, to Receiver) (Finish, []Change, error) {
	t := &transfer{feed: feed, to: to, replayed: saved{Batch: base.Pending}}
	for shard := range int(feed.n.info().Shards) {
		image := func(image []byte) error { return to.Image(shard, image) }
		if err := s.exportShard(ctx, feed.n, shard, image, t.catchUp); err != nil {
			return Finish{}, nil, err
		}
	}
	return t.base, t.unmarked, nil
}

// transfer is a Transfer in progress.
type transfer struct {
	feed     *Feed
	to       Receiver
	replayed saved          // tracks the prepared batch, to which a commit only refers
	out      stateapi.Batch // the operations that have not been passed on yet

	// The namespace's metadata when the Feed was last emptied.
	base     Finish
	unmarked []Change
}

// catchUp empties the Feed, and passes on its commits as far as they concern the hashes up to last.
func (t *transfer) catchUp(last uint64) error {
	n := t.feed.n
	n.mu.Lock()
	changes, err := t.feed.empty()
	t.base, t.unmarked = n.metadata()
	n.mu.Unlock()
	if err != nil {
		return err
	}
	for _, change := range changes {
		c, ok := t.replayed.applyRecord(record{Kind: change.Kind, TxID: change.TxID}, change.Batch)
		switch {
		case c.clear:
			t.out.Reset()
			err = t.to.Clear()
		case ok:
			err = t.collect(c.batch, last)
		}
		if err != nil {
			return err
		}
	}
	return t.flush()
}

// collect adds a batch's operations on the hashes up to last.
func (t *transfer) collect(batch []byte, last uint64) error {
	return stateapi.Operations(batch, func(op byte, key, value []byte) error {
		switch {
		case segment.Hash(key) > last:
		case op == stateapi.OpDelete:
			t.out.Delete(key)
		default:
			t.out.Put(key, value)
		}
		if len(t.out.Bytes()) < transferBatchBytes {
			return nil
		}
		return t.flush()
	})
}

func (t *transfer) flush() error {
	if t.out.Len() == 0 {
		return nil
	}
	defer t.out.Reset()
	return t.to.Batch(t.out.Bytes())
}
