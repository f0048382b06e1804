// SPDX-License-Identifier: Apache-2.0

package files

// This file handles a name that several files have in turn, and reports the files of which it is uncertain whether they are new.
//
// A file that has the name and the text of an earlier one is new if another file had the name in between. That other file has another head,
// and so another task. The listing that finds it therefore adds a second split, a notice, for the task of the file that it displaces. A
// notice has no records, and only stays in that task's checkpoints.

import (
	"cmp"
	"fmt"
	"slices"
)

// isDisplacedBy reports whether the version v at the path of f belongs to another file.
func (f *knownFile[T]) isDisplacedBy(v version) bool {
	return f.head != 0 && f.at.Place.Offset > 0 && v.head != f.head && v.stamp.modified > f.listed
}

// wasDisplaced reports whether another file has had the path of f before the version v. It needs s.mu.
func (s *source[T]) wasDisplaced(f *knownFile[T], v version) bool {
	if f.head == 0 {
		return false
	}
	for other := range s.known[clue{path: f.path}] {
		between := f.listed < other.listed && other.listed < v.stamp.modified
		if between && (version{head: f.head, first: f.first}).differs(version{head: other.head, first: other.first}) {
			return true
		}
	}
	return false
}

// takeNotice ends the split of a notice. No file has the size of its position, so it never counts as a version that has been read.
func (f *fileReader[T]) takeNotice(out output[T]) error {
	s := f.reader.source
	var read []place
	s.mu.Lock()
	for earlier := range s.known[clue{path: f.path}] {
		if earlier.head == f.displaces && earlier.at.Place.Offset > 0 {
			read = append(read, earlier.at.Place)
		}
	}
	s.mu.Unlock()
	if len(read) > 0 {
		shortest := slices.MinFunc(read, func(a, b place) int { return cmp.Compare(a.Offset, b.Offset) })
		// The head has changed although the text is still there. The task of the new head reports any error.
		if same, _ := s.begins(f.path, shortest); same {
			f.warnOfSeam(shortest)
		}
	}
	f.saved = position{Size: -1, Modified: f.stamp.modified}
	return f.end(out)
}

func (f *fileReader[T]) warnOfSeam(read place) {
	f.reader.warn(fmt.Errorf("line %d of %s was read before it was complete, and so is two records; write whole lines, or give files.Watch "+
		"a longer interval", read.Lines+1, f.path))
}

// warnOfRewrite concerns a file that is skipped because it has exactly the text of an earlier one.
func (f *fileReader[T]) warnOfRewrite(earlier knownFile[T]) {
	if earlier.path == f.path && earlier.at.Size == f.saved.Size && earlier.at.Modified != f.saved.Modified && f.head != 0 {
		f.reader.warn(fmt.Errorf("the file %s has a new time of modification, but the same contents as when it was read, so it is skipped; "+
			"if its records are new, put them into a file with another name", f.path))
	}
}

// warnOfCopy concerns a file v that is read from its start. It may be the copy of a log that a rotation has not truncated yet.
func (f *fileReader[T]) warnOfCopy(v version) {
	s := f.reader.source
	var original knownFile[T]
	s.mu.Lock()
	for _, known := range s.candidates(v, v.path) {
		rotated := known.path != v.path && slices.Contains(stemsOf(v.path), stemOf(known.path))
		if rotated && known.finished && known.at.Modified <= v.stamp.modified {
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
