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
	"net"
	"os"
	"path/filepath"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/segment"
)

// fetch seals replicas for a new primary, and sends them.
func (v *serverConn) fetch(ctx context.Context, h head) error {
	k := v.host
	k.fetches.Add(1)
	k.filesMu.RLock()
	defer func() {
		k.fetches.Add(-1)
		k.filesMu.RUnlock()
		k.wakeCompactor() // Obsolete files could not be removed while the replicas were read, so remove them now.
	}()
	items, held, err := k.seal(ctx, h)
	if err != nil {
		return v.write(head{ID: h.ID, Error: err.Error(), Last: true}, nil)
	}
	for i := range items {
		items[i].Replica = held[i].Replica
		items[i].Bytes = held[i].BaseBytes + held[i].tailBytes()
		// A replica's tail is usable only on top of its own snapshot. The replica is therefore reported as incomplete unless its snapshot
		// is what the new primary expects: the stripe that the primary has decoded, or else a full snapshot.
		if held[i].Stripe != h.Items[i].Stripe {
			items[i].Replica.Complete = false
		}
	}
	if err := v.write(head{ID: h.ID, Items: items}, nil); err != nil {
		return err
	}
	for i, it := range items {
		if it.Verdict != replica.Taken || !it.Replica.Complete {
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
func (k *ReplicaHost) seal(ctx context.Context, h head) (items []item, held []hostedShard, err error) {
	h.Kind = kindFetch
	items, err = k.applyWithReserve(ctx, h, func() { held = k.copyMetadata(h) })
	return items, held, err
}

// copyMetadata returns a copy of the metadata of each replica in a request, which is zero for a replica that this host lacks. The caller
// holds mu.
func (k *ReplicaHost) copyMetadata(h head) []hostedShard {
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
		if err := v.sendBase(ctx, head{ID: id, Items: []item{{Shard: shard, What: whatImages}}}, s); err != nil {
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
	if err := v.host.readTail(s.Tail, func(body []byte) error { return frame(whatPart, body) }); err != nil {
		return err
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

// sendBase sends a replica's base file in frames with the head h.
func (v *serverConn) sendBase(ctx context.Context, h head, s hostedShard) error {
	f, err := os.Open(filepath.Join(v.host.dir, s.Base))
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // The file was only read, so an error in closing it loses nothing.
	return v.sendImages(ctx, h, f, s.BaseBytes)
}

// sendImages sends the given number of bytes from the start of a base file, in frames with the head h.
func (v *serverConn) sendImages(ctx context.Context, h head, f *os.File, bytes int64) error {
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if info.Size() < bytes {
		return fmt.Errorf("%s has %d bytes instead of %d: %w", info.Name(), info.Size(), bytes, stateapi.ErrCorrupt)
	}
	// Nagle's algorithm lets a frame's head share a packet with its body. If it cannot be switched on, the transfer is only slower.
	if tcp, ok := v.conn.(*net.TCPConn); ok {
		_ = tcp.SetNoDelay(false)
		defer func() { _ = tcp.SetNoDelay(true) }()
	}
	return eachChunk(f, bytes, func(size int64) error {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		return v.writeFrom(h, f, size)
	})
}

// writeFrom sends a frame whose body is the next bytes of a file. Without TLS, the kernel sends them from its page cache (sendfile), and
// this process never copies them. An error closes the connection, because half a frame may have been sent.
func (v *serverConn) writeFrom(h head, f *os.File, size int64) error {
	v.writing.Lock()
	defer v.writing.Unlock()
	err := v.conn.SetWriteDeadline(time.Now().Add(writeTimeout))
	if err == nil {
		err = errors.Join(writeHead(v.out, h, int(size)), v.out.Flush())
	}
	if err == nil {
		_, err = io.CopyN(v.out, f, size)
	}
	if err = errors.Join(err, v.out.Flush()); err != nil {
		_ = v.conn.Close()
	}
	return err
}

// eachChunk divides size bytes of images that writeImage wrote into chunks, and calls do with the length of each chunk. It reads only the
// images' lengths. A chunk ends where an image ends, so that the receiver need not join the pieces of an image. Several images share a
// chunk only up to a size that fits a processor's cache, and only an image that is larger than maxChunk is split.
func eachChunk(r io.ReaderAt, size int64, do func(length int64) error) error {
	var length [8]byte
	var sent, end int64 // end is the offset after the last image whose length has been read
	for end < size {
		if _, err := r.ReadAt(length[:], end); err != nil {
			return fmt.Errorf("the length of an image: %w", err)
		}
		n := binary.LittleEndian.Uint64(length[:])
		if n < segment.HeaderSize || n > uint64(max(size-end-8, 0)) {
			return fmt.Errorf("an image of %d bytes at offset %d of %d: %w", n, end, size, stateapi.ErrCorrupt)
		}
		next := end + 8 + int64(n)
		for next-sent > maxChunk || sent < end && next-sent > chunk {
			cut := sent + maxChunk
			if sent < end {
				cut = end
			}
			if err := do(cut - sent); err != nil {
				return err
			}
			sent = cut
		}
		end = next
	}
	if sent == end {
		return nil
	}
	return do(end - sent)
}
