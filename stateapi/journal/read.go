// SPDX-License-Identifier: Apache-2.0

// This file reads records, and finds the next valid one after damage.

package journal

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"iter"
	"math"
	"os"

	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/internal/disk/wal"
	"github.com/gust-stream/gust/stateapi"
)

// Record is what one Append wrote.
type Record struct {
	Position uint64
	End      uint64 // position of the next record
	Tag      uint64
	Body     []byte
}

// DamageError describes a range of the journal that was durable but cannot be read. It wraps
// stateapi.ErrCorrupt.
type DamageError struct {
	File   string
	Offset int64 // in File
	Start  uint64
	End    uint64 // position at which reading continues
	Tag    uint64 // tag of the damaged record, if Known is set
	Known  bool
}

// Error names the file and the offset.
func (d *DamageError) Error() string {
	return fmt.Sprintf("%s: damaged at offset %d, %d bytes", d.File, d.Offset, d.End-d.Start)
}

// Unwrap returns stateapi.ErrCorrupt.
func (d *DamageError) Unwrap() error { return stateapi.ErrCorrupt }

// span is a file and the range of positions that it holds.
type span struct {
	path  string
	start uint64
	end   uint64
}

const readBuffer = 256 << 10

// reader reads records from a sequence of files, starting at position in the first.
type reader struct {
	spans    []span
	position uint64
	file     *os.File
	in       *bufio.Reader
	synced   uint64 // the synced position in the head of the last record read
	reuse    bool   // records share one buffer
	buf      []byte
}

func (r *reader) close() {
	if r.file != nil {
		_ = r.file.Close() // only read from
		r.file = nil
	}
}

// next returns the next record, a *DamageError for a range that it has skipped, or io.EOF at the end.
func (r *reader) next() (Record, error) {
	for len(r.spans) > 0 && r.position >= r.spans[0].end {
		r.close()
		r.spans = r.spans[1:]
		if len(r.spans) > 0 {
			r.position = r.spans[0].start
		}
	}
	if len(r.spans) == 0 {
		return Record{}, io.EOF
	}
	if r.file == nil {
		f, err := regularfile.Open(r.spans[0].path)
		if err != nil {
			return Record{}, fmt.Errorf("journal: %w", err)
		}
		r.file = f
		if r.in == nil {
			r.in = bufio.NewReaderSize(nil, readBuffer)
		}
		r.seek(r.position)
	}
	return r.record()
}

func (r *reader) offset(position uint64) int64 { return int64(position-r.spans[0].start) + headerSize }

// seek moves the reader to position in the current file.
func (r *reader) seek(position uint64) {
	r.position = position
	r.in.Reset(io.NewSectionReader(r.file, r.offset(position), math.MaxInt64-r.offset(position)))
}

func (r *reader) record() (Record, error) {
	var raw [headSize]byte
	if _, err := io.ReadFull(r.in, raw[:]); err != nil {
		if !short(err) {
			return Record{}, r.failed(err)
		}
		return r.resync()
	}
	h, ok := parseHead(raw[:], r.position, r.spans[0].end)
	if !ok || h.position != r.position {
		return r.resync()
	}
	record, err := r.body(h)
	if err == nil {
		if _, err := r.in.Discard(headSize); err != nil && !short(err) {
			return Record{}, r.failed(err)
		}
		r.position = h.end()
	}
	return record, err
}

// body reads and verifies the body of the record whose head is h. If it is damaged, the reader moves past the
// record.
func (r *reader) body(h head) (Record, error) {
	if uint64(cap(r.buf)) < h.length || !r.reuse {
		r.buf = make([]byte, h.length)
	}
	body := r.buf[:h.length]
	_, err := io.ReadFull(r.in, body)
	if err != nil && !short(err) {
		return Record{}, r.failed(err)
	}
	if err != nil || checksum(body) != h.body {
		d := r.damage(h.end())
		d.Tag, d.Known = h.tag, true
		r.seek(h.end())
		return Record{}, d
	}
	r.synced = h.synced
	return Record{Position: h.position, End: h.end(), Tag: h.tag, Body: body}, nil
}

// resync recovers from an invalid leading head. It uses the record's trailing head if that is intact, and
// otherwise reports damage up to the next record that it can find.
func (r *reader) resync() (Record, error) {
	h, found, err := r.search()
	if err != nil {
		return Record{}, err
	}
	if found && h.position == r.position {
		r.seek(h.position + headSize)
		r.position = h.position
		record, err := r.body(h)
		if err == nil {
			r.seek(h.end())
		}
		return record, err
	}
	to := r.spans[0].end
	if found {
		to = h.position
	}
	d := r.damage(to)
	r.seek(to)
	return Record{}, d
}

// search finds the first valid head, leading or trailing, from the current position on.
func (r *reader) search() (head, bool, error) {
	from, limit := r.position, r.spans[0].end
	buf := make([]byte, readBuffer)
	for at := from; at < limit; at += readBuffer - headSize + 1 {
		n, err := r.file.ReadAt(buf, r.offset(at))
		if err != nil && !short(err) {
			return head{}, false, r.failed(err)
		}
		last := n - headSize
		if wal.Blank(buf[:n]) { // preallocated space
			last = -1
		}
		for i := 0; i <= last; i++ {
			here := at + uint64(i)
			position := binary.LittleEndian.Uint64(buf[i+8:])
			if position < from || position > here {
				continue
			}
			if position != here && position+headSize+binary.LittleEndian.Uint64(buf[i+32:]) != here {
				continue
			}
			if h, ok := parseHead(buf[i:i+headSize], from, limit); ok {
				return h, true, nil
			}
		}
		if n < len(buf) {
			break
		}
	}
	return head{}, false, nil
}

func (r *reader) damage(to uint64) *DamageError {
	return &DamageError{File: r.spans[0].path, Offset: r.offset(r.position), Start: r.position, End: to}
}

func (r *reader) failed(err error) error {
	return fmt.Errorf("read %s at %d: %w", r.spans[0].path, r.offset(r.position), err)
}

func short(err error) bool { return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) }

// Read yields the records that begin at or after from, up to the end that the journal has when the iteration
// starts. A *DamageError takes the place of the records in its range, and the iteration continues. Any other
// error ends it.
func (j *Journal) Read(from uint64) iter.Seq2[Record, error] {
	return func(yield func(Record, error) bool) {
		r := &reader{spans: j.spans(from), position: from}
		if len(r.spans) > 0 {
			r.position = max(from, r.spans[0].start)
		}
		defer r.close()
		for {
			record, err := r.next()
			if errors.Is(err, io.EOF) {
				return
			}
			_, damaged := errors.AsType[*DamageError](err)
			if !yield(record, err) || err != nil && !damaged {
				return
			}
		}
	}
}
