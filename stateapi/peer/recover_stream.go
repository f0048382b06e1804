// SPDX-License-Identifier: Apache-2.0

// This file receives the frames in which a replica host sends replicas to a new primary.

package peer

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/shard"
)

// receiver stores the images and batches of shards as they arrive from a replica host.
type receiver interface {
	Install(shard int, image []byte) error
	Apply(shard int, batch []byte) error
	Clear(shard int) error
}

// wholeFetch stores arriving images and batches for a recovery that is no load, so that nobody uses the state until all keys have arrived.
type wholeFetch struct{ *shard.Adopting }

func (w wholeFetch) Apply(_ int, batch []byte) error { return w.Adopting.Apply(batch) }

func applyPartTo(into receiver, shard int, part []byte) error {
	if isClear(part) {
		return into.Clear(shard)
	}
	return into.Apply(shard, part)
}

// receive sends a request to a host, and passes the images and batches in the answer to into. It returns the items that describe the
// shards. If it fails, it closes the connections to the host, unless the host has refused the request or the load has ended.
func (r *recovery) receive(ctx context.Context, p replica.Peer, h head, into receiver) (described head, err error) {
	remote := r.task.peers.remote(p)
	_, bulk := remote.links()
	x, err := bulk.begin(ctx, h)
	if err == nil {
		described, err = r.readAnswer(ctx, x, h, into)
		x.end()
	}
	if err != nil && !errors.Is(err, errRefused) && !errors.Is(err, shard.ErrLoadEnded) {
		remote.reset(bulk)
	}
	return described, err
}

func (r *recovery) readAnswer(ctx context.Context, x *exchange, asked head, into receiver) (described head, _ error) {
	in := &incomingShard{recovery: r, into: into, shard: -1}
	for {
		answer, body, err := x.nextChunk(ctx)
		if err != nil {
			return described, err
		}
		for _, it := range answer.Items {
			if !slices.ContainsFunc(asked.Items, func(a item) bool { return a.Shard == it.Shard }) {
				return described, fmt.Errorf("shard %d was not asked for: %w", it.Shard, stateapi.ErrCorrupt)
			}
			if it.What == "" {
				described.Items = append(described.Items, it)
				r.store.Work().Expect(it.Bytes)
			} else if err := in.frame(it, body); err != nil {
				return described, err
			}
		}
		if len(answer.Items) == 1 && answer.isChunk() {
			x.used(body)
		}
		if answer.Last {
			return described, in.end()
		}
	}
}

// incomingShard reassembles the images and parts of the shard that a recovery is receiving, and passes them to a receiver.
type incomingShard struct {
	recovery *recovery
	into     receiver
	shard    int
	rest     []byte // the start of an image whose end has not arrived
}

// frame handles one frame of a shard: it installs images, applies a committed part, or sets an undecided part aside. It fails if the frame
// interrupts an incomplete image.
func (in *incomingShard) frame(it item, body []byte) error {
	if it.Shard != in.shard || it.What != whatImages {
		if err := in.end(); err != nil {
			return err
		}
	}
	in.shard = it.Shard
	r := in.recovery
	r.mu.Lock()
	r.bytes += int64(len(body))
	r.mu.Unlock()
	switch {
	case it.What == whatImages:
		return in.images(body)
	case r.undecided[it.What] != nil:
		r.mu.Lock()
		r.undecided[it.What][it.Shard] = body
		r.mu.Unlock()
		return nil
	case it.What == whatPart:
		return applyPartTo(in.into, it.Shard, body)
	}
	return fmt.Errorf("a frame with the unknown content %q: %w", it.What, stateapi.ErrCorrupt)
}

// images installs every image that the received bytes complete, and keeps the start of an incomplete image for the next call.
func (in *incomingShard) images(piece []byte) error {
	if len(in.rest) > 0 {
		in.rest = append(in.rest, piece...)
		piece = in.rest
	}
	for len(piece) >= 8 {
		n := binary.LittleEndian.Uint64(piece)
		if n > uint64(len(piece)-8) {
			break
		}
		if err := in.into.Install(in.shard, piece[8:8+n]); err != nil {
			return fmt.Errorf("shard %d: %w", in.shard, err)
		}
		piece = piece[8+n:]
	}
	// The incomplete image is copied into in.rest only if it is not there already. A long image would otherwise be copied once for each of
	// its chunks.
	if len(piece) != len(in.rest) {
		in.rest = slices.Clone(piece)
	}
	return nil
}

// end returns an error if an incomplete image is left. No checksum covers an image's length, so a damaged length is detected here.
func (in *incomingShard) end() error {
	if len(in.rest) > 0 {
		return fmt.Errorf("an image of shard %d is truncated: %w", in.shard, stateapi.ErrCorrupt)
	}
	return nil
}
