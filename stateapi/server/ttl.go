// SPDX-License-Identifier: Apache-2.0

// This file decodes the requests that concern a state's time to live.

package server

import (
	"context"
	"fmt"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/shard"
	"github.com/gust-stream/gust/stateapi/wire"
)

// expiringStore is a Store that supports a time to live.
type expiringStore interface {
	OpenAs(ctx context.Context, d stateapi.Definition, resume uint64, format shard.Format) (shard.Opened, error)
	SetTTL(ctx context.Context, session uint64, want shard.TTL) (shard.TTLProgress, error)
	Advance(ctx context.Context, session uint64, to shard.Reading) (int64, error)
	StartSweeping(ctx context.Context, session uint64, from shard.Reading)
}

var _ expiringStore = (*shard.Store)(nil)

// readFormat reads the optional end of an open request.
func readFormat(fields *wire.Fields) (shard.Format, shard.Reading) {
	if len(fields.Rest()) == 0 {
		return shard.PlainValues, shard.Reading{}
	}
	return shard.Format(fields.U8()), readReading(fields)
}

func readReading(fields *wire.Fields) shard.Reading {
	return shard.Reading{Time: int64(fields.U64()), Wall: int64(fields.U64())}
}

// openAs opens a state for a client that reads values in a format. A state with deadlines is swept while the connection lasts.
func (c *client) openAs(ask *wire.OpenRequest, format shard.Format, now shard.Reading) (shard.Opened, error) {
	ctx := c.ctx
	if c.readsWhileLoading {
		ctx = shard.ReadsWhileLoading(ctx)
	}
	store, ok := c.server.store.(expiringStore)
	switch {
	case format == shard.PlainValues:
		return c.server.store.Open(ctx, ask.Definition, ask.Resume)
	case !ok || format > shard.WithDeadlines:
		return shard.Opened{}, malformed("unknown format %d of values", format)
	}
	o, err := store.OpenAs(ctx, ask.Definition, ask.Resume, format)
	if err == nil && format == shard.WithDeadlines {
		c.expires = true
		store.StartSweeping(c.ctx, o.Session, now)
	}
	return o, err
}

func (c *client) expiry(kind wire.Type, fields *wire.Fields, session uint64) error {
	store, ok := c.server.store.(expiringStore)
	if !ok {
		return fmt.Errorf("this store has no time to live: %w", wire.ErrVersion)
	}
	if kind == wire.Advance {
		to := readReading(fields)
		if err := fields.End(); err != nil {
			return err
		}
		durable, err := store.Advance(c.ctx, session, to)
		c.out.U64(uint64(durable))
		return err
	}
	want := shard.TTL{Seconds: fields.U32(), MaxGap: fields.U32(), Wall: int64(fields.U64())}
	if err := fields.End(); err != nil {
		return err
	}
	p, err := store.SetTTL(c.ctx, session, want)
	c.out.Bool(p.Done)
	c.out.U64(uint64(p.Time))
	c.out.String(p.Warning)
	return err
}
