// SPDX-License-Identifier: Apache-2.0

package files

// This file opens the file of a split at the place where its unread records begin, and limits the files that a task has open.

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow"
)

const (
	// maxReading is the number of files beyond which a task begins no other. Those that wait in event time do not count, because a file
	// that has not been begun holds back all windows. maxOpen limits all of them.
	maxReading = 4
	maxOpen    = 64
	// retryAfter is how soon a file is tried again that waits for another name of it, or that has changed while it was opened.
	retryAfter = 100 * time.Millisecond
)

// Yield is called when the file is skipped because it is ahead of others in event time.
func (f *fileReader[T]) Yield(bool) { f.yields = true }

// hasRoom reports whether a file may be opened. To make room, it closes one that waits and is cheap to open again.
func (r *reader[T]) hasRoom(begun bool) (bool, error) {
	reading := 0
	var idle *fileReader[T]
	for f := range r.open {
		if !f.yields {
			reading++
		} else if f.text.plain || f.scanner.at.Offset <= maxStep {
			idle = f
		}
	}
	switch {
	case reading >= maxReading && !begun:
		return false, nil
	case len(r.open) < maxOpen:
		return true, nil
	case idle == nil:
		return false, nil
	}
	return true, idle.close()
}

// start opens the file, unless it has to wait or has nothing to read. In the last case it ends the split.
func (f *fileReader[T]) start(out output[T]) error {
	if f.displaces != 0 {
		return f.takeNotice(out)
	}
	s := f.reader.source
	begun := f.saved.Place.Offset > 0
	out.SetBacklog(1) // This keeps a file that waits for its turn from counting as idle.
	if room, err := f.reader.hasRoom(begun); !room || err != nil {
		return err
	}
	path, verified, err := s.locate(f.version, f.saved)
	if errors.Is(err, errReplaced) && s.watch == 0 { // No later listing would find the file that is there now.
		path = f.path
		err = f.checkReplacement()
	}
	if gone := errors.Is(err, errReplaced) || errors.Is(err, fs.ErrNotExist); gone && !begun && f.exact {
		return f.abandon(out, err)
	} else if err != nil {
		return err
	}
	if err := f.open(path); err != nil {
		return err
	}
	if !begun {
		if proceed, err := f.claim(out, path); !proceed || err != nil {
			return err
		}
		verified = true
	}
	f.resume(verified)
	return nil
}

// abandon ends the split of a file that has disappeared before it was begun, unless it was removed with unread records.
func (f *fileReader[T]) abandon(out output[T], cause error) error {
	if errors.Is(cause, errReplaced) {
		if err := f.checkReplacement(); err != nil {
			return err
		}
	} else if f.hasUnreadRecords() {
		return cause
	}
	return f.end(out)
}

func (f *fileReader[T]) hasUnreadRecords() bool {
	return f.head != 0 && !f.reader.source.wasRead(f.version)
}

// checkReplacement returns nil if the job may go on without the file that was listed.
func (f *fileReader[T]) checkReplacement() error {
	switch {
	case !f.hasUnreadRecords():
	case f.reader.source.skipsReplaced:
		f.reader.warn(fmt.Errorf("the file %s was replaced before it was read, so its records are lost", f.path))
	default:
		return dataflow.Halt(errors.New("the file was replaced before it was read; put it back, or give the source the option files.SkipReplaced " +
			"to continue without its records"))
	}
	return nil
}

func (f *fileReader[T]) open(path string) (err error) {
	s := f.reader.source
	if f.text, err = openText(path, s.encoding); err != nil {
		return err
	}
	f.reader.open[f] = true
	f.catchingUp = true
	if f.scanner, err = newScanner(f.text.Reader, s.maxRecord); err != nil {
		return err
	}
	if s.watch > 0 {
		f.scanner.isGrowing = f.isGrowing
	}
	f.layout, err = s.begin(f.scanner)
	return err
}

// isGrowing reports whether the file has been appended to since it was listed. A later listing then has a split for the rest.
func (f *fileReader[T]) isGrowing() bool {
	listed := f.stamp
	if !f.exact {
		listed = stampOf(f.text.info)
	}
	now, err := os.Stat(f.path)
	return err == nil && f.text.plain && os.SameFile(now, f.text.info) && now.Size() > listed.size
}

// claim makes the open file known, and moves its position past what was read under another name or in an earlier version. It closes the file
// and returns false if nothing is left, or if that is not certain yet.
func (f *fileReader[T]) claim(out output[T], path string) (proceed bool, err error) {
	s := f.reader.source
	v, err := s.versionAt(path, f.text.info)
	if err != nil {
		return false, err
	}
	at := position{Size: f.text.info.Size(), Modified: stampOf(f.text.info).modified}
	s.mu.Lock()
	var earlier knownFile[T]
	found, grown, err := s.predecessor(v, f.path, f.known)
	if found != nil {
		earlier = *found
	}
	// The comparisons go by the path, so they are void if that has got another file meanwhile.
	now, statErr := os.Stat(path)
	isReplaced := s.watch > 0 && f.exact && v.differs(f.version)
	waits := found != nil && !earlier.finished || statErr != nil || !os.SameFile(now, f.text.info) || isReplaced
	if err == nil && !waits && f.known == nil {
		f.known = &knownFile[T]{reader: f.reader, path: f.path, head: v.head, first: v.first, listed: f.stamp.modified, at: at}
		s.remember(f.known)
	}
	s.mu.Unlock()
	switch {
	case err != nil:
		return false, err
	case waits:
		out.RetryAfter(retryAfter)
		return false, f.close()
	case found == nil:
		f.warnOfCopy(v)
		f.warnOfLostName(v)
		return true, nil
	}
	at.Place = earlier.at.Place
	at.Place.Lines = max(at.Place.Lines, 0) // Earlier releases stored -1 for another name of a file.
	f.saved = at
	if grown {
		return true, f.checkSeam()
	}
	f.reader.task.Log.Debug("skipping a file that has been read", zap.String("file", f.path), zap.String("earlier", earlier.path))
	return false, f.end(out)
}

// checkSeam warns if the earlier version of a file has ended within a line.
func (f *fileReader[T]) checkSeam() error {
	var seam [2]byte
	if !f.text.plain || f.saved.Place.Skipping {
		return nil
	}
	if _, err := f.text.file.ReadAt(seam[:], f.saved.Place.Offset-1); err != nil {
		return fmt.Errorf("%w: %w", errUnstable, err)
	}
	if isBreak := func(c byte) bool { return c == '\n' || c == '\r' }; !isBreak(seam[0]) && !isBreak(seam[1]) {
		f.warnOfSeam(f.saved.Place)
	}
	return nil
}

// resume goes to the saved place directly if it can. verified says that the file is known to have the text before it.
func (f *fileReader[T]) resume(verified bool) {
	switch {
	case f.saved.Place.Offset <= f.scanner.at.Offset && verified, f.saved.Place.Offset == 0:
		f.catchingUp = false
		if f.layout.titles > 0 {
			f.reader.task.Log.Info("skipping the lines above a header", zap.String("file", f.path), zap.Int("lines", f.layout.titles))
		}
	case f.text.plain && (verified || stampOf(f.text.info) == f.saved.stamp()):
		f.text.seek(f.saved.Place.Offset)
		f.scanner.jump(f.text.Reader, f.saved.Place)
		f.catchingUp = false
	}
}

func (f *fileReader[T]) end(out output[T]) (err error) {
	if f.text != nil {
		err = f.close()
	}
	out.SetBacklog(0)
	out.End()
	f.known = f.reader.note(f.known, f.version, f.saved, true)
	return err
}

func (f *fileReader[T]) close() error {
	file := f.text.file
	f.saved = f.position()
	f.text = nil
	f.scanner = nil
	delete(f.reader.open, f)
	return file.Close()
}
