// SPDX-License-Identifier: Apache-2.0

// This file implements the journal, which makes the small blobs of a Put durable with a single sync. Put appends one record with all
// its blobs, syncs it, and writes the blobs' own files without syncing them. Load replays all records, so a crash of the machine
// loses nothing. When the journal has grown, the file system is synced and the journal is reset. A replay must not undo a later
// change, so deleting a journaled key appends a record, and changing one first resets the journal.

package blobstore

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"sync"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/disk/wal"
	"github.com/gust-stream/gust/internal/sys/platform"
)

const (
	journalName   = "gust blobs "
	journalHead   = journalName + "1\n"
	recordHead    = 8        // length and CRC-32C of what follows
	maxRecord     = 4 << 20  // a larger Put bypasses the journal
	longJournal   = 4 << 20  // at this size Trim resets the journal
	maxJournal    = 32 << 20 // at this size Put resets it, and waits for the sync
	recordPut     = 'p'
	recordDelete  = 'd'
	journalSuffix = ".journal" // beside the store's directory, which holds only buckets

	// journalAdvice tells the operator how to start without the journal. That works because the blobs' files were written too.
	journalAdvice = "move it away and start again: nothing is lost unless the machine itself crashed since the last submits, " +
		"whose topologies must be submitted again then"
)

type journal struct {
	mu   sync.Mutex  // held from an append until the blobs' files match it; taken before Store.mu
	file *wal.OSFile // nil before Load
	size int64
	keys map[string]bool // keys with a record
	// syncFailed is set while the blobs' files may exist only in the page cache, although the kernel will not write them any more.
	syncFailed bool
}

// stored is one blob of a record.
type stored struct {
	key  string
	meta []byte
	data []byte
}

func encodeRecord(op byte, blobs ...stored) []byte {
	payload := []byte{op}
	for _, b := range blobs {
		for _, part := range [][]byte{[]byte(b.key), b.meta, b.data} {
			payload = binary.BigEndian.AppendUint32(payload, uint32(len(part)))
			payload = append(payload, part...)
		}
	}
	record := binary.BigEndian.AppendUint32(make([]byte, 0, recordHead+len(payload)), uint32(len(payload)))
	record = binary.BigEndian.AppendUint32(record, crc32.Checksum(payload, crc32.MakeTable(crc32.Castagnoli)))
	return append(record, payload...)
}

func decodeRecord(payload []byte) (op byte, blobs []stored, err error) {
	in := bytes.NewBuffer(payload[1:])
	part := func() []byte {
		if head := in.Next(4); len(head) == 4 {
			size := int(binary.BigEndian.Uint32(head))
			if piece := in.Next(size); len(piece) == size {
				return piece
			}
		}
		err = errors.New("a part is longer than its record")
		return nil
	}
	for in.Len() > 0 && err == nil {
		blobs = append(blobs, stored{key: string(part()), meta: part(), data: part()})
	}
	return payload[0], blobs, err
}

// append makes a record durable. The caller holds mu, and calls cut if it then fails to write the blobs' files.
func (j *journal) append(record []byte) error {
	if err := wal.Append(j.file, record, j.size); err != nil {
		return errors.Join(err, j.cut(j.size))
	}
	j.size += int64(len(record))
	return nil
}

// cut durably truncates the journal to size. Unlike the other logs, the journal stays in use after an error, so its size must follow
// the truncation even if the sync fails.
func (j *journal) cut(size int64) error {
	if err := j.file.Truncate(size); err != nil {
		return err
	}
	j.size = size
	return j.file.Sync()
}

// renewJournal makes all files durable and resets the journal. The caller holds the journal's mu.
func (s *Store) renewJournal() error {
	j := &s.journal
	if j.syncFailed {
		if err := s.rewriteJournaled(); err != nil {
			return fmt.Errorf("write the blobs of %s again after a failed sync: %w", j.file.Name(), err)
		}
	}
	err := platform.SyncFileSystem(j.file.File)
	j.syncFailed = err != nil
	if err != nil {
		return fmt.Errorf("sync the file system of %s: %w", j.file.Name(), err)
	}
	if err := j.cut(int64(len(journalHead))); err != nil {
		return fmt.Errorf("reset %s: %w", j.file.Name(), err)
	}
	clear(j.keys)
	return nil
}

// rewriteJournaled replaces the files of the blobs that are in the journal and have not been deleted. The caller holds the journal's mu.
func (s *Store) rewriteJournaled() error {
	text, err := io.ReadAll(io.NewSectionReader(s.journal.file, 0, s.journal.size))
	if err != nil {
		return err
	}
	current := map[string]stored{}
	err = s.replay(text, func(op byte, b stored) error {
		current[b.key] = b
		if op == recordDelete {
			delete(current, b.key)
		}
		return nil
	})
	for _, b := range current {
		if err == nil {
			err = s.redo(recordPut, b)
		}
	}
	return err
}

// Trim resets the journal if it has grown, so that no Put has to wait for a sync of the whole file system.
func (s *Store) Trim() error {
	j := &s.journal
	j.mu.Lock()
	size := j.size
	j.mu.Unlock()
	if size < longJournal {
		return nil
	}
	// This shortens the second sync, which holds the lock. A failure is reported once to each descriptor, so that sync sees it too.
	if dir, err := os.Open(s.dir); err == nil {
		_ = errors.Join(platform.SyncFileSystem(dir), dir.Close())
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	return s.renewJournal()
}

// unjournal resets the journal if it has a record of key, so that a replay cannot undo the next change. The caller holds the journal's mu.
func (s *Store) unjournal(key string) error {
	if !s.journal.keys[key] {
		return nil
	}
	return s.renewJournal()
}

// openJournal opens the journal, replays its records, and resets it.
func (s *Store) openJournal() error {
	j := &s.journal
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.file == nil {
		file, err := wal.Open(s.dir+journalSuffix, os.O_CREATE)
		if err != nil {
			return err
		}
		j.file, j.keys = file, map[string]bool{}
	}
	text, err := io.ReadAll(io.NewSectionReader(j.file, 0, 1<<32))
	if err != nil {
		return err
	}
	if len(text) < len(journalHead) { // new, or its first write was cut short
		return errors.Join(wal.Begin(j.file, []byte(journalHead)), s.renewJournal())
	}
	if head := text[:len(journalHead)]; string(head) != journalHead {
		if version, ours := bytes.CutPrefix(head, []byte(journalName)); ours && version[0] > '1' && version[0] <= '9' {
			return fmt.Errorf("%s is not a journal of this version; if a newer gust wrote it, start that one, else %s", j.file.Name(), journalAdvice)
		}
		s.log.Warn("rewrote the damaged header of the blob store's journal", zap.String("file", j.file.Name()))
		if _, err := j.file.WriteAt([]byte(journalHead), 0); err != nil {
			return err
		}
	}
	if err := s.replay(text, s.redo); err != nil {
		return fmt.Errorf("%s: %w", j.file.Name(), err)
	}
	return s.renewJournal()
}

// replay applies the journal's records. It ignores an incomplete last record, which was never acknowledged. It also skips a damaged
// earlier record, whose blobs still have their files unless the machine crashed as well.
func (s *Store) replay(text []byte, apply func(op byte, b stored) error) error {
	for at := len(journalHead); at+recordHead < len(text); {
		size := int(binary.BigEndian.Uint32(text[at:]))
		end := at + recordHead + size
		if size == 0 || end > len(text) {
			return nil
		}
		payload := text[at+recordHead : end]
		if crc32.Checksum(payload, crc32.MakeTable(crc32.Castagnoli)) != binary.BigEndian.Uint32(text[at+4:]) {
			if end == len(text) {
				return nil
			}
			s.log.Warn("skipped a damaged record in the blob journal", zap.String("file", s.journal.file.Name()), zap.Int("offset", at))
			at = end
			continue
		}
		op, blobs, err := decodeRecord(payload)
		if err != nil {
			return fmt.Errorf("%w: the record at byte %d: %w", ErrDamaged, at, err)
		}
		for _, b := range blobs {
			if err := apply(op, b); err != nil {
				return err
			}
		}
		at = end
	}
	return nil
}

func (s *Store) redo(op byte, b stored) error {
	if err := CheckKey(b.key); err != nil {
		return fmt.Errorf("%w: %w", ErrDamaged, err)
	}
	if op == recordDelete {
		s.release(b.key)
		return s.removeFiles(b.key)
	}
	u, err := s.upload(b.key)
	if err != nil {
		return err
	}
	defer u.Abort()
	u.meta, u.lazy = b.meta, true
	if _, err := u.Write(b.data); err != nil {
		return err
	}
	return errors.Join(u.seal(), u.show())
}

// putJournaled stores blobs through the journal. It writes their temporary files while the record is being synced.
func (s *Store) putJournaled(uploads []*Upload, blobs []stored) error {
	j := &s.journal
	j.mu.Lock()
	defer j.mu.Unlock()
	before := j.size
	appended := make(chan error, 1)
	go func() { appended <- j.append(encodeRecord(recordPut, blobs...)) }()
	sealed := sealAll(uploads, blobs)
	if err := <-appended; err != nil {
		return err
	}
	if sealed != nil {
		return errors.Join(sealed, j.cut(before))
	}
	for _, u := range uploads { // a blob may become visible only after it is in the journal
		if err := u.show(); err != nil {
			return errors.Join(err, j.cut(before))
		}
	}
	for _, b := range blobs {
		j.keys[b.key] = true
	}
	if j.size > maxJournal {
		return s.renewJournal()
	}
	return nil
}

// sealAll writes the contents of uploads to their temporary files.
func sealAll(uploads []*Upload, blobs []stored) error {
	for i, u := range uploads {
		if _, err := u.Write(blobs[i].data); err != nil {
			return err
		}
		if err := u.seal(); err != nil {
			return err
		}
	}
	return nil
}
