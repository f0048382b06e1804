// SPDX-License-Identifier: Apache-2.0

// This file moves the journal's records of a damaged namespace into a snapshot, so that the journal can be truncated.
//
// The records are the only copy of its commits since its images, which an operator may yet restore from a backup. They are stored like
// images, in chunks that end with a CRC-32C. A chunk has each record's position, its end, the length of its body and the body.

package shard

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"iter"
	"maps"
	"slices"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/journal"
)

const (
	asideChunkBytes = 1 << 20
	asideHeadBytes  = 20
)

// aside holds a namespace's records from its Position until End, which the journal may no longer have.
type aside struct {
	Chunks []image
	End    uint64
}

// value returns a copy, which is empty for nil.
func (a *aside) value() aside {
	if a == nil {
		return aside{}
	}
	return *a
}

// journaledFrom returns the position from which the journal is needed for the namespace.
func (s *saved) journaledFrom() uint64 { return max(s.Position, s.Aside.value().End) }

// stored returns all that the namespace has in image files.
func (s *saved) stored() []image { return slices.Concat(s.Images, s.Aside.value().Chunks) }

// setAside returns an entry of the manifest that no longer needs the journal before end.
func (t *snapshot) setAside(one saved, end uint64) (*saved, error) {
	from := one.journaledFrom()
	one.Aside = &aside{Chunks: slices.Clone(one.Aside.value().Chunks), End: end}
	var chunk []byte
	flush := func() error {
		written, err := t.file.add(part{}, binary.LittleEndian.AppendUint32(chunk, crc32.Checksum(chunk, crc32.MakeTable(crc32.Castagnoli))))
		one.Aside.Chunks = append(one.Aside.Chunks, written)
		chunk = chunk[:0]
		return err
	}
	for r, err := range t.store.journal.Read(from) {
		damage, isDamage := errors.AsType[*journal.DamageError](err)
		isOfAnother := isDamage && damage.Known && damage.Tag != one.ID
		switch {
		case isDamage && !isOfAnother:
			one.Damaged = damage.Error()
		case isDamage:
		case err != nil:
			return nil, err
		case r.Tag == one.ID && r.Position < end:
			chunk = binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64(chunk, r.Position), r.End)
			chunk = append(binary.LittleEndian.AppendUint32(chunk, uint32(len(r.Body))), r.Body...)
		}
		if len(chunk) >= asideChunkBytes {
			if err := flush(); err != nil {
				return nil, err
			}
		}
	}
	if len(chunk) == 0 {
		return &one, nil
	}
	err := flush()
	return &one, err
}

// records yields the records that some namespaces have set aside, and then the journal's from a position without those.
func (s *Store) records(ctx context.Context, from uint64, states map[uint64]*saved) iter.Seq2[journal.Record, error] {
	return func(yield func(journal.Record, error) bool) {
		ends := map[uint64]uint64{}
		for id, one := range maps.Clone(states) {
			if one.Aside == nil {
				continue
			}
			ends[id] = one.Aside.End
			all, err := s.readAside(ctx, one)
			if err != nil {
				one.Damaged = cmp.Or(one.Damaged, err.Error())
			}
			for _, r := range all {
				if !yield(r, nil) {
					return
				}
			}
		}
		for r, err := range s.journal.Read(from) {
			if isAside := err == nil && r.Position < ends[r.Tag]; !isAside && !yield(r, err) {
				return
			}
		}
	}
}

func (s *Store) readAside(ctx context.Context, one *saved) (all []journal.Record, _ error) {
	err := s.eachImage(ctx, one.Aside.Chunks, func(chunk []byte) error {
		end := len(chunk) - crc32.Size
		if end < 0 || binary.LittleEndian.Uint32(chunk[end:]) != crc32.Checksum(chunk[:end], crc32.MakeTable(crc32.Castagnoli)) {
			return fmt.Errorf("the commits that were set aside: %w", stateapi.ErrCorrupt)
		}
		for rest := bytes.Clone(chunk[:end]); len(rest) >= asideHeadBytes; {
			size := asideHeadBytes + min(int(binary.LittleEndian.Uint32(rest[16:])), len(rest)-asideHeadBytes)
			all = append(all, journal.Record{
				Position: binary.LittleEndian.Uint64(rest), End: binary.LittleEndian.Uint64(rest[8:]), Tag: one.ID, Body: rest[asideHeadBytes:size],
			})
			rest = rest[size:]
		}
		return nil
	})
	return all, err
}
