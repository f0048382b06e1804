// SPDX-License-Identifier: Apache-2.0

// This file reads the parts of batches that a replica host has stored.

package peer

import (
	"fmt"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/journal"
)

// readPart reads a part and verifies its checksum. The caller holds filesMu.
func (k *ReplicaHost) readPart(p part) ([]byte, error) {
	parts := k.journal.Parts()
	defer parts.Close()
	return k.readPartFrom(parts, p)
}

func (k *ReplicaHost) readPartFrom(parts *journal.PartReader, p part) (body []byte, err error) {
	if p.File != "" {
		body, err = k.readAt(p.File, int64(p.Offset), p.Size)
	} else {
		body, err = parts.Read(p.Position, p.Offset, p.Size)
	}
	if err == nil && sum(body) != p.Sum {
		err = stateapi.ErrCorrupt
	}
	if err != nil {
		return nil, fmt.Errorf("read a batch of the journal entry at %d: %w", p.Position, asDamage(err))
	}
	return body, nil
}

// readTail calls do with the parts of a tail in their order. It joins small parts, of which a tail can have very many, into batches of
// about a chunk. do must not keep a body. The caller holds filesMu.
func (k *ReplicaHost) readTail(tail []part, do func(body []byte) error) error {
	parts := k.journal.Parts()
	defer parts.Close()
	var joined stateapi.Batch
	flush := func() error {
		if joined.Len() == 0 {
			return nil
		}
		defer joined.Reset()
		return do(joined.Bytes())
	}
	for _, p := range tail {
		body, err := k.readPartFrom(parts, p)
		if err != nil {
			return err
		}
		alone := isClear(body) || len(body) >= chunk
		if alone || len(joined.Bytes()) >= chunk {
			if err := flush(); err != nil {
				return err
			}
		}
		if alone {
			err = do(body)
		} else {
			err = join(&joined, body)
		}
		if err != nil {
			return err
		}
	}
	return flush()
}
