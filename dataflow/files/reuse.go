// SPDX-License-Identifier: Apache-2.0

package files

// This file handles a name that several files have in turn, and reports the files of which it is uncertain whether they are new.
//
// A file that has the name and the text of an earlier one is new if another file had the name in between. That other file usually has another
// head, and so another task. The listing that finds it therefore adds a second split, a notice, for the task of the file that it displaces. A
// notice has no records, and only stays in that task's checkpoints.

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
)

// isDisplacedBy reports whether the version v at the path of f belongs to another file. One without records may be f while it is rewritten.
func (f *knownFile[T]) isDisplacedBy(v version) bool {
	read := version{head: f.head, first: f.first}
	return f.displaces == 0 && f.head != 0 && v.head != 0 && read.differs(v) && v.stamp.modified > f.listed
}

// wasDisplaced reports whether another file has had the path of f before the version v. It needs s.mu.
func (s *source[T]) wasDisplaced(f *knownFile[T], v version) bool {
	for notice := range s.known[clue{path: f.path}] {
		if f.head != 0 && notice.displaces == f.head && f.listed < notice.listed && notice.listed < v.stamp.modified {
			return true
		}
	}
	return false
}

// takeNotice ends the split of a notice. No file has the size of its position, so it never counts as a version that has been read.
func (f *fileReader[T]) takeNotice(out output[T]) error {
	s := f.reader.source
	var last position
	s.mu.Lock()
	for earlier := range s.known[clue{path: f.path}] {
		if earlier.head == f.displaces && earlier.listed < f.stamp.modified && earlier.at.Modified > last.Modified {
			last = earlier.at
		}
	}
	s.mu.Unlock()
	// The first record may have changed although its text is still there. The task of the new version reports any error.
	if same, _ := s.begins(f.path, last.Place); same && last.Place.Offset > 0 {
		f.warnOfSeam(last.Place)
	}
	f.saved = position{Size: -1, Modified: f.stamp.modified}
	return f.end(out)
}

func (f *fileReader[T]) warnOfSeam(read place) {
	f.reader.warn(fmt.Errorf("line %d of %s was read before it was complete, and so is two records; write whole lines, or give files.Watch "+
		"a longer interval", read.Lines+1, f.path))
}

// warnOfCopy concerns a file v that is read from its start. It may be the copy of a log that a rotation has not truncated yet.
func (f *fileReader[T]) warnOfCopy(v version) {
	s := f.reader.source
	var original knownFile[T]
	s.mu.Lock()
	for _, known := range s.candidates(v, v.path) {
		rotated := known.path != v.path && slices.Contains(stemsOf(v.path), stemOf(known.path))
		if rotated && known.finished && known.head == v.head && v.head != 0 && known.at.Modified <= v.stamp.modified {
			original = *known
		}
	}
	s.mu.Unlock()
	if original.path == "" {
		return
	}
	// The reading reports any error.
	isCopy, _ := s.begins(v.path, original.at.Place)
	if !isCopy {
		return
	}
	if stays, _ := s.begins(original.path, original.at.Place); stays {
		f.reader.warn(fmt.Errorf("the file %s begins with the text of %s, which is still there, so those records are read twice; if it is a "+
			"rotated log, use files.Watch with an interval that is longer than a rotation takes", v.path, original.path))
	}
}

// beginning has the checksums of the first records of a file, as in version.
type beginning struct{ head, first uint32 }

// noteNewest needs s.mu. Only one file is kept for a beginning, because very many files may share it.
func (s *source[T]) noteNewest(f *knownFile[T]) {
	if !f.finished || f.head == 0 || f.displaces != 0 || f.at.Place.Offset == 0 {
		return
	}
	key := beginning{f.head, f.first}
	if last := s.newest[key]; last == nil || last.at.Modified <= f.at.Modified {
		s.newest[key] = f
	}
}

// warnOfLostName concerns a file v that is read from its start. It may be a known file that has grown and then got an unrelated name.
func (f *fileReader[T]) warnOfLostName(v version) {
	s := f.reader.source
	var original knownFile[T]
	s.mu.Lock()
	if known := s.newest[beginning{v.head, v.first}]; known != nil {
		original = *known
	}
	s.mu.Unlock()
	if original.path == "" || original.path == v.path {
		return
	}
	// The cheap checks come first, because the original is usually unchanged. The reading reports any error.
	if there, err := os.Stat(original.path); err == nil && stampOf(there) == original.at.stamp() {
		return
	}
	stays, err := s.begins(original.path, original.at.Place)
	if stays || err != nil && !errors.Is(err, fs.ErrNotExist) {
		return
	}
	results, err := compare(v.path, s.encoding, original.at.Place)
	if err == nil && results[0].matches && results[0].grown {
		f.reader.warn(fmt.Errorf("the file %s begins with the text that was read from %s, but has an unrelated path, so those records are "+
			"read twice; if it is a rotated log, rotate it to a path such as %[2]s.1", v.path, original.path))
	}
}
