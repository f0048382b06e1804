// SPDX-License-Identifier: Apache-2.0

// This file sends the images for a new replica or a migration target in chunks, within the bandwidth limit.

package peer

import (
	"context"
	"time"

	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/stateapi/replica"
)

// urgencyPause is how often a transfer that waits for the bandwidth limit checks whether it has become exempt from the limit, for example
// because commits wait for it.
const urgencyPause = 20 * time.Millisecond

// upload is a snapshot of a shard that is being sent to a replica host, as the frames of one kindInstall request. The host switches to the
// snapshot only on the last frame.
type upload struct {
	ctx      context.Context //nolint:containedctx // an upload is a single request
	link     *link
	exchange *exchange // the request; nil until a frame of images is sent, which never happens for an empty shard
}

// send sends a frame of images.
func (u *upload) send(piece []byte) (err error) {
	if u.exchange == nil {
		u.exchange, err = u.link.begin(u.ctx, head{Kind: kindInstall}, piece)
		return err
	}
	return u.exchange.more(head{Kind: kindInstall}, piece)
}

// abandon makes the host drop what it has received, by sending a last frame without a shard. A broken connection has the same effect.
func (u *upload) abandon() {
	if u.exchange != nil {
		_ = u.exchange.more(head{Kind: kindInstall, Last: true})
		u.exchange.end()
	}
}

// finish sends the last frame, and returns errNotTaken unless the replica accepts the snapshot.
func (u *upload) finish(last head, pending []byte) error {
	if u.exchange == nil {
		return callExpectingTaken(u.ctx, u.link, last, pending)
	}
	defer u.exchange.end()
	if err := u.exchange.more(last, pending); err != nil {
		return err
	}
	answer, _, err := u.exchange.nextChunk(u.ctx)
	if err == nil && verdictOf(answer, 0, last.Items[0].Shard) != replica.Taken {
		err = errNotTaken
	}
	return err
}

// chunkWriter cuts images into frames, and observes the bandwidth limit.
type chunkWriter struct {
	ctx   context.Context //nolint:containedctx // a chunkWriter serves a single transfer
	peers *Peers
	send  func(piece []byte) error
	buf   []byte

	urgent func() bool // reports whether the next chunk is exempt from the bandwidth limit; may be nil
}

// image adds an image, preceded by its length as a u64, and sends every chunk that is then full.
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

// wait returns when the bandwidth limit allows the given number of bytes, which must not exceed a chunk, or as soon as p.urgent exempts the
// transfer from the limit.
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
