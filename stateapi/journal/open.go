// SPDX-License-Identifier: Apache-2.0

// This file opens a journal, and distinguishes a tail that a crash has torn from damage to durable records.

package journal

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/internal/disk/wal"
	"github.com/gust-stream/gust/internal/sys/platform"
	"github.com/gust-stream/gust/stateapi"
)

// Open opens the journal in dir, and creates the directory if necessary. The caller must keep other processes
// out.
//
// Of the records that were appended but not synced before a crash, Open keeps a prefix, which may be empty. It
// writes that prefix again and syncs it before it returns, because the caller will act on those records and a
// second crash must not lose them.
func Open(dir string, o Options, log *zap.Logger) (*Journal, error) {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, fmt.Errorf("open journal: %w", err)
	}
	j := &Journal{dir: dir, fileSize: o.FileSize, log: log, fdatasync: platform.SyncData}
	if j.fileSize == 0 {
		j.fileSize = DefaultFileSize
	}
	if err := j.open(o.Start); err != nil {
		for _, f := range j.files {
			if f.f != nil {
				err = errors.Join(err, f.f.Close())
			}
		}
		if j.mark != nil {
			err = errors.Join(err, j.mark.Close())
		}
		return nil, err
	}
	return j, nil
}

func (j *Journal) open(start uint64) error {
	marked, err := j.readMark()
	if err != nil {
		return err
	}
	if err := j.list(); err != nil {
		return err
	}
	if len(j.files) == 0 {
		if marked > start {
			return fmt.Errorf("journal %s has no files, only a mark: %w", j.dir, stateapi.ErrCorrupt)
		}
		f, err := j.create(1, start)
		if err != nil {
			return err
		}
		j.files = []*file{f}
	}
	end, durable, err := j.findEnd(marked)
	if err != nil {
		return err
	}
	if end > durable {
		if err := j.rewrite(durable, end); err != nil {
			return err
		}
		// The kernel may have dropped a page between the two reads, and the disk's older content has then been written.
		if end, _, err = j.findEnd(marked); err != nil {
			return err
		}
	}
	if err := j.cut(end); err != nil {
		return err
	}
	j.end, j.synced = end, end
	_, _ = j.mark.WriteAt(newMark(end), 0) // a failure leaves an older mark, which is harmless
	return nil
}

// Removed reports whether the current file or the mark has been deleted. A later Open would then not find the
// appended records.
func (j *Journal) Removed() bool {
	j.mu.Lock()
	current := j.files[len(j.files)-1]
	j.mu.Unlock()
	_, markErr := os.Lstat(filepath.Join(j.dir, markName))
	_, err := os.Lstat(current.path)
	j.mu.Lock()
	defer j.mu.Unlock()
	return errors.Is(markErr, fs.ErrNotExist) || errors.Is(err, fs.ErrNotExist) && current == j.files[len(j.files)-1]
}

func (j *Journal) readMark() (uint64, error) {
	f, err := regularfile.OpenFile(filepath.Join(j.dir, markName), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return 0, fmt.Errorf("open journal: %w", err)
	}
	j.mark = f
	b, err := io.ReadAll(io.LimitReader(f, markSize))
	if err != nil {
		return 0, fmt.Errorf("read %s: %w", f.Name(), err)
	}
	return parseMark(b), nil
}

// list finds the journal's files, and removes one that was created in advance but never used.
func (j *Journal) list() error {
	entries, err := os.ReadDir(j.dir)
	if err != nil {
		return fmt.Errorf("open journal: %w", err)
	}
	for _, e := range entries {
		number, ok := fileNumber(e.Name())
		if !ok {
			continue
		}
		f := &file{path: filepath.Join(j.dir, e.Name()), number: number}
		if f.start, err = readStart(f.path); err != nil {
			return err
		}
		if f.start != unused {
			j.files = append(j.files, f)
			continue
		}
		if err := os.Remove(f.path); err != nil {
			return fmt.Errorf("open journal: %w", err)
		}
	}
	slices.SortFunc(j.files, func(a, b *file) int { return cmp.Compare(a.number, b.number) })
	for i := 1; i < len(j.files); i++ {
		a, b := j.files[i-1], j.files[i]
		if b.number != a.number+1 || b.start < a.start {
			return fmt.Errorf("journal %s: %s does not follow %s: %w",
				j.dir, fileName(b.number), fileName(a.number), stateapi.ErrCorrupt)
		}
	}
	return nil
}

// readStart returns the position of a file's first record. If the header is damaged, it takes the position from
// that record. A file that has neither, and is too short or all zeros, was still unused at the crash.
func readStart(path string) (uint64, error) {
	f, err := regularfile.Open(path)
	if err != nil {
		return 0, fmt.Errorf("open journal: %w", err)
	}
	defer f.Close() //nolint:errcheck // only read from
	b := make([]byte, headerSize+headSize)
	n, err := io.ReadFull(f, b)
	if err != nil && !short(err) {
		return 0, fmt.Errorf("read %s: %w", path, err)
	}
	start, err := parseHeader(b[:min(n, headerSize)])
	if err == nil {
		return start, nil
	}
	if newer, ok := errors.AsType[*versionError](err); ok {
		return 0, fmt.Errorf("%s: %w", path, newer)
	}
	if n < len(b) {
		return unused, nil
	}
	h, ok := parseHead(b[headerSize:], 0, unused)
	if !ok {
		if wal.Blank(b) {
			return unused, nil
		}
		return 0, fmt.Errorf("%s, offset 0: %w", path, err)
	}
	return h.position, nil
}

// findEnd returns the position at which the journal ends. The journal is known to have been durable up to the
// mark, and up to the highest synced position in any record's head. An unreadable range before that point is
// damage, and stays for Read to report. The first unreadable range after it was torn by a crash, and ends the
// journal. It also returns that point.
func (j *Journal) findEnd(marked uint64) (end, durable uint64, _ error) {
	first := 0
	for i, f := range j.files {
		if f.start <= marked {
			first = i
		}
	}
	last := j.files[len(j.files)-1]
	info, err := os.Stat(last.path)
	if err != nil {
		return 0, 0, fmt.Errorf("open journal: %w", err)
	}
	limit := last.start + uint64(max(info.Size()-headerSize, 0))
	r := &reader{spans: spansOf(j.files[first:], 0, limit), position: j.files[first].start, reuse: true}
	if len(r.spans) > 0 {
		r.position = r.spans[0].start
	}
	defer r.close()
	durable = max(marked, j.files[0].start)
	end = j.files[first].start
	var torn []uint64
	for {
		record, err := r.next()
		damage, damaged := errors.AsType[*DamageError](err)
		switch {
		case damaged:
			torn = append(torn, damage.Start)
		case errors.Is(err, io.EOF):
			torn = slices.DeleteFunc(torn, func(p uint64) bool { return p < durable })
			if len(torn) > 0 {
				end = min(end, torn[0])
			}
			return max(end, durable), durable, nil
		case err != nil:
			return 0, 0, err
		default:
			durable, end = max(durable, r.synced), record.End
		}
	}
}

// cut removes everything after end, syncs the remaining files, and leaves the last one open for writing.
func (j *Journal) cut(end uint64) error {
	for len(j.files) > 1 && j.files[len(j.files)-1].start > end {
		last := j.files[len(j.files)-1]
		if err := os.Remove(last.path); err != nil {
			return fmt.Errorf("cut journal: %w", err)
		}
		j.files = j.files[:len(j.files)-1]
	}
	last := j.files[len(j.files)-1]
	if last.f == nil {
		f, err := wal.Open(last.path, 0)
		if err != nil {
			return fmt.Errorf("open journal: %w", err)
		}
		last.f = f
	}
	size := int64(end-last.start) + headerSize
	info, err := last.f.Stat()
	if err != nil {
		return fmt.Errorf("open journal: %w", err)
	}
	last.allocated = min(info.Size(), size)
	// Records that were never synced may have survived. The caller will act on them, so make them durable.
	if err := errors.Join(wal.Cut(last.f, last.allocated), regularfile.SyncDir(j.dir)); err != nil {
		return fmt.Errorf("open journal: %w", err)
	}
	for _, f := range j.files[:len(j.files)-1] {
		if err := syncFile(f.path); err != nil {
			return err
		}
	}
	return nil
}

func syncFile(path string) error {
	f, err := regularfile.OpenFile(path, os.O_RDWR, 0)
	if err != nil {
		return fmt.Errorf("open journal: %w", err)
	}
	if err := errors.Join(f.Sync(), f.Close()); err != nil {
		return fmt.Errorf("open journal: %w", err)
	}
	return nil
}
