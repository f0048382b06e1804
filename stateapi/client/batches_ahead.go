// SPDX-License-Identifier: Apache-2.0

package client

// This file has the server look up several keys at once while a state is loaded.

import (
	"encoding/binary"
	"iter"

	"github.com/gust-stream/gust/stateapi/wire"
)

// maxAhead is how many keys one call of ReadAhead asks for.
const maxAhead = 256

// ReadAhead announces calls of Get. While the state is being loaded, the server fetches the first 256 keys from the replicas in one round
// trip, and keeps their values. At other times, keys is not called.
func (s *BatchState) ReadAhead(keys iter.Seq[[]byte]) error {
	s.readMu.Lock()
	defer s.readMu.Unlock()
	if s.reader.opened.ArenaPath != "" {
		return nil
	}
	var lengths, joined []byte
	for key := range keys {
		if len(key) > maxKey || len(lengths)/2 == maxAhead {
			break
		}
		lengths = binary.LittleEndian.AppendUint16(lengths, uint16(len(key)))
		joined = append(joined, key...)
	}
	if len(lengths) == 0 {
		return nil
	}
	return s.reader.request(wire.GetMany, func(c *conn) {
		c.bytes(lengths)
		c.bytes(joined)
	}, nil)
}
