// SPDX-License-Identifier: Apache-2.0

// This file decodes requests and passes them to the store.

package server

import (
	"context"
	"errors"
	"fmt"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/format/statettl"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/wire"
)

const (
	maxKey   = 32 << 10
	maxValue = 64 << 20
	// maxSessions limits the sessions that may be opened on one connection.
	maxSessions = 64 << 10
	// maxPage limits the bytes that one iteration request may ask for.
	maxPage = 4 << 20
	// keepValue is the largest value buffer that a connection keeps for reuse.
	keepValue = 64 << 10
)

func malformed(format string, args ...any) error {
	return fmt.Errorf(format+": %w", append(args, wire.ErrMalformed)...)
}

// handle executes a request and answers it. It returns an error, which ends the connection, only if the
// connection has failed, the server is stopping, or the stream cannot be trusted after a failed hello or a
// malformed message.
func (c *client) handle(f *wire.Frame) error {
	fields := wire.NewFields(f.Body)
	c.out.Begin(f.Type+wire.Answer, f.Request)
	var err error
	if !c.greeted {
		err = c.hello(f, fields)
	} else {
		c.beginNotices(f.Request)
		err = c.dispatch(f, fields)
		c.endNotices(errors.Is(err, stateapi.ErrNotReady))
	}
	if err == nil {
		err = c.send()
		if !errors.Is(err, stateapi.ErrTooLarge) {
			return err
		}
	}
	if c.ctx.Err() != nil && !errors.Is(err, stateapi.ErrFenced) {
		err = errStopping // or the client has disconnected, and then the answer does not matter
	}
	fatal := !c.greeted || errors.Is(err, wire.ErrMalformed) || errors.Is(err, errStopping)
	c.server.noteRefusal(err)
	if wire.Code(err) == wire.CodeInternal {
		c.server.log.Error("a request for keyed state failed",
			zap.Stringer("client", c.peer), zap.Uint8("type", uint8(f.Type)), zap.Error(err))
	}
	c.out.Begin(wire.Error, f.Request)
	wire.AppendError(&c.out, err)
	if sent := c.send(); sent != nil || fatal {
		return errors.Join(err, sent)
	}
	return nil
}

func (c *client) hello(f *wire.Frame, fields *wire.Fields) error {
	magic, version := fields.U32(), fields.U16()
	switch {
	case f.Type != wire.Hello || fields.Err() != nil || magic != wire.Magic:
		return malformed("the first message is no hello of a client of keyed state")
	case version != wire.Version:
		return fmt.Errorf("the client speaks version %d of the state protocol, this server %d: %w",
			version, wire.Version, wire.ErrVersion)
	}
	c.greeted = true
	flags := fields.U8() // a missing byte reads as 0
	if flags&wire.WantsProgress != 0 {
		c.notices = &notices{}
	}
	c.readsWhileLoading = flags&wire.ReadsWhileLoading != 0
	c.out.U16(wire.Version)
	return nil
}

func (c *client) dispatch(f *wire.Frame, fields *wire.Fields) error {
	select {
	case <-c.server.store.Ready():
	default:
		return fmt.Errorf("states are being read from the disk: %w", stateapi.ErrNotReady)
	}
	if f.Type >= wire.List {
		return c.administer(f, fields)
	}
	if f.Type == wire.Open {
		return c.open(fields)
	}
	session := fields.U64()
	if _, ok := c.sessions[session]; !ok && fields.Err() == nil {
		return fmt.Errorf("session %x was not opened on this connection: %w", session, stateapi.ErrDenied)
	}
	switch f.Type {
	case wire.Prepare:
		return c.prepare(fields, session)
	case wire.Commit:
		return c.commit(fields, session)
	case wire.Write:
		return c.write(fields, session)
	case wire.Rollback:
		if err := fields.End(); err != nil {
			return err
		}
		return c.server.store.Rollback(c.ctx, session)
	case wire.Get:
		return c.get(fields, session)
	case wire.GetMany:
		return c.getMany(fields, session)
	case wire.Iterate:
		return c.iterate(fields, session)
	case wire.SetTTL, wire.Advance:
		return c.expiry(f.Type, fields, session)
	case wire.Emptying:
		return c.reportGap(fields, session, replica.InputGap{Cause: replica.GapEmptied})
	case wire.Abandoning:
		return c.reportGap(fields, session, replica.InputGap{Cause: replica.GapAbandoned, From: time.Now().UnixMilli()})
	case wire.Drop:
		if err := fields.End(); err != nil {
			return err
		}
		if c.expires {
			return fmt.Errorf("a drop would remove the record of the state's time to live: %w", stateapi.ErrDenied)
		}
		return c.server.store.Drop(c.ctx, session)
	default:
		return malformed("unknown request type %d", f.Type)
	}
}

func (c *client) open(fields *wire.Fields) error {
	ask := wire.ReadOpenRequest(fields)
	format, now := readFormat(fields)
	if err := fields.End(); err != nil {
		return err
	}
	if err := checkDefinition(&ask.Definition); err != nil {
		return err
	}
	if err := c.server.mayOpen(c.peer, ask.Owner); err != nil {
		return err
	}
	if len(c.sessions) >= maxSessions {
		return fmt.Errorf("%d sessions on one connection: %w", len(c.sessions), stateapi.ErrTooLarge)
	}
	c.noteState(ask.Name)
	o, err := c.openAs(&ask, format, now)
	if err != nil {
		return err
	}
	c.loading = o.Loading
	if c.server.cfg.Opened != nil {
		c.server.cfg.Opened(ask.Definition, o)
	}
	c.mu.Lock()
	c.sessions[o.Session] = struct{}{}
	c.mu.Unlock()
	answer := wire.Opened{
		Session: o.Session, ArenaPath: o.ArenaPath, ArenaID: o.ArenaID, Descriptor: o.Descriptor, NamespaceID: o.NamespaceID,
		Commit: o.Commit, Prepared: o.Prepared, TxID: o.TxID, Batch: o.Batch,
	}
	answer.Append(&c.out)
	return nil
}

// batch reads and validates the batch in a request's last field, and returns a slice that the store may keep.
func (c *client) batch(fields *wire.Fields) ([]byte, error) {
	encoded := fields.Bytes()
	if err := fields.End(); err != nil {
		return nil, err
	}
	err := stateapi.Operations(encoded, func(_ byte, key, value []byte) error {
		if string(key) == statettl.Key {
			return fmt.Errorf("the key %q is reserved: %w", key, stateapi.ErrDenied)
		}
		if len(key) > maxKey || len(value) > maxValue {
			return fmt.Errorf("key of %d bytes, value of %d bytes, at most %d and %d: %w",
				len(key), len(value), maxKey, maxValue, stateapi.ErrTooLarge)
		}
		return nil
	})
	if errors.Is(err, stateapi.ErrCorrupt) {
		return nil, malformed("batch: %w", err)
	}
	return c.in.Keep(encoded), err
}

func (c *client) prepare(fields *wire.Fields, session uint64) error {
	txid := int64(fields.U64())
	batch, err := c.batch(fields)
	if err != nil {
		return err
	}
	return c.server.store.Prepare(c.ctx, session, txid, batch)
}

func (c *client) commit(fields *wire.Fields, session uint64) error {
	txid := int64(fields.U64())
	if err := fields.End(); err != nil {
		return err
	}
	number, err := c.server.store.Commit(c.ctx, session, txid)
	c.out.U64(number)
	return err
}

func (c *client) write(fields *wire.Fields, session uint64) error {
	batch, err := c.batch(fields)
	if err != nil {
		return err
	}
	number, err := c.server.store.Write(c.ctx, session, batch)
	c.out.U64(number)
	return err
}

func (c *client) get(fields *wire.Fields, session uint64) error {
	key := fields.Bytes()
	if err := fields.End(); err != nil {
		return err
	}
	value, found, err := c.server.store.Get(c.ctx, session, c.value[:0], key)
	if err != nil {
		return err
	}
	c.out.Bool(found)
	c.out.Bytes(value)
	c.value = value
	if cap(value) > keepValue {
		c.value = nil
	}
	return nil
}

func (c *client) iterate(fields *wire.Fields, session uint64) error {
	cursor, want := fields.U64(), fields.U32()
	if err := fields.End(); err != nil {
		return err
	}
	entries, next, err := c.server.store.Iterate(c.ctx, session, cursor, int(min(want, maxPage)))
	if err != nil {
		return err
	}
	c.out.U64(next)
	c.out.U32(uint32(len(entries)))
	for i := range entries {
		c.out.Bytes(entries[i].Key)
		c.out.Bytes(entries[i].Value)
		if c.out.Len() > wire.MaxFrame {
			return fmt.Errorf("a page of more than %d bytes: %w", wire.MaxFrame, stateapi.ErrTooLarge)
		}
	}
	return nil
}

// gapStore is a Store that can record a gap in a state.
type gapStore interface {
	ReportGap(ctx context.Context, session uint64, gap replica.InputGap) error
}

func (c *client) reportGap(fields *wire.Fields, session uint64, gap replica.InputGap) error {
	if err := fields.End(); err != nil {
		return err
	}
	if store, ok := c.server.store.(gapStore); ok {
		return store.ReportGap(c.ctx, session, gap)
	}
	return nil
}
