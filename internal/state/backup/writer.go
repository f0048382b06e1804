// SPDX-License-Identifier: Apache-2.0

// This file writes the states of an export into parts.

package backup

import (
	"context"
	"encoding/json"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/cespare/xxhash/v2"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/internal/state/relay"
)

// partBytes is the size of a part, unless a single piece is larger.
const partBytes = 8 << 20

// output is what the writers of one export share.
type output struct {
	store   Store
	id      string
	base    *Manifest // the export to build on, or nil
	warn    func(string)
	uploads *errgroup.Group
	numbers atomic.Int64 // counts the parts
	buffers sync.Pool    // of *[]byte

	mu     sync.Mutex // guards the fields below
	parts  map[string]Part
	warned bool
}

// use counts references that the new export has.
func (o *output) use(refs ...Ref) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, ref := range refs {
		part := o.parts[ref.Part]
		if part.Used += ref.Length; o.base != nil {
			part.Size = max(part.Size, o.base.Parts[ref.Part].Size)
		}
		part.Size = max(part.Size, ref.Offset+ref.Length)
		o.parts[ref.Part] = part
	}
}

// reusable reports whether references of the base may be taken over. A part that is mostly unused is left behind, so that pruning can
// delete it.
func (o *output) reusable(refs ...Ref) bool {
	return !slices.ContainsFunc(refs, func(ref Ref) bool { return 2*o.base.Parts[ref.Part].Used < o.base.Parts[ref.Part].Size })
}

// baseFailed warns once that the base cannot be read.
func (o *output) baseFailed(ctx context.Context, err error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if !o.warned && ctx.Err() == nil {
		o.warned = true
		o.warn("export " + o.base.ID + " cannot be read completely, so the new export has its own copy of that data: " + err.Error())
	}
}

// writer writes states one after the other. It is not safe for concurrent use.
type writer struct {
	*output
	old reader // of the base
	// Indexes have parts of their own. They soon become obsolete, and would leave a part with small deltas mostly unused.
	data, indexes openPart
	delta         []byte
}

// openPart is a part that is being filled.
type openPart struct {
	name  string
	bytes *[]byte // nil until something is added
}

// add appends data to a part, and begins the next part if that one is full.
func (o *output) add(ctx context.Context, p *openPart, data []byte) Ref {
	if p.bytes != nil && len(*p.bytes)+len(data) > partBytes {
		o.flush(ctx, p)
	}
	if p.bytes == nil {
		var ok bool
		if p.bytes, ok = o.buffers.Get().(*[]byte); !ok {
			p.bytes = new(make([]byte, 0, partBytes))
		}
		p.name, *p.bytes = partName(o.id, o.numbers.Add(1)), (*p.bytes)[:0]
	}
	ref := Ref{Part: p.name, Offset: int64(len(*p.bytes)), Length: int64(len(data)), Sum: xxhash.Sum64(data)}
	*p.bytes = append(*p.bytes, data...)
	return ref
}

// flush starts to store a part. It waits if too many are being stored.
func (o *output) flush(ctx context.Context, p *openPart) {
	name, bytes := p.name, p.bytes
	if p.bytes = nil; bytes == nil {
		return
	}
	o.uploads.Go(func() error {
		if err := o.store.Put(ctx, name, *bytes); err != nil {
			return err // A failed request may still be reading the buffer.
		}
		o.buffers.Put(bytes)
		return nil
	})
}

// state writes the records that read yields, and returns the location of their index. previous is the same state in the base, or nil.
func (w *writer) state(ctx context.Context, previous *State, read func(func(relay.Record) error) error) (Ref, error) {
	old := map[hashRange]*piece{}
	if previous != nil {
		pieces, err := w.old.index(ctx, previous)
		if err != nil {
			w.baseFailed(ctx, err)
			previous = nil
		}
		for i := range pieces {
			if pieces[i].Kind == relay.Image {
				old[pieces[i].hashRange] = &pieces[i]
			}
		}
	}
	pieces := []piece{}
	err := read(func(r relay.Record) error {
		p := piece{Kind: r.Kind, hashRange: hashRange{r.Prefix, r.Depth}}
		if was := old[p.hashRange]; r.Kind != relay.Image || was == nil || !w.buildOn(ctx, &p, was, r.Data) {
			p.Data = w.add(ctx, &w.data, r.Data)
		}
		w.use(p.refs()...)
		pieces = append(pieces, p)
		return ctx.Err()
	})
	if err != nil {
		return Ref{}, err
	}
	text, err := json.Marshal(pieces)
	if err != nil {
		return Ref{}, err
	}
	var index Ref
	if previous != nil && previous.Index.Length == int64(len(text)) && previous.Index.Sum == xxhash.Sum64(text) && w.reusable(previous.Index) {
		index = previous.Index
	} else {
		index = w.add(ctx, &w.indexes, text)
	}
	w.use(index)
	return index, nil
}

// buildOn describes an image by its predecessor in the base and a delta, and reports whether that is worthwhile. It reads the
// predecessor, so a new export never depends on data that is already damaged.
func (w *writer) buildOn(ctx context.Context, p, was *piece, image []byte) bool {
	if was.Data.Length != int64(len(image)) || !w.reusable(was.refs()...) {
		return false
	}
	old, err := w.old.assemble(ctx, was)
	if err != nil {
		w.baseFailed(ctx, err)
		return false
	}
	limit := len(image) / 2
	for _, ref := range was.Deltas {
		limit -= int(ref.Length)
	}
	var ok bool
	if w.delta, ok = appendDelta(w.delta[:0], old, image, limit); !ok || len(w.delta) > 0 && len(was.Deltas) == maxDeltas {
		return false
	}
	if p.Data, p.Deltas = was.Data, slices.Clone(was.Deltas); len(w.delta) > 0 {
		p.Deltas = append(p.Deltas, w.add(ctx, &w.data, w.delta))
	}
	return true
}
