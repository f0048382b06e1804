// SPDX-License-Identifier: Apache-2.0

package files

// This file reads the files of one task.
//
// A position has the file's size and time of modification, and the place in its text with a checksum of everything before it. A plain file
// with the same size and time continues there directly. Any other file is read up to the place again, and must give the same checksum, so a
// copy on another machine and a longer version are accepted, and a file that was edited is not.

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"time"
	"unicode/utf8"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/ambient"
)

const (
	// A split whose ID is more than a path has exactVersion, with the same fields. That stops earlier releases, which would read it again.
	positionVersion = 1
	exactVersion    = 2
	// maxStep is the number of bytes after which Read returns, even if it has found no record.
	maxStep = 1 << 20
)

// position is what a checkpoint has of a file. Its encoding is the version and then the fields, in big-endian order.
type position struct {
	Place          place
	Size, Modified int64
}

func (v version) positionVersion() byte {
	if v.exact {
		return exactVersion
	}
	return positionVersion
}

func (v version) decodePosition(stored []byte) (p position, err error) {
	_, err = binary.Decode(stored[min(1, len(stored)):], binary.BigEndian, &p)
	if err != nil || len(stored) != 1+binary.Size(p) || stored[0] != v.positionVersion() || p.Place.Offset < 0 {
		return p, dataflow.Halt(errors.New("its position in the checkpoint is damaged, or was written by a newer version of gust"))
	}
	return p, nil
}

// output is the part of dataflow.Output that a file uses.
type output[T any] interface {
	Room() int
	Decode(format dataflow.Format[T], data []byte, offset int64, t time.Time)
	Reject(data []byte, offset int64, reason error)
	SetBacklog(records int64)
	RetryAfter(d time.Duration)
	End()
}

type reader[T any] struct {
	source *source[T]
	task   dataflow.Task
	open   map[*fileReader[T]]bool
	// report, if not nil, shows an error as a problem of the stage.
	report func(error)
	// reviewed has the paths of other processes that reviewNames has looked at.
	reviewed map[string]stamp
}

func (r *reader[T]) warn(err error) {
	if r.task.Log.Warn("continuing in spite of a problem with a file", zap.Error(err)); r.report != nil {
		r.report(err)
	}
}

func (s *source[T]) Open(ctx context.Context, task dataflow.Task) (dataflow.Reader[T], error) {
	if task.Index == 0 && s.watch == 0 {
		// The error of a listing is reported by Splits.
		if found, err := list(ctx, s.path, false); err == nil && len(found) == 0 {
			task.Log.Warn("the input directory has no files, apart from any with hidden or temporary names", zap.String("directory", s.path))
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.tasks[task.Index] = true
	return &reader[T]{source: s, task: task, open: map[*fileReader[T]]bool{}, report: ambient.From(ctx).Report, reviewed: map[string]stamp{}}, nil
}

// IdentifyByContents is called before the splits are listed. Its argument is false if an earlier release has started the source.
func (r *reader[T]) IdentifyByContents(may bool) {
	r.source.mu.Lock()
	defer r.source.mu.Unlock()
	r.source.byContents = may
}

func (r *reader[T]) Assign(split dataflow.Split, stored []byte) (_ dataflow.SplitReader[T], err error) {
	f := &fileReader[T]{reader: r}
	if f.version, err = r.source.parseVersion(split.ID); err == nil && stored != nil {
		f.saved, err = f.decodePosition(stored)
	}
	if err != nil {
		return nil, err
	}
	if f.saved.Place.Offset > 0 {
		f.known = r.note(nil, f.version, f.saved, false)
	}
	return f, nil
}

func (r *reader[T]) Ended(split dataflow.Split, stored []byte) error {
	v, err := r.source.parseVersion(split.ID)
	if err != nil {
		return err
	}
	end, err := v.decodePosition(stored)
	if err == nil {
		r.note(nil, v, end, true)
	}
	return err
}

func (r *reader[T]) Close() (err error) {
	r.forget()
	for f := range r.open {
		err = errors.Join(err, f.close())
	}
	return err
}

type fileReader[T any] struct {
	version

	reader *reader[T]
	// known is nil until the file has been begun, and yields says that it has been skipped since its last Read.
	known  *knownFile[T]
	yields bool
	// saved is the position unless the file is open and has caught up with it.
	saved      position
	catchingUp bool
	text       *text
	scanner    *scanner
	layout     layout[T]
	numbered   numberedFormat[T]
}

// numberedFormat adds the number of the line to a format's errors.
type numberedFormat[T any] struct {
	dataflow.Format[T]

	line int64
}

func (f *numberedFormat[T]) Decode(data []byte, value *T) error {
	if err := f.Format.Decode(data, value); err != nil {
		return fmt.Errorf("line %d: %w", f.line, err)
	}
	return nil
}

func (f *fileReader[T]) Read(out *dataflow.Output[T]) error { return f.read(out) }

// read starts again if the file changes under its hands, as when a rotation truncates it. That halts the job unless its text is found.
func (f *fileReader[T]) read(out output[T]) error {
	f.yields = false
	var err error
	if f.text == nil {
		err = f.start(out)
	}
	if f.text != nil && err == nil {
		err = f.readRecords(out)
	}
	if !errors.Is(err, errUnstable) {
		return err
	}
	out.RetryAfter(retryAfter)
	if f.text == nil {
		return nil
	}
	return f.close()
}

func (f *fileReader[T]) readRecords(out output[T]) error {
	limit := f.scanner.at.Offset + maxStep
	if err := f.catchUp(limit); err != nil {
		return err
	}
	for room := max(out.Room(), 1); room > 0; {
		if f.scanner.at.Offset >= limit {
			f.reader.task.Wake()
			break
		}
		r, err := f.scanner.next()
		switch {
		case errors.Is(err, io.EOF):
			return f.end(out)
		case err != nil:
			return err
		case r.problem != nil:
			out.Reject(r.data, r.line, fmt.Errorf("line %d: %w", r.line, r.problem))
		case len(r.data) == 0, f.layout.skip != nil && f.layout.skip(r.data):
			continue
		case f.layout.isOtherHeader != nil && f.layout.isOtherHeader(r.data):
			return dataflow.Halt(fmt.Errorf("line %d has the header's names in another order; move it and the lines below it into a file of their own", r.line))
		case !utf8.Valid(r.data):
			out.Reject(r.data, r.line, fmt.Errorf("line %d is not in UTF-8; name the file's encoding with files.Encoding", r.line))
		default:
			f.numbered.Format, f.numbered.line = f.layout.format, r.line
			out.Decode(&f.numbered, r.data, r.line, time.Time{})
		}
		room--
	}
	if at := f.scanner.at; f.text.plain && at.Lines > 0 {
		out.SetBacklog((f.text.info.Size()-at.Offset)/max(at.Offset/at.Lines, 1) + 1) // estimated from the lines so far
	}
	return nil
}

// catchUp reads towards the saved place. Unless it gets there, it returns at the offset limit or beyond.
func (f *fileReader[T]) catchUp(limit int64) error {
	s, goal := f.scanner, f.saved.Place
	for f.catchingUp && s.at.Offset < limit {
		var err error
		if s.at.Offset < goal.Offset {
			if err = s.discard(goal.Offset - s.at.Offset); err == nil {
				continue
			} else if !errors.Is(err, io.EOF) {
				return err
			}
		}
		if at := s.place(); err != nil || at.Offset != goal.Offset || at.Sum != goal.Sum {
			return dataflow.Halt(fmt.Errorf("%w: its first %d lines are not those that were read", errChanged, goal.Lines))
		}
		s.at, f.catchingUp = goal, false
	}
	return nil
}

func (f *fileReader[T]) position() position {
	if f.text == nil || f.catchingUp {
		return f.saved
	}
	at := position{Place: f.scanner.place(), Size: f.text.info.Size(), Modified: f.text.info.ModTime().UnixNano()}
	if f.scanner.heldBack { // The file must not seem to have been read whole.
		at.Size = at.Place.Offset
	}
	return at
}

func (f *fileReader[T]) Position() ([]byte, error) {
	return binary.Append([]byte{f.positionVersion()}, binary.BigEndian, f.position())
}
