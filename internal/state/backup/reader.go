// SPDX-License-Identifier: Apache-2.0

// This file reads and checks the states of an export.

package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"

	"github.com/cespare/xxhash/v2"

	"github.com/gust-stream/gust/internal/state/relay"
)

const (
	// readAhead is how much of a part is fetched at once.
	readAhead = 1 << 20
	// maxWindows is enough for an image, its deltas and a few other pieces, each of which may be in another part.
	maxWindows = maxDeltas + 4
)

// reader reads from the parts of one export. It is not safe for concurrent use.
type reader struct {
	store    Store
	manifest *Manifest
	windows  []window // the most recently used comes last
	data     []byte
}

// window holds consecutive bytes of a part.
type window struct {
	part   string
	offset int64
	bytes  []byte
}

// from returns the bytes that the window has from the start of a reference on.
func (w *window) from(ref Ref) []byte {
	if w.part != ref.Part || ref.Offset < w.offset {
		return nil
	}
	return w.bytes[min(ref.Offset-w.offset, int64(len(w.bytes))):]
}

// read returns the verified bytes of a reference, which are valid until the next call.
func (r *reader) read(ctx context.Context, ref Ref) ([]byte, error) {
	var w window
	i := slices.IndexFunc(r.windows, func(w window) bool { return w.part == ref.Part })
	if i < 0 && len(r.windows) == maxWindows {
		i = 0
	}
	if i >= 0 {
		w = r.windows[i]
		r.windows = slices.Delete(r.windows, i, i+1)
	}
	if have := w.from(ref); have == nil || int64(len(have)) < ref.Length {
		size := max(ref.Length, min(readAhead, r.manifest.Parts[ref.Part].Size-ref.Offset))
		w = window{part: ref.Part, offset: ref.Offset, bytes: slices.Grow(w.bytes[:0], int(size))[:size]}
		kept := copy(w.bytes, have)
		switch err := r.store.ReadAt(ctx, ref.Part, w.bytes[kept:], ref.Offset+int64(kept)); {
		case errors.Is(err, fs.ErrNotExist), errors.Is(err, io.ErrUnexpectedEOF):
			return nil, fmt.Errorf("%w: %s is missing or too short", ErrDamaged, ref.Part)
		case err != nil:
			return nil, err
		}
	}
	r.windows = append(r.windows, w)
	data := w.bytes[ref.Offset-w.offset:][:ref.Length]
	if xxhash.Sum64(data) != ref.Sum {
		return nil, fmt.Errorf("%w: %s has a wrong checksum at byte %d", ErrDamaged, ref.Part, ref.Offset)
	}
	return data, nil
}

// index returns the pieces of a state.
func (r *reader) index(ctx context.Context, s *State) ([]piece, error) {
	text, err := r.read(ctx, s.Index)
	if err != nil {
		return nil, err
	}
	return r.manifest.decodeIndex(text)
}

// assemble returns the data of a piece, which are valid until the next call.
func (r *reader) assemble(ctx context.Context, p *piece) ([]byte, error) {
	data, err := r.read(ctx, p.Data)
	if err != nil || len(p.Deltas) == 0 {
		return data, err
	}
	r.data = append(r.data[:0], data...)
	for _, ref := range p.Deltas {
		delta, err := r.read(ctx, ref)
		if err == nil {
			err = applyDelta(r.data, delta)
		}
		if err != nil {
			return nil, err
		}
	}
	return r.data, nil
}

// each yields the records of a state.
func (r *reader) each(ctx context.Context, s *State, yield func(relay.Record) error) error {
	pieces, err := r.index(ctx, s)
	if err != nil {
		return err
	}
	for i := range pieces {
		p := &pieces[i]
		data, err := r.assemble(ctx, p)
		if err == nil {
			err = yield(relay.Record{Kind: p.Kind, Prefix: p.Prefix, Depth: p.Depth, Data: data})
		}
		if err != nil {
			return err
		}
	}
	return nil
}
