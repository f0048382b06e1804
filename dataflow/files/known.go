// SPDX-License-Identifier: Apache-2.0

package files

// This file recognizes the files that the tasks of this process have begun, whatever has become of their paths. A renamed file keeps its
// size and its time of modification, and the checksum in its position confirms it.

import (
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"maps"
	"os"

	"github.com/gust-stream/gust/dataflow"
)

// aliasLines, as the number of lines in a position, marks a path that was skipped as another name of a known file.
const aliasLines = -1

type stamp struct{ size, modified int64 }

func stampOf(info fs.FileInfo) stamp { return stamp{info.Size(), info.ModTime().UnixNano()} }

func (p position) stamp() stamp { return stamp{p.Size, p.Modified} }

type knownFile[T any] struct {
	reader *reader[T]
	at     position
	// open is not nil while a file is being read, and so has no checksum yet.
	open     fs.FileInfo
	finished bool
}

// remember needs s.mu.
func (s *source[T]) remember(path string, f *knownFile[T]) {
	if old := s.known[path]; old == nil || old.at.stamp() != f.at.stamp() {
		s.byStamp[f.at.stamp()] = append(s.byStamp[f.at.stamp()], path)
	}
	s.known[path] = f
}

func (r *reader[T]) noteFinished(path string, at position) {
	r.source.mu.Lock()
	defer r.source.mu.Unlock()
	r.source.remember(path, &knownFile[T]{reader: r, at: at, finished: true})
}

// forget leaves it to the next reader's checkpoint to say which files are known.
func (r *reader[T]) forget() {
	s := r.source
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.known, func(_ string, f *knownFile[T]) bool { return f.reader == r })
	clear(s.byStamp)
	for path, f := range s.known {
		s.byStamp[f.at.stamp()] = append(s.byStamp[f.at.stamp()], path)
	}
}

// begins reports whether a file begins with the text that was read up to a place.
func (s *source[T]) begins(path string, read place) (bool, error) {
	t, err := openText(path, s.encoding)
	if err != nil {
		return false, err
	}
	sum := crc32.NewIEEE()
	n, err := io.Copy(sum, io.LimitReader(t, read.Offset))
	return n == read.Offset && sum.Sum32() == read.Sum, errors.Join(err, t.file.Close())
}

// checkFinished halts the job if a path whose split has ended has other contents now. It needs s.mu.
func (s *source[T]) checkFinished(path string, info fs.FileInfo) error {
	f := s.known[path]
	if f == nil || !f.finished || f.at.stamp() == stampOf(info) {
		return nil
	}
	change := fmt.Sprintf("it had %d bytes, and now has %d", f.at.Size, info.Size())
	if f.at.Size == info.Size() {
		same, err := s.begins(path, f.at.Place)
		if err != nil {
			return fmt.Errorf("compare %s with what was read: %w", path, err)
		}
		if same {
			touched := *f
			touched.at.Modified = stampOf(info).modified
			s.remember(path, &touched)
			return nil
		}
		change = "it has the same size, but other contents"
	}
	return dataflow.Halt(fmt.Errorf("the file %s has changed since it was read: %s; "+
		"put its new records into a file with a new name, and remove this one or undo the change", path, change))
}

// claim returns the path under which a file is known already, and how far it was read. If there is none, the file becomes known.
func (r *reader[T]) claim(path string, info fs.FileInfo) (earlier string, at position, err error) {
	s := r.source
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, other := range s.byStamp[stampOf(info)] {
		f := s.known[other]
		if other == path || f.at.Place.Lines == aliasLines {
			continue
		}
		same := f.open != nil && os.SameFile(f.open, info)
		if f.at.Place.Offset > 0 {
			// An equal file beside the known one is a file of its own.
			if now, statErr := os.Stat(other); errors.Is(statErr, fs.ErrNotExist) || statErr == nil && os.SameFile(now, info) {
				same, err = s.begins(path, f.at.Place)
			}
		}
		if same || err != nil {
			return other, f.at, err
		}
	}
	s.remember(path, &knownFile[T]{reader: r, at: position{Size: info.Size(), Modified: stampOf(info).modified}, open: info})
	return "", position{}, nil
}
