// SPDX-License-Identifier: Apache-2.0

package client

// This file encodes the requests of a session.

import (
	"encoding/binary"
	"slices"

	"github.com/gust-stream/gust/stateapi/wire"
)

// batchHeader is the size of the operation count with which a batch begins.
const batchHeader = 4

// prepare sends the operations of well-formed batches as one batch, without copying them.
func (s *session) prepare(txid int64, batches ...[]byte) error {
	return s.request(wire.Prepare, func(c *conn) {
		count, length := uint32(0), batchHeader
		for _, batch := range batches {
			count += binary.LittleEndian.Uint32(batch)
			length += len(batch) - batchHeader
			c.tail = append(c.tail, batch[batchHeader:])
		}
		c.u64(uint64(txid))
		c.out = binary.AppendUvarint(c.out, uint64(length))
		c.u32(count)
	}, nil)
}

func (s *session) commit(txid int64) (number uint64, err error) {
	err = s.request(wire.Commit, func(c *conn) { c.u64(uint64(txid)) }, func(a *wire.Fields) { number = a.U64() })
	return number, err
}

func (s *session) write(batch []byte) (number uint64, err error) {
	err = s.request(wire.Write, func(c *conn) { c.bytes(batch) }, func(a *wire.Fields) { number = a.U64() })
	return number, err
}

func (s *session) rollback() error { return s.request(wire.Rollback, nil, nil) }

// get asks the server for a key.
func (s *session) get(dst, key []byte) ([]byte, bool, error) {
	found := false
	err := s.request(wire.Get, func(c *conn) { c.bytes(key) }, func(a *wire.Fields) {
		found = a.Bool()
		if value := a.Bytes(); found && a.Err() == nil {
			dst = append(dst, value...)
		}
	})
	return dst, found, err
}

// iterate fetches a page of entries from cursor on, and returns the next cursor, which is 0 at the end.
func (s *session) iterate(cursor uint64) (page []pair, next uint64, err error) {
	err = s.request(wire.Iterate, func(c *conn) {
		c.u64(cursor)
		c.u32(pageSize)
	}, func(a *wire.Fields) {
		*a = *wire.NewFields(slices.Clone(a.Rest())) // the page outlives the connection's buffer
		next = a.U64()
		page = page[:0]
		for count := a.U32(); count > 0 && a.Err() == nil; count-- {
			page = append(page, pair{a.Bytes(), a.Bytes()})
		}
	})
	return page, next, err
}

// request sends a request in this session. If the server becomes unavailable, body and answer may be called
// again.
func (s *session) request(kind wire.Type, body func(*conn), answer func(*wire.Fields)) error {
	return s.do(s.life, func(c *conn) error {
		c.begin(kind)
		c.u64(s.id)
		if body != nil {
			body(c)
		}
		a, err := c.roundTrip()
		if err != nil {
			return err
		}
		if answer != nil {
			answer(a)
		}
		return decodeError(a)
	})
}
