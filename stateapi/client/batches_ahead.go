// SPDX-License-Identifier: Apache-2.0

package client

// This file reads several keys in one request while a state is loaded.

import (
	"encoding/binary"
	"iter"
	"slices"

	"github.com/gust-stream/gust/stateapi/wire"
)

// maxAhead is how many keys one call of ReadAhead asks for.
const maxAhead = 256

// ReadAhead announces calls of Get. While the state is being loaded, it fetches the first 256 keys in one round trip, and keeps their
// values until the next call or commit. At other times, keys is not called.
func (s *BatchState) ReadAhead(keys iter.Seq[[]byte]) error {
	s.readMu.Lock()
	defer s.readMu.Unlock()
	s.ahead = nil
	if s.reader.opened.ArenaPath != "" {
		return nil
	}
	var asked []string
	var lengths, joined []byte
	for key := range keys {
		if len(key) > maxKey || len(asked) == maxAhead {
			break
		}
		asked = append(asked, string(key))
		lengths = binary.LittleEndian.AppendUint16(lengths, uint16(len(key)))
		joined = append(joined, key...)
	}
	if len(asked) == 0 {
		return nil
	}
	return s.reader.request(wire.GetMany, func(c *conn) {
		c.bytes(lengths)
		c.bytes(joined)
	}, func(a *wire.Fields) { s.ahead = decodeMany(asked, a) })
}

// decodeMany reads the answer to GetMany, which may leave out the last keys. It returns nil for a malformed one, so that Get asks again.
func decodeMany(keys []string, answer *wire.Fields) map[string]change {
	found := answer.Bytes()
	ends := answer.Bytes()
	values := slices.Clone(answer.Bytes()) // They outlive the connection's buffer.
	if answer.Err() != nil || len(found) > len(keys) || len(ends) != 4*len(found) {
		return nil
	}
	read := make(map[string]change, len(found))
	start := 0
	for i := range found {
		end := int(binary.LittleEndian.Uint32(ends[4*i:]))
		if end < start || end > len(values) {
			return nil
		}
		read[keys[i]] = change{value: values[start:end], deleted: found[i] == 0}
		start = end
	}
	return read
}
