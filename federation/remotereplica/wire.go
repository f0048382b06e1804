// SPDX-License-Identifier: Apache-2.0

// This file defines the frames of a replication stream. They use the framing of package peer, and their bodies are batches of
// keys. Table images are not sent, because two sites may use different layouts and an image's content cannot be validated.

package remotereplica

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/peer"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/shard"
)

// Kind names the replication streams between gateways.
const Kind = "state"

const (
	// frameTimeout limits one frame or its answer. callTimeout limits a handshake or a call to the cluster state.
	frameTimeout = 2 * time.Minute
	callTimeout  = 10 * time.Second
	// pageBytes is roughly how many bytes of keys and values are read from a table at once. Commits wait during such a read.
	pageBytes = 256 << 10
)

// Hello opens a stream and says which state it concerns.
type Hello struct {
	// Site is the site that is to store the replica. If it is "", a supervisor asks the Store of its own site for the state of a
	// task that has moved there.
	Site     string `json:"site,omitempty"`
	Topology string `json:"topology"`
	// Task is Storm's task id, and State is the stateapi.Name.Component. Tenure is the task's placement epoch, a
	// multisite.Arrival.Version.
	Task   int32  `json:"task"`
	State  string `json:"state"`
	Tenure string `json:"tenure,omitempty"`
	// Epoch is the epoch of the primary's replica-set record, or 0 from a Store that forwards a replica.
	Epoch uint64 `json:"epoch,omitempty"`
	// Shards and Encoder describe the state. A request for an arriving state without Shards is a probe: the Store sends no keys,
	// but answers with a hello that has these two fields if it still has the replica.
	Shards  int32  `json:"shards,omitempty"`
	Encoder string `json:"encoder,omitempty"`
	// Record says which histories the sender's state accounts for. It is nil from a Store, and from a release without history
	// identities.
	Record *replica.SetRecord `json:"record,omitempty"`
	// Restore, if set, asks Site to send back its replica of this task.
	Restore Origin `json:"restore,omitzero"`
	// Transfer identifies a transfer that its sender can resume. With Resume, the stream continues it, and Shards is 0.
	Transfer string `json:"transfer,omitempty"`
	Resume   bool   `json:"resume,omitempty"`
}

// These are the kinds of frames. A replication stream consists of keys, one base, and then rounds of changes that each end
// with a sync. A state that a Store sends to a supervisor ends with the base.
const (
	kindHello  = "hello"  // a supervisor's request, or a Store's description of a replica
	kindKeys   = "keys"   // a batch of committed entries
	kindBase   = "base"   // the end of the keys; its body is the prepared batch
	kindChange = "change" // a change that was made after the transfer of the keys began
	kindSync   = "sync"   // answered when everything before it is durable
	kindDone   = "done"   // the answer to a hello or a sync
)

// frameHeader is the JSON header of a frame.
type frameHeader struct {
	Kind  string       `json:"kind,omitempty"`
	Error string       `json:"error,omitempty"`
	Code  errcode.Code `json:"code,omitempty"` // of the error

	Hello  Hello        `json:"hello,omitzero"`
	Base   shard.Finish `json:"base,omitzero"`
	Change shard.Kind   `json:"change,omitempty"`
	TxID   int64        `json:"txid,omitempty"`
	// InSync is set on a sync if commits wait for the replica, which then has every answered commit. Promise is the
	// multisite.Want.Promise under which the round was sent.
	InSync  bool   `json:"step,omitempty"`
	Promise string `json:"promise,omitempty"`
	// Progress, on a primary's sync, names a change that the receiver has with this round.
	Progress replica.Progress `json:"progress,omitzero"`
	// In a Store's hello, Stamp is that of the replica that follows, and Taken reports that the state has already arrived.
	Stamp replica.Stamp `json:"stamp,omitzero"`
	Taken bool          `json:"taken,omitempty"`
	// Reached is in the first frame of a Store on a resumed stream. On a batch of keys, its Cursor says which have all been sent.
	Reached reached `json:"reached,omitzero"`
}

// frameConn reads and writes the frames of one stream.
type frameConn struct {
	net.Conn
	out *bufio.Writer
}

func newFrameConn(conn net.Conn) frameConn { return frameConn{conn, bufio.NewWriter(conn)} }

// queue writes a frame without flushing it.
func (l frameConn) queue(h frameHeader, body []byte) error {
	return errors.Join(l.SetWriteDeadline(time.Now().Add(frameTimeout)), peer.WriteFrame(l.out, h, body))
}

// send writes a frame and flushes.
func (l frameConn) send(h frameHeader, body []byte) error {
	if err := l.queue(h, body); err != nil {
		return err
	}
	return l.out.Flush()
}

// receive reads exactly one frame, without reading ahead, and turns an error frame into an error. A limit of 0 means no time
// limit.
func (l frameConn) receive(limit time.Duration) (frameHeader, []byte, error) {
	var deadline time.Time
	if limit > 0 {
		deadline = time.Now().Add(limit)
	}
	if err := l.SetReadDeadline(deadline); err != nil {
		return frameHeader{}, nil, err
	}
	h, body, err := peer.ReadFrame[frameHeader](l.Conn, nil)
	if err == nil && h.Error != "" {
		err = errcode.Received(h.Code, fmt.Errorf("refused: %.500s", h.Error))
	}
	return h, body, err
}

// roundTrip sends a frame and waits for its answer.
func (l frameConn) roundTrip(h frameHeader) error {
	if err := l.send(h, nil); err != nil {
		return err
	}
	_, _, err := l.receive(frameTimeout)
	return err
}

// sendRound sends changes and then last, and waits for the answer. It returns the size of the changes.
func (l frameConn) sendRound(changes []shard.Change, last frameHeader) (bytes int, _ error) {
	for _, c := range changes {
		bytes += c.Cost()
		if err := l.queue(frameHeader{Kind: kindChange, Change: c.Kind, TxID: c.TxID}, c.Batch); err != nil {
			return 0, err
		}
	}
	return bytes, l.roundTrip(last)
}

// sendError reports a non-nil err to the other end, if that is still listening, and returns err.
func (l frameConn) sendError(err error) error {
	if err != nil {
		_ = l.send(frameHeader{Error: err.Error(), Code: errcode.Of(err)}, nil)
	}
	return err
}

// sendBase sends all keys of a state and then base, and returns the number of bytes. The state may change meanwhile, so some
// keys may be newer than base. Applying the changes since base makes the replica consistent.
func (l frameConn) sendBase(ctx context.Context, store *shard.Store, name stateapi.Name, base shard.Finish) (bytes int, _ error) {
	return l.sendBaseFrom(ctx, store, name, base, 0)
}

// sendBaseFrom is sendBase without the keys before a cursor.
func (l frameConn) sendBaseFrom(ctx context.Context, store *shard.Store, name stateapi.Name, base shard.Finish, cursor uint64) (bytes int, _ error) {
	var p shuffleBuffer
	keys := frameHeader{Kind: kindKeys, Reached: reached{Cursor: cursor}}
	for more := true; more; {
		page, next, err := store.Entries(ctx, name, cursor, pageBytes)
		if err != nil {
			return 0, err
		}
		p.add(page)
		cursor, more = next, next != 0
		if more && len(p.bytes) < shuffleBytes {
			continue
		}
		bytes += len(p.bytes)
		if err := p.drain(func(batch []byte) error { return l.queue(keys, batch) }); err != nil {
			return 0, err
		}
		keys.Reached.Cursor = cursor
	}
	pending := base.Pending
	base.Pending, base.Mark = nil, nil
	return bytes + len(pending), l.send(frameHeader{Kind: kindBase, Base: base}, pending)
}

// receiveBase passes each batch of keys to take, and returns the base that ends them. first limits the wait for the first
// frame.
func (l frameConn) receiveBase(first time.Duration, take func(batch []byte) error) (shard.Finish, error) {
	return l.receiveKeys(first, func(_ uint64, batch []byte) error { return take(batch) })
}

// receiveKeys is receiveBase, but also passes on the cursor before which all keys have arrived.
func (l frameConn) receiveKeys(first time.Duration, take func(cursor uint64, batch []byte) error) (shard.Finish, error) {
	for limit := first; ; limit = frameTimeout {
		h, body, err := l.receive(limit)
		switch {
		case err != nil:
		case h.Kind == kindKeys:
			err = take(h.Reached.Cursor, body)
		case h.Kind == kindBase:
			b := h.Base
			return shard.Finish{
				Prepared: b.Prepared, TxID: b.TxID, Pending: body, CommittedTx: b.CommittedTx, HasCommitted: b.HasCommitted,
			}, nil
		default:
			err = unexpectedFrame(h)
		}
		if err != nil {
			return shard.Finish{}, err
		}
	}
}

func unexpectedFrame(h frameHeader) error {
	return fmt.Errorf("unexpected frame %.20q in a replication stream: %w", h.Kind, stateapi.ErrCorrupt)
}
