// SPDX-License-Identifier: Apache-2.0

package files

// This file identifies files by their contents, so that a log keeps its identity when it is rotated, compressed or appended to.
//
// A split is one version of a file: its path, its size and its time of modification. The checksum of its first line, or in CSV of its
// second, is its head and chooses the task. All versions of a file under all its names therefore go to one task, whose checkpoints have all
// that was read of it. The head must depend on nothing but the file's bytes: an upgrade may change the options and the type of the records.
//
// Release 0.3.0 and earlier ones chose the task by the path, and their splits are only paths. Tasks in different processes cannot exchange
// what they have read, so a source that such a release has started keeps that rule.

import (
	"bufio"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"path/filepath"
	"strings"
	"sync"
	"unicode"

	"github.com/gust-stream/gust/dataflow"
)

type stamp struct{ size, modified int64 }

func stampOf(info fs.FileInfo) stamp { return stamp{info.Size(), info.ModTime().UnixNano()} }

func (p position) stamp() stamp { return stamp{p.Size, p.Modified} }

// version is what the ID of a split says.
type version struct {
	path string
	// exact is false if the ID is only the path.
	exact bool
	stamp stamp
	// head is 0 for a file without a record. above is the number of lines before the head, apart from blank ones.
	head  uint32
	above int
	// first is the checksum of the first record below the titles of a CSV file, or of the first line that does not begin with "#". It is 0 if
	// that is the head. It depends on the type of the records, so it chooses no task, and only tells apart two files with one head.
	first uint32
	// displaces is the head of the file that had the path before, if the split is only a notice to that file's task (reuse.go).
	displaces uint32
}

// differs reports whether two files begin with different records.
func (v version) differs(other version) bool {
	return v.head != other.head || v.first != 0 && other.first != 0 && v.first != other.first
}

// versionFormat follows the path in an ID. A dataflow shows an ID only up to a zero byte.
const versionFormat = "%x/%x/%d/%d/%d"

func (v version) id() string {
	if !v.exact {
		return v.path
	}
	id := v.path + "\x00" + fmt.Sprintf(versionFormat, v.head, v.first, v.above, v.stamp.size, v.stamp.modified)
	if v.displaces != 0 {
		id += fmt.Sprintf("\x00%x", v.displaces)
	}
	return id
}

func (s *source[T]) parseVersion(id string) (v version, err error) {
	var rest string
	v.path, rest, v.exact = strings.Cut(id, "\x00")
	if v.exact {
		own, displaced, isNotice := strings.Cut(rest, "\x00")
		_, err = fmt.Sscanf(own, versionFormat, &v.head, &v.first, &v.above, &v.stamp.size, &v.stamp.modified)
		if isNotice && err == nil {
			_, err = fmt.Sscanf(displaced, "%x", &v.displaces)
		}
		if err != nil {
			return v, dataflow.Halt(errors.New("its ID in the checkpoint is damaged, or was written by a newer version of gust"))
		}
	}
	if v.exact && v.above != s.aboveHead {
		return v, dataflow.Halt(errors.New("the source has changed between CSV and lines, so it would not recognize the files that it has read; " +
			"move those away, and rename the source"))
	}
	return v, nil
}

func numberOf(path string) uint64 { return uint64(crc32.ChecksumIEEE([]byte(path))) }

// heads has the last version that was seen at each path, because to find a head reads the file.
type heads struct {
	mu   sync.Mutex
	seen map[string]version
}

// versionAt returns the version of the file that a listing has found. The file may have been replaced since.
func (s *source[T]) versionAt(path string, info fs.FileInfo) (version, error) {
	s.heads.mu.Lock()
	defer s.heads.mu.Unlock()
	if v, ok := s.heads.seen[path]; ok && v.stamp == stampOf(info) {
		return v, nil
	}
	v := version{path: path, exact: true, stamp: stampOf(info), above: s.aboveHead}
	t, err := openText(path, nil)
	if err == nil {
		v.stamp = stampOf(t.info)
		v.head, err = headOf(t, v.above)
		err = errors.Join(err, t.file.Close())
	}
	_, passing := errors.AsType[*fs.PathError](err)
	switch {
	case errors.Is(err, errUnstable), passing:
		return v, err
	case err != nil: // Every process finds the same fault, and the task that reads the file reports it.
		v.head = max(uint32(numberOf(path)), 1)
	default:
		v.first = s.firstBelowTitles(path, v.stamp)
		s.heads.seen[path] = v
	}
	return v, nil
}

// firstBelowTitles returns version.first, or 0 if the file no longer has the given stamp. The task that reads the file reports any fault.
func (s *source[T]) firstBelowTitles(path string, listed stamp) uint32 {
	t, err := openText(path, s.encoding)
	if err != nil {
		return 0
	}
	defer t.file.Close() //nolint:errcheck // it was only read
	in, err := newScanner(io.LimitReader(t, maxHead), s.maxRecord)
	if err != nil || stampOf(t.info) != listed {
		return 0
	}
	layout, err := s.begin(in)
	isBelow := layout.titles > 0
	for err == nil {
		var r record
		r, err = in.next()
		switch {
		case err != nil, len(r.data) == 0, layout.skip != nil && layout.skip(r.data):
		case s.aboveHead == 0 && r.data[0] == '#': // The logs of IIS and Zeek begin with such lines.
			isBelow = true
		case isBelow:
			return max(crc32.ChecksumIEEE(r.data), 1)
		default:
			return 0
		}
	}
	return 0
}

// maxHead is the most bytes that are read to find a head.
const maxHead = 1 << 20

func headOf(text io.Reader, above int) (uint32, error) {
	in := bufio.NewReader(io.LimitReader(text, maxHead))
	var line []byte
	for {
		c, err := in.ReadByte()
		atEnd := errors.Is(err, io.EOF)
		switch {
		case err == nil && c != '\n' && c != '\r':
			line = append(line, c)
			continue
		case err != nil && !atEnd:
			return 0, damaged(err)
		case trimLine(line) == nil:
		case above == 0:
			return max(crc32.ChecksumIEEE(trimLine(line)), 1), nil
		default:
			above--
		}
		if atEnd {
			return 0, nil
		}
		line = line[:0]
	}
}

// keepOnly forgets the paths that a listing no longer has.
func (h *heads) keepOnly(found map[string]fs.FileInfo) {
	h.mu.Lock()
	defer h.mu.Unlock()
	for path := range h.seen {
		if found[path] == nil {
			delete(h.seen, path)
		}
	}
}

// stemOf returns the part of a path that a rotation keeps. "app.log" may become "app.log.1", "app.1.log" or "app-2030-01-02.log.gz".
func stemOf(path string) string {
	extension := filepath.Ext(path)
	if strings.ContainsFunc(extension, unicode.IsDigit) || extension == filepath.Base(path) {
		return path
	}
	return strings.TrimSuffix(path, extension)
}

// seriesOf returns the stem of a path without the number that changes with each rotation. That of "app.log.1" is "app.log".
func seriesOf(path string) string {
	stem := stemOf(path)
	if series, isNumbered := strings.CutSuffix(strings.TrimRight(stem, "0123456789"), "."); isNumbered {
		return series
	}
	return stem
}

// stemsOf returns the stems of all paths of which a path may be a rotation. One of them is its own.
func stemsOf(path string) []string {
	stems := []string{path}
	start := len(path) - len(filepath.Base(path))
	for i, c := range path[start:] {
		if i > 0 && !unicode.IsLetter(c) && !unicode.IsDigit(c) {
			stems = append(stems, path[:start+i])
		}
	}
	return stems
}
