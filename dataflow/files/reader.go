// SPDX-License-Identifier: Apache-2.0

package files

// This file reads the files of one task.
//
// A position has the file's size and time of modification, and the place in its text with a checksum of everything before it. A plain file
// with the same size and time continues there directly. Any other file is read up to the place again, and must give the same checksum, so a
// copy on another machine is accepted, and a file that was edited is not.

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"time"
	"unicode/utf8"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/ambient"
)

const (
	positionVersion = 1
	// maxOpen is the number of files that a task reads at a time.
	maxOpen = 4
	// maxStep is the number of bytes after which Read returns, even if it has found no record.
	maxStep = 1 << 20
)

// position is what a checkpoint has of a file. Its encoding is the version and then the fields, in big-endian order.
type position struct {
	Place          place
	Size, Modified int64
}

func decodePosition(stored []byte) (p position, err error) {
	_, err = binary.Decode(stored[min(1, len(stored)):], binary.BigEndian, &p)
	if err != nil || len(stored) != 1+binary.Size(p) || stored[0] != positionVersion || p.Place.Offset < 0 {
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
	End()
}

type reader[T any] struct {
	source *source[T]
	task   dataflow.Task
	open   map[*fileReader[T]]bool
	// report, if not nil, shows an error as a problem of the stage.
	report func(error)
	// reviewed has the paths of other processes that ReviewListing has looked at.
	reviewed map[string]bool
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
	return &reader[T]{source: s, task: task, open: map[*fileReader[T]]bool{}, report: ambient.From(ctx).Report, reviewed: map[string]bool{}}, nil
}

func (r *reader[T]) Assign(split dataflow.Split, stored []byte) (_ dataflow.SplitReader[T], err error) {
	f := &fileReader[T]{reader: r, path: split.ID}
	if stored != nil {
		if f.saved, err = decodePosition(stored); err != nil {
			return nil, err
		}
	}
	return f, nil
}

func (r *reader[T]) Ended(split dataflow.Split, stored []byte) error {
	end, err := decodePosition(stored)
	if err == nil {
		r.noteFinished(split.ID, end)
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
	reader *reader[T]
	path   string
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

func (f *fileReader[T]) read(out output[T]) error {
	if f.text == nil {
		// A backlog keeps a file that waits for its turn from counting as idle.
		if out.SetBacklog(1); len(f.reader.open) >= maxOpen {
			return nil
		}
		if err := f.open(); err != nil {
			return err
		}
		if skipped, err := f.skipIfKnown(out); skipped || err != nil {
			return err
		}
	}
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
			out.SetBacklog(0)
			out.End()
			f.reader.noteFinished(f.path, f.position())
			return f.close()
		case err != nil:
			return err
		case r.problem != nil:
			out.Reject(r.data, r.line, fmt.Errorf("line %d: %w", r.line, r.problem))
		case len(r.data) == 0, f.layout.skip != nil && f.layout.skip(r.data):
			continue
		case !utf8.Valid(r.data):
			out.Reject(r.data, r.line, fmt.Errorf("line %d is not in UTF-8; name the file's encoding with files.Encoding", r.line))
		default:
			f.numbered.Format, f.numbered.line = f.layout.format, r.line
			out.Decode(&f.numbered, r.data, r.line, time.Time{})
			if doubt := f.layout.doubt; doubt != nil && *doubt != nil {
				f.reader.warn(fmt.Errorf("%s, line %d: %w", f.path, r.line, *doubt))
				f.layout.doubt = nil
			}
		}
		room--
	}
	if at := f.scanner.at; f.text.plain && at.Lines > 0 {
		out.SetBacklog((f.text.info.Size()-at.Offset)/max(at.Offset/at.Lines, 1) + 1) // estimated from the lines so far
	}
	return nil
}

func (f *fileReader[T]) open() (err error) {
	s := f.reader.source
	if f.text, err = openText(f.path, s.encoding); errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("the file was removed before it was read to its end, or is missing on this machine: %w", err)
	} else if err != nil {
		return err
	}
	f.reader.open[f], f.catchingUp = true, true
	info, resumed := f.text.info, f.saved.Place.Offset > 0
	if resumed && info.Size() != f.saved.Size {
		return dataflow.Halt(fmt.Errorf("%w: it had %d bytes, and now has %d", errChanged, f.saved.Size, info.Size()))
	}
	if f.scanner, err = newScanner(f.text.Reader, s.maxRecord); err != nil {
		return err
	}
	if f.layout, err = s.begin(f.scanner); err != nil {
		return err
	}
	switch {
	case !resumed:
		if f.catchingUp = false; f.layout.titles > 0 {
			f.reader.task.Log.Info("skipping the lines above a header", zap.String("file", f.path), zap.Int("lines", f.layout.titles))
		}
	case f.text.plain && info.ModTime().UnixNano() == f.saved.Modified:
		f.text.seek(f.saved.Place.Offset)
		f.scanner.jump(f.text.Reader, f.saved.Place)
		f.catchingUp = false
	}
	return nil
}

// skipIfKnown ends the split of a file that has just been opened, if it is known under another path.
func (f *fileReader[T]) skipIfKnown(out output[T]) (bool, error) {
	earlier, at, err := f.reader.claim(f.path, f.text.info)
	if earlier == "" || err != nil || f.saved.Place.Offset > 0 {
		return false, err
	}
	f.reader.task.Log.Info("skipping a file that was read under another name", zap.String("file", f.path), zap.String("earlier", earlier))
	out.SetBacklog(0)
	out.End()
	err = f.close()
	at.Place.Lines = aliasLines
	f.saved = at
	f.reader.noteFinished(f.path, at)
	return true, err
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
	return position{Place: f.scanner.place(), Size: f.text.info.Size(), Modified: f.text.info.ModTime().UnixNano()}
}

func (f *fileReader[T]) Position() ([]byte, error) {
	return binary.Append([]byte{positionVersion}, binary.BigEndian, f.position())
}

func (f *fileReader[T]) close() error {
	file := f.text.file
	f.saved, f.text, f.scanner = f.position(), nil, nil
	delete(f.reader.open, f)
	return file.Close()
}
