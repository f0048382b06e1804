// SPDX-License-Identifier: Apache-2.0

// This file sends the images for a new replica or a migration target in chunks, within the bandwidth limit.

package peer

import (
	"context"
	"time"

	"github.com/gust-stream/gust/internal/sys/clock"
)

// urgencyPause is how often a chunk that waits for the bandwidth limit checks whether it has become urgent.
const urgencyPause = 20 * time.Millisecond

// chunkWriter cuts images into frames, and observes the bandwidth limit.
type chunkWriter struct {
	ctx   context.Context //nolint:containedctx // a chunkWriter serves a single transfer
	peers *Peers
	send  func(piece []byte) error
	buf   []byte

	urgent func() bool // if set, it reports whether the next chunk is exempt from the limit
}

// image adds an image, preceded by its length as a u64.
func (p *chunkWriter) image(image []byte) error {
	p.buf = appendImage(p.buf, image)
	left := p.buf
	for ; len(left) >= chunk; left = left[chunk:] {
		if err := p.piece(left[:chunk]); err != nil {
			return err
		}
	}
	p.buf = p.buf[:copy(p.buf, left)]
	return nil
}

func (p *chunkWriter) flush() error {
	if len(p.buf) == 0 {
		return nil
	}
	return p.piece(p.buf)
}

func (p *chunkWriter) piece(b []byte) error {
	if err := p.wait(len(b)); err != nil {
		return err
	}
	return p.send(b)
}

// wait returns when the limit allows the given number of bytes, which must not exceed a chunk, or when they become urgent.
func (p *chunkWriter) wait(bytes int) error {
	switch {
	case p.peers.limit == nil || p.urgent == nil:
		return p.peers.pace(p.ctx, bytes)
	case p.urgent():
		return nil
	}
	turn := p.peers.limit.ReserveN(time.Now(), bytes)
	for delay := turn.Delay(); delay > 0; delay = turn.Delay() {
		if err := clock.Wait(p.ctx, min(delay, urgencyPause)); err != nil || p.urgent() {
			turn.Cancel()
			return err
		}
	}
	return nil
}
