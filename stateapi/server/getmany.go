// SPDX-License-Identifier: Apache-2.0

// This file answers a request for many keys. Its lengths and offsets are arrays of fixed width, which Python converts in one call.

package server

import (
	"context"
	"encoding/binary"

	"github.com/gust-stream/gust/stateapi/shard"
	"github.com/gust-stream/gust/stateapi/wire"
)

// maxKeys limits the keys of one request.
const maxKeys = 4096

// batchReader is a Store that reads many keys faster than single ones.
type batchReader interface {
	GetEach(ctx context.Context, session uint64, keys [][]byte, yield func(value []byte, found bool) bool) error
}

var _ batchReader = (*shard.Store)(nil)

// getMany answers for the keys in their order. It stops after the value that fills a page, and the client then asks for the rest.
func (c *client) getMany(fields *wire.Fields, session uint64) error {
	lengths, joined := fields.Bytes(), fields.Bytes()
	if err := fields.End(); err != nil {
		return err
	}
	if len(lengths)%2 != 0 || len(lengths)/2 > maxKeys {
		return malformed("%d bytes of key lengths, for at most %d keys", len(lengths), maxKeys)
	}
	keys := make([][]byte, len(lengths)/2)
	for i := range keys {
		length := int(binary.LittleEndian.Uint16(lengths[2*i:]))
		if length > len(joined) {
			return malformed("a key of %d bytes with %d bytes left", length, len(joined))
		}
		keys[i], joined = joined[:length], joined[length:]
	}
	found, ends := make([]byte, 0, len(keys)), make([]byte, 0, 4*len(keys))
	var values []byte
	err := c.getEach(session, keys, func(value []byte, ok bool) bool {
		if found = append(found, 0); ok {
			found[len(found)-1], values = 1, append(values, value...)
		}
		ends = binary.LittleEndian.AppendUint32(ends, uint32(len(values)))
		return len(values) < maxPage
	})
	if err != nil {
		return err
	}
	c.out.Bytes(found)
	c.out.Bytes(ends)
	c.out.Bytes(values)
	return nil
}

// getEach is GetEach for any Store.
func (c *client) getEach(session uint64, keys [][]byte, yield func(value []byte, found bool) bool) error {
	if store, ok := c.server.store.(batchReader); ok {
		return store.GetEach(c.ctx, session, keys, yield)
	}
	for _, key := range keys {
		value, found, err := c.server.store.Get(c.ctx, session, nil, key)
		if err != nil || !yield(value, found) {
			return err
		}
	}
	return nil
}
