// SPDX-License-Identifier: Apache-2.0

package files

// This file finds out how much of a file the tasks of this process have read already, whatever has become of its path.
//
// A file continues a known one if it begins with all the text that was read of that, and one of these holds:
//   - It has the same path, which no other file has had in between, or that path with ".gz" and no further text.
//   - The text has left its path, and the file has the same time of modification and no further text. A rename and gzip keep that time.
//   - The text has left its path, the file's name is a rotation of that path, and the file has grown or been compressed, or another has
//     taken the path.
//
// An equal file beside the known one is thus a file of its own, and so is one that arrives after the known one was deleted.

import (
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strings"

	"golang.org/x/text/encoding"

	"github.com/gust-stream/gust/dataflow"
)

// knownFile is a split that has been begun.
type knownFile[T any] struct {
	reader *reader[T]
	path   string
	// head, first and displaces are those of its version. Each is 0 if it is unknown.
	displaces uint32
	head      uint32
	first     uint32
	// listed is its time of modification when it was found at the path. It may have been read later, and under another name.
	listed   int64
	at       position
	finished bool
}

// clue is a key under which known files are found. It has a path, or else a head with a stem or with a time of modification.
type clue struct {
	path, stem string
	modified   int64
	head       uint32
}

// remember adds a file, or indexes it again after its position has changed. It needs s.mu.
func (s *source[T]) remember(f *knownFile[T]) {
	clues := []clue{{path: f.path}, {stem: stemOf(f.path), head: f.head}, {stem: seriesOf(f.path), head: f.head}, {modified: f.at.Modified, head: f.head}}
	for _, c := range clues {
		if s.known[c] == nil {
			s.known[c] = map[*knownFile[T]]bool{}
		}
		s.known[c][f] = true
	}
	s.noteNewest(f)
}

// note records how far a split has been read. f is nil unless the split is known already.
func (r *reader[T]) note(f *knownFile[T], v version, at position, finished bool) *knownFile[T] {
	r.source.mu.Lock()
	defer r.source.mu.Unlock()
	if f == nil {
		f = &knownFile[T]{reader: r, path: v.path, head: v.head, first: v.first, displaces: v.displaces, listed: v.stamp.modified}
	}
	f.at = at
	f.finished = finished
	r.source.remember(f)
	return f
}

// forget leaves it to the next reader's checkpoint to say which files are known.
func (r *reader[T]) forget() {
	s := r.source
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.tasks, r.task.Index)
	clear(s.checked)
	maps.DeleteFunc(s.newest, func(_ beginning, f *knownFile[T]) bool { return f.reader == r })
	maps.DeleteFunc(s.known, func(_ clue, files map[*knownFile[T]]bool) bool {
		maps.DeleteFunc(files, func(f *knownFile[T], _ bool) bool { return f.reader == r })
		return len(files) == 0
	})
}

// prefix says whether a file begins with the text that was read up to a place, and whether it has more.
type prefix struct{ matches, grown bool }

// compare reads a file once for all places, which must be sorted by their offsets.
func compare(path string, fallback encoding.Encoding, places ...place) (_ []prefix, err error) {
	t, err := openText(path, fallback)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, t.file.Close()) }()
	results := make([]prefix, len(places))
	sum := crc32.NewIEEE()
	var offset int64
	for i, p := range places {
		n, err := io.Copy(sum, io.LimitReader(t, p.Offset-offset))
		if err != nil {
			return nil, damaged(err)
		}
		offset += n
		results[i].matches = offset == p.Offset && sum.Sum32() == p.Sum
	}
	more, err := io.Copy(io.Discard, io.LimitReader(t, 1))
	if err != nil {
		return nil, damaged(err)
	}
	for i, p := range places {
		results[i].grown = offset+more > p.Offset
	}
	return results, nil
}

// begins reports whether a file begins with the text that was read up to a place.
func (s *source[T]) begins(path string, read place) (bool, error) {
	results, err := compare(path, s.encoding, read)
	return err == nil && results[0].matches, err
}

// candidates returns the known files that a file may continue, by the offsets that they have reached. names has its paths. It needs s.mu.
func (s *source[T]) candidates(v version, names ...string) []*knownFile[T] {
	found := map[*knownFile[T]]bool{}
	for _, head := range []uint32{v.head, 0} {
		maps.Copy(found, s.known[clue{modified: v.stamp.modified, head: head}])
		for _, name := range names {
			for _, stem := range stemsOf(name) {
				maps.Copy(found, s.known[clue{stem: stem, head: head}])
			}
		}
	}
	maps.DeleteFunc(found, func(f *knownFile[T], _ bool) bool { return f.finished && f.at.Place.Offset == 0 })
	return slices.SortedFunc(maps.Keys(found), func(a, b *knownFile[T]) int {
		return cmp.Or(cmp.Compare(a.at.Place.Offset, b.at.Place.Offset), cmp.Compare(a.at.Place.Lines, b.at.Place.Lines), strings.Compare(a.path, b.path))
	})
}

// predecessor returns the known file of which the file v continues the most text, or nil. If that one is not finished, the answer is still
// open. listedAs is the path under which v was listed, and self is its own entry if it has one. It needs s.mu.
func (s *source[T]) predecessor(v version, listedAs string, self *knownFile[T]) (_ *knownFile[T], grown bool, err error) {
	candidates := slices.DeleteFunc(s.candidates(v, v.path, listedAs), func(f *knownFile[T]) bool { return f == self })
	if len(candidates) == 0 {
		return nil, false, nil
	}
	info, err := os.Stat(v.path)
	if err != nil {
		return nil, false, err
	}
	isOwn := func(f *knownFile[T]) bool { return f.path == v.path || f.path == listedAs }
	candidates = slices.DeleteFunc(candidates, func(f *knownFile[T]) bool {
		if isOwn(f) {
			return f.path == v.path && s.wasDisplaced(f, v)
		}
		if v.path == f.path+".gz" {
			return false
		}
		there, err := os.Stat(f.path)
		return err == nil && stampOf(there) == f.at.stamp() && !os.SameFile(there, info)
	})
	var places []place
	for _, f := range candidates {
		if !f.finished {
			return f, false, nil
		}
		places = append(places, f.at.Place)
	}
	if places == nil {
		return nil, false, nil
	}
	results, err := compare(v.path, s.encoding, places...)
	for i := len(results) - 1; i >= 0 && err == nil; i-- {
		f := candidates[i]
		result := results[i]
		if !result.matches && s.encoding != nil && f.at.Modified == v.stamp.modified {
			result.matches = isUndecoded(v.path, f.at.Place)
			result.grown = false
		}
		continues := result.matches
		if continues && !isOwn(f) {
			continues, err = s.hasMoved(f, v, info, result.grown)
		}
		if continues {
			return f, result.grown, err
		}
	}
	return nil, false, err
}

// isUndecoded reports whether a file has exactly the text that was read up to a place before the source got the option Encoding.
func isUndecoded(path string, read place) bool {
	results, err := compare(path, nil, read)
	return err == nil && results[0].matches && !results[0].grown
}

// hasMoved applies the last two rules to a file v that begins with the text of f.
func (s *source[T]) hasMoved(f *knownFile[T], v version, info fs.FileInfo, grown bool) (bool, error) {
	renamed := f.at.Modified == v.stamp.modified && !grown
	rotated := slices.Contains(stemsOf(v.path), stemOf(f.path))
	renumbered := slices.Contains(stemsOf(v.path), seriesOf(f.path))
	compressed := strings.HasSuffix(v.path, ".gz") && !strings.HasSuffix(f.path, ".gz")
	there, err := os.Stat(f.path)
	switch {
	case v.path == f.path+".gz" && !grown: // The original is removed only afterwards.
		return true, nil
	case errors.Is(err, fs.ErrNotExist):
		return renamed || rotated && grown || (rotated || renumbered) && compressed, nil
	case err != nil:
		return false, err
	case os.SameFile(there, info):
		return true, nil
	case !renamed && !rotated && !renumbered:
		return false, nil
	}
	stays, err := s.begins(f.path, f.at.Place)
	return !stays && err == nil, err
}

// wasRead reports whether a version that no longer exists was only another name of a file that has been read.
func (s *source[T]) wasRead(v version) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slices.ContainsFunc(s.candidates(v), func(f *knownFile[T]) bool {
		if !f.finished || f.head != v.head || f.at.stamp() != v.stamp {
			return false
		}
		there, err := os.Stat(f.path)
		return err != nil || stampOf(there) != v.stamp
	})
}

// latestAt returns the known file that was last at a path, or nil, and whether any had the given stamp. It needs s.mu.
func (s *source[T]) latestAt(path string, now stamp) (latest *knownFile[T], unchanged bool) {
	for f := range s.known[clue{path: path}] {
		unchanged = unchanged || f.at.stamp() == now
		if latest == nil || cmp.Or(cmp.Compare(f.at.Modified, latest.at.Modified), cmp.Compare(f.at.Place.Offset, latest.at.Place.Offset)) > 0 {
			latest = f
		}
	}
	return latest, unchanged
}

// checkEdit halts the job if v is an edited form of the file f that was read at its path, because its new records cannot be told from the
// old ones. A file with another first record is a new one, and so is any file whose predecessor has another name now. It needs s.mu.
func (s *source[T]) checkEdit(f *knownFile[T], v version) error {
	read := version{path: f.path, exact: f.head != 0, stamp: f.at.stamp(), head: f.head, first: f.first}
	if !f.finished || f.at.Place.Offset == 0 || v.head == 0 || read.exact && read.differs(v) || s.checked[v.path] == v.stamp {
		return nil
	}
	same, err := s.begins(v.path, f.at.Place)
	if err == nil && !same {
		var moved string
		moved, err = s.search(read, f.at)
		same = moved != ""
	}
	if err != nil {
		return fmt.Errorf("compare %s with what was read: %w", v.path, err)
	}
	if same {
		s.checked[v.path] = v.stamp
		return nil
	}
	change := fmt.Sprintf("it had %d bytes, and now has %d", f.at.Size, v.stamp.size)
	if f.at.Size == v.stamp.size {
		change = "it has the same size, but other contents"
	}
	return dataflow.Halt(fmt.Errorf("the file %s has changed since it was read: %s; "+
		"put its new records into a file with a new name, and remove this one or undo the change", v.path, change))
}

// reviewNames concerns a source whose tasks are chosen by the paths. It reports the files of this task that are also listed under a path
// which a task of another process reads. It needs s.mu.
func (r *reader[T]) reviewNames() {
	s := r.source
	if s.byContents || len(s.tasks) >= r.task.Count {
		return
	}
	own := map[stamp][]string{}
	var foreign []string
	for path, info := range s.listed {
		switch task := int(numberOf(path) % uint64(r.task.Count)); {
		case task == r.task.Index:
			own[stampOf(info)] = append(own[stampOf(info)], path)
		case !s.tasks[task] && r.reviewed[path] != stampOf(info) && info.Size() > 0:
			foreign = append(foreign, path)
			r.reviewed[path] = stampOf(info)
		}
	}
	for _, path := range foreign {
		if earlier := r.ownNameOf(path, own[stampOf(s.listed[path])]); earlier != "" {
			r.warn(fmt.Errorf("the file %s is another name of %s and belongs to another worker, so its records may be read twice; an earlier "+
				"release has started this source, so give it dataflow.Tasks(1), or move the files that were read and rename it", path, earlier))
		}
	}
}

// ownNameOf returns the path under which this task reads a listed file, or "". links has its own paths with that file's stamp.
func (r *reader[T]) ownNameOf(path string, links []string) string {
	s := r.source
	info := s.listed[path]
	if i := slices.IndexFunc(links, func(link string) bool { return os.SameFile(s.listed[link], info) }); i >= 0 {
		return links[i]
	}
	v, err := s.versionAt(path, info)
	if err != nil {
		return "" // the task that has the file reports it
	}
	f, _, err := s.predecessor(v, path, nil)
	if err != nil || f == nil || f.reader != r || !f.finished && f.at.stamp() != v.stamp {
		return ""
	}
	return f.path
}
