// SPDX-License-Identifier: Apache-2.0

// This file answers a request for many keys. Its lengths and offsets are arrays of fixed width, which Python converts in one call.

package server

import (
	"encoding/binary"

	"github.com/gust-stream/gust/stateapi/wire"
)

// maxKeys limits the keys of one request.
const maxKeys = 4096

// getMany answers for the keys in their order. It stops after the value that fills a page, and the client then asks for the rest.
func (c *client) getMany(fields *wire.Fields, session uint64) error {
	lengths, keys := fields.Bytes(), fields.Bytes()
	if err := fields.End(); err != nil {
		return err
	}
	count := len(lengths) / 2
	if len(lengths)%2 != 0 || count > maxKeys {
		return malformed("%d bytes of key lengths, for at most %d keys", len(lengths), maxKeys)
	}
	found, ends := make([]byte, 0, count), make([]byte, 0, 4*count)
	var values []byte
	for i := 0; i < count && len(values) < maxPage; i++ {
		length := int(binary.LittleEndian.Uint16(lengths[2*i:]))
		if length > len(keys) {
			return malformed("a key of %d bytes with %d bytes left", length, len(keys))
		}
		value, ok, err := c.server.store.Get(c.ctx, session, c.value[:0], keys[:length])
		if err != nil {
			return err
		}
		keys = keys[length:]
		if found = append(found, 0); ok {
			found[i], values = 1, append(values, value...)
		}
		ends = binary.LittleEndian.AppendUint32(ends, uint32(len(values)))
		if cap(value) <= keepValue {
			c.value = value
		}
	}
	c.out.Bytes(found)
	c.out.Bytes(ends)
	c.out.Bytes(values)
	return nil
}
