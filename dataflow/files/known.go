// SPDX-License-Identifier: Apache-2.0

package files

// This file recognizes the files that the tasks of this process have begun, whatever has become of their paths. A renamed file keeps its
// size and its time of modification, and the checksum in its position confirms it. gzip keeps the time too, and stores the same checksum.
//
// The path decides which task reads a file, and tasks in different processes tell each other nothing. A task can therefore only report
// that one of its files has got a name which belongs to another process.

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/internal/disk/regularfile"
)

// aliasLines, as the number of lines in a position, marks a path that was skipped as another name of a known file.
const aliasLines = -1

type stamp struct{ size, modified int64 }

func stampOf(info fs.FileInfo) stamp { return stamp{info.Size(), info.ModTime().UnixNano()} }

func (p position) stamp() stamp { return stamp{p.Size, p.Modified} }

// zippedStamp identifies a compressed file by the checksum of its text. No file has such a size.
func zippedStamp(sum uint32, modified int64) stamp { return stamp{^int64(sum), modified} }

// stampsOf returns the stamps under which a file may be known.
func stampsOf(path string, info fs.FileInfo) []stamp {
	stamps := []stamp{stampOf(info)}
	if !strings.HasSuffix(path, ".gz") {
		return stamps
	}
	// Whoever reads the file reports its errors.
	if file, err := regularfile.Open(path); err == nil {
		var trailer [8]byte
		_, err := file.ReadAt(trailer[:], info.Size()-int64(len(trailer)))
		if errors.Join(err, file.Close()) == nil {
			stamps = append(stamps, zippedStamp(binary.LittleEndian.Uint32(trailer[:]), stamps[0].modified))
		}
	}
	return stamps
}

type knownFile[T any] struct {
	reader *reader[T]
	at     position
	// open is not nil while a file is being read, and so has no checksum yet.
	open     fs.FileInfo
	finished bool
}

func (f *knownFile[T]) stamps() []stamp {
	switch {
	case f == nil:
		return nil
	case f.finished:
		return []stamp{f.at.stamp(), zippedStamp(f.at.Place.Sum, f.at.Modified)}
	}
	return []stamp{f.at.stamp()}
}

// remember needs s.mu.
func (s *source[T]) remember(path string, f *knownFile[T]) {
	for _, stamp := range f.stamps() {
		if !slices.Contains(s.known[path].stamps(), stamp) {
			s.byStamp[stamp] = append(s.byStamp[stamp], path)
		}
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
	delete(s.tasks, r.task.Index)
	clear(s.byStamp)
	for path, f := range s.known {
		for _, stamp := range f.stamps() {
			s.byStamp[stamp] = append(s.byStamp[stamp], path)
		}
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
	at = position{Size: info.Size(), Modified: stampOf(info).modified}
	if earlier, err = s.earlierName(path, info); earlier != "" {
		at.Place = s.known[earlier].at.Place
	} else {
		s.remember(path, &knownFile[T]{reader: r, at: at, open: info})
	}
	return earlier, at, err
}

// earlierName returns another path under which a file is known, or "". It needs s.mu.
func (s *source[T]) earlierName(path string, info fs.FileInfo) (_ string, err error) {
	for _, stamp := range stampsOf(path, info) {
		for _, other := range s.byStamp[stamp] {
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
				return other, err
			}
		}
	}
	return "", nil
}

// ReviewListing reports the files of this task that are also listed under a path which a task of another process reads. The source's
// task calls it after each listing, once all tasks of the process are open.
func (r *reader[T]) ReviewListing() {
	s := r.source
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.tasks) >= r.task.Count {
		return
	}
	own := map[stamp][]string{}
	var foreign []string
	for path, info := range s.listed {
		switch task := int(numberOf(path) % uint64(r.task.Count)); {
		case task == r.task.Index:
			own[stampOf(info)] = append(own[stampOf(info)], path)
		case !s.tasks[task] && !r.reviewed[path] && info.Size() > 0:
			foreign, r.reviewed[path] = append(foreign, path), true
		}
	}
	for _, path := range foreign {
		info := s.listed[path]
		earlier, err := s.earlierName(path, info)
		if err != nil || earlier != "" && s.known[earlier].reader != r {
			continue // the task that has the file reports it
		}
		links := own[stampOf(info)]
		if i := slices.IndexFunc(links, func(link string) bool { return os.SameFile(s.listed[link], info) }); i >= 0 {
			earlier = links[i]
		}
		if earlier != "" {
			r.warn(fmt.Errorf("the file %s is another name of %s and belongs to another worker, so its records may be read twice; "+
				"move files out of the input instead of renaming them, or give the source dataflow.Tasks(1)", path, earlier))
		}
	}
}
