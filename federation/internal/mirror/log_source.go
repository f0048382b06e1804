// SPDX-License-Identifier: Apache-2.0

// This file ships a journal to a standby.
//
// Only records that are durable here are shipped, at the same positions, and a journal gets a new id each time it is opened. An id
// and a position therefore always mean the same record, and a standby that connects again continues where it has stopped.

package mirror

import (
	"bufio"
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/internal/netio/framing"
	"github.com/gust-stream/gust/stateapi/journal"
)

// writeBuffer is the number of bytes that are written to a stream at once.
const writeBuffer = 60 << 10

// Log describes an item that consists of a journal and one small file, the note.
type Log struct {
	Kind, Name string
	// Dir is the directory of Journal, and FileSize its option of that name.
	Dir      string
	Journal  *journal.Journal
	FileSize int64
	// Start returns the position of the first record that is still needed. It must not exceed the synced position.
	Start func() uint64
	// Note returns the content of the note, which is never empty.
	Note func() []byte
	// Record is the argument of Set.Add, and may be nil.
	Record func(context.Context) error
}

// logSource is the Source of a Log.
type logSource struct {
	Log
	// reading is held for reading while the journal is used. closed is set once it must no longer be.
	reading sync.RWMutex
	closed  bool
}

// AddLog begins to mirror a journal that has just been opened. The Item must be closed before the journal. s may be nil.
func (s *Set) AddLog(l Log) (*Item, error) {
	if s == nil {
		return nil, nil
	}
	ref := Ref{Kind: l.Kind, Name: l.Name, ID: rand.Text()}
	path := filepath.Join(l.Dir, labelFile)
	if err := writeFile(path, label{Ref: ref}); err != nil {
		// A journal must open on a full disk, or it could never be emptied. It can do without an id, but not with an outdated one.
		if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		if err := regularfile.SyncDir(l.Dir); err != nil {
			return nil, err
		}
	}
	source := &logSource{Log: l}
	it := s.Add(ref, source, l.Record)
	it.afterClose = source.close
	return it, nil
}

func (l *logSource) close() {
	l.reading.Lock()
	defer l.reading.Unlock()
	l.closed = true
}

// Open implements Source.
func (l *logSource) Open(_ context.Context, conn net.Conn, _ string) (Feed, error) {
	l.reading.RLock()
	defer l.reading.RUnlock()
	if l.closed {
		return nil, ErrClosed
	}
	answer, err := roundTrip(conn, header{Op: opLog, Start: l.Start(), FileSize: l.FileSize}, frameTimeout)
	if err != nil {
		return nil, err
	}
	if synced := l.Journal.Synced(); answer.End > synced {
		return nil, fmt.Errorf("the mirror ends at position %d, but the journal at %d", answer.End, synced)
	}
	return &logFeed{logSource: l, conn: conn, out: bufio.NewWriterSize(conn, writeBuffer), sent: answer.End}, nil
}

// logFeed is the Feed of a Log.
type logFeed struct {
	*logSource
	conn net.Conn
	out  *bufio.Writer
	// sent is the position of the next record to send, and note the note that the standby has.
	sent uint64
	note []byte
}

// Round implements Feed.
func (f *logFeed) Round(context.Context) error {
	f.reading.RLock()
	defer f.reading.RUnlock()
	if f.closed {
		return ErrClosed
	}
	// The synced position is read last, so that the start and the note refer to no record that the standby lacks.
	note := f.Note()
	start := f.Start()
	if err := f.sendRecords(f.Journal.Synced()); err != nil {
		return err
	}
	var body []byte
	if !bytes.Equal(note, f.note) {
		body = note
	}
	f.note = note
	if err := f.queue(header{Op: opSync, Start: start, End: f.sent}, body); err != nil {
		return err
	}
	if err := f.out.Flush(); err != nil {
		return err
	}
	_, _, err := receive(f.conn)
	return err
}

func (f *logFeed) sendRecords(end uint64) error {
	if f.sent >= end {
		return nil
	}
	for r, err := range f.Journal.Read(f.sent) {
		if err != nil {
			return err
		}
		if r.Position != f.sent { // The records were deleted while the standby was behind.
			break
		}
		if err := f.queue(header{Op: opRecord, Tag: r.Tag}, r.Body); err != nil {
			return err
		}
		f.sent = r.End
		if f.sent >= end {
			return nil
		}
	}
	return fmt.Errorf("the journal no longer has position %d", f.sent)
}

func (f *logFeed) queue(h header, body []byte) error {
	return errors.Join(f.conn.SetDeadline(time.Now().Add(frameTimeout)), framing.Write(f.out, h, body))
}

// Close implements Feed.
func (f *logFeed) Close() {}
