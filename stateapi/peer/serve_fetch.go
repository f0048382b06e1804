// SPDX-License-Identifier: Apache-2.0

// This file is a replica host's side of a recovery. It seals its replicas with the new primary's epoch before it reads them, so that the
// old primary can add nothing to them afterwards.

package peer

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// fetch seals replicas for a new primary, and sends them.
func (v *serverConn) fetch(ctx context.Context, h head) error {
	k := v.host
	k.filesMu.RLock()
	defer func() {
		k.filesMu.RUnlock()
		k.wakeCompactor() // to remove the files that could not be removed meanwhile
	}()
	items, held, err := k.seal(ctx, h)
	if err != nil {
		return v.write(head{ID: h.ID, Error: err.Error(), Last: true}, nil)
	}
	for i := range items {
		items[i].Copy, items[i].Bytes = held[i].Copy, held[i].BaseBytes
		if held[i].Stripe != h.Items[i].Stripe { // batches are useless without the snapshot that precedes them
			items[i].Copy.Complete = false
		}
	}
	if err := v.write(head{ID: h.ID, Items: items}, nil); err != nil {
		return err
	}
	for i, it := range items {
		if it.Verdict != replica.Taken || !it.Copy.Complete {
			continue
		}
		if err := v.send(ctx, h.ID, it.Shard, held[i]); err != nil {
			k.log.Error("cannot send a replica to its new primary", zap.Any("state", h.Task.Name), zap.Int("shard", it.Shard), zap.Error(err))
			return v.write(head{ID: h.ID, Error: err.Error(), Last: true}, nil)
		}
	}
	return v.write(head{ID: h.ID, Last: true}, nil)
}

// seal durably fences the replicas in a request against older epochs, and returns their metadata as of that moment. It works even on a full
// disk.
func (k *Keeper) seal(ctx context.Context, h head) (items []item, held []hostedShard, err error) {
	h.Kind = kindFetch
	items, err = k.applyWithReserve(ctx, h, func() { held = k.seen(h) })
	return items, held, err
}

// seen copies the metadata of the replicas in a request. The caller holds mu.
func (k *Keeper) seen(h head) []hostedShard {
	held := make([]hostedShard, len(h.Items))
	for i, it := range h.Items {
		if s := k.shard(h.Task.Name, it.Shard); s != nil {
			held[i] = *s
		}
	}
	return held
}

// send sends one replica: its base, its tail, and its undecided parts.
func (v *serverConn) send(ctx context.Context, id uint64, shard int, s hostedShard) error {
	frame := func(what string, body []byte) error {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		return v.write(head{ID: id, Items: []item{{Shard: shard, What: what}}}, body)
	}
	if s.Base != "" {
		f, err := os.Open(filepath.Join(v.host.dir, s.Base))
		if err != nil {
			return err
		}
		defer func() { _ = f.Close() }() // only read from
		size, err := eachChunk(io.LimitReader(f, s.BaseBytes), func(piece []byte) error { return frame(whatImages, piece) })
		if err == nil && size < s.BaseBytes {
			err = fmt.Errorf("%s has %d bytes instead of %d: %w", s.Base, size, s.BaseBytes, stateapi.ErrCorrupt)
		}
		if err != nil {
			return err
		}
	}
	send := func(what string, p part) error {
		body, err := v.host.readPart(p)
		if err != nil {
			return err
		}
		return frame(what, body)
	}
	for _, p := range s.Tail {
		if err := send(whatPart, p); err != nil {
			return err
		}
	}
	if s.Writing.Number != 0 {
		if err := send(whatWriting, s.Written); err != nil {
			return err
		}
	}
	if s.Pending.Number != 0 {
		return send(whatPrepared, s.Prepared)
	}
	return nil
}

// eachChunk cuts the images that writeImage wrote into chunks. A chunk ends where an image ends, so that the receiver need not join them
// again. Only an image that is larger than a chunk is split.
func eachChunk(r io.Reader, do func(piece []byte) error) (size int64, err error) {
	buf := make([]byte, 0, 2*chunk)
	var rest uint64 // the remaining bytes of an image that began in an earlier chunk
	for {
		n, err := io.ReadFull(r, buf[len(buf):cap(buf)])
		buf = buf[:len(buf)+n]
		last := errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF)
		if err != nil && !last {
			return size, err
		}
		end := rest // where the complete images in buf end
		for end+8 <= uint64(len(buf)) {
			next := end + 8 + binary.LittleEndian.Uint64(buf[end:])
			if next < end+8 {
				return size, fmt.Errorf("the length of an image: %w", stateapi.ErrCorrupt)
			}
			if next > uint64(len(buf)) && end > 0 {
				break
			}
			end = next
		}
		rest = 0
		if end > uint64(len(buf)) || last {
			rest = max(end, uint64(len(buf))) - uint64(len(buf))
			end = uint64(len(buf))
		}
		if end > 0 {
			if err := do(buf[:end]); err != nil {
				return size, err
			}
			size += int64(end)
		}
		if last {
			return size, nil
		}
		buf = buf[:copy(buf, buf[end:])]
	}
}
