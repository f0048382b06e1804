// SPDX-License-Identifier: Apache-2.0

// This file stores the mirrors of journals on a standby.
//
// Each mirror has a directory with a random name, which holds its label, its journal and its note. A mirror is complete once it has
// the note, which ends the first round. Only then are the older mirrors of the same name deleted.

package mirror

import (
	"bufio"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/disk/atomicfile"
	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/internal/netio/framing"
	"github.com/gust-stream/gust/stateapi/journal"
)

// LogsDir is the directory of the mirrors within LogsConfig.Root. No topology and no stream can have that name.
const LogsDir = ".mirrors"

const (
	// scratchPrefix begins the name that a mirror's directory has while it is created or deleted.
	scratchPrefix = "scratch-"
	// reserveFile holds the disk space that a promotion needs, so that a standby with a full disk can take over.
	reserveFile  = "reserve"
	reserveBytes = 1 << 20
	// maxUnsynced is the number of bytes after which a long round is synced. A journal begins a new file only after a sync.
	maxUnsynced = 4 << 20
	minFileSize = 64 << 10
)

// LogsConfig describes the mirrors of one kind of Log.
type LogsConfig struct {
	Kind string
	// Root is the directory of the gateway's own items of that kind.
	Root string
	// NoteFile is the name of the note. With LazyNote, it has a fixed size, and its changes need not be durable.
	NoteFile string
	LazyNote bool
	// CheckName refuses a name that Install could not use.
	CheckName func(name string) error
	// Install makes the mirror in dir the gateway's own item, durably and by renaming it. It deletes a mirror that is of no use.
	Install func(dir, name string) error
	Log     *zap.Logger
}

// Logs is the Store of one kind of Log. It is safe for concurrent use.
type Logs struct {
	cfg LogsConfig
	dir string

	mu     sync.Mutex
	labels map[string]label // by directory, or nil until they have been read; guarded by mu
}

// NewLogs returns a Logs. It opens nothing.
func NewLogs(cfg LogsConfig) *Logs { return &Logs{cfg: cfg, dir: filepath.Join(cfg.Root, LogsDir)} }

// all returns the label of each mirror by its directory. A mirror whose label cannot be read is left alone.
func (l *Logs) all() (map[string]label, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.labels != nil {
		return maps.Clone(l.labels), nil
	}
	entries, err := os.ReadDir(l.dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	l.labels = map[string]label{}
	for _, e := range entries {
		dir := filepath.Join(l.dir, e.Name())
		if strings.HasPrefix(e.Name(), scratchPrefix) {
			_ = os.RemoveAll(dir) // the next start tries again
			continue
		}
		if !e.IsDir() {
			continue
		}
		found, err := readFile[label](filepath.Join(dir, labelFile))
		if err != nil {
			l.cfg.Log.Error("cannot use a mirror of the active gateway's data; delete it if that gateway has the data", zap.Error(err))
			continue
		}
		l.labels[dir] = found
	}
	return maps.Clone(l.labels), nil
}

func (l *Logs) forget(dir string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.labels, dir)
}

// List implements Store.
func (l *Logs) List(source string) (refs []Ref) {
	labels, _ := l.all() // Receive reports an unreadable directory.
	for _, found := range labels {
		if found.Source == source && found.Ref.Kind == l.cfg.Kind {
			refs = append(refs, found.Ref)
		}
	}
	return refs
}

// Drop implements Store.
func (l *Logs) Drop(_ context.Context, ref Ref) error {
	return l.remove(func(_ string, found label) bool { return found.Ref == ref })
}

// remove deletes the mirrors that unneeded selects.
func (l *Logs) remove(unneeded func(dir string, found label) bool) error {
	labels, err := l.all()
	for dir, found := range labels {
		if err != nil || !unneeded(dir, found) {
			continue
		}
		scratch := filepath.Join(l.dir, scratchPrefix+filepath.Base(dir))
		if err := os.Rename(dir, scratch); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
		l.forget(dir)
		err = errors.Join(regularfile.SyncDir(l.dir), os.RemoveAll(scratch))
	}
	return err
}

// Receive implements Store.
func (l *Logs) Receive(ctx context.Context, source string, ref Ref, conn net.Conn) (err error) {
	if err := l.cfg.CheckName(ref.Name); err != nil {
		return err
	}
	in := bufio.NewReaderSize(conn, writeBuffer)
	h, _, err := receive(in)
	if err != nil {
		return err
	}
	if h.Op != opLog || h.FileSize < minFileSize || h.Start >= 1<<62 {
		return unexpected(h)
	}
	m, err := l.open(ctx, label{Ref: ref, Source: source}, journal.Options{FileSize: h.FileSize, Start: h.Start})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, m.journal.Close(context.WithoutCancel(ctx))) }()
	err = framing.Write(conn, header{End: m.journal.End()})
	for err == nil {
		if err = m.receiveRound(ctx, in); err == nil {
			err = framing.Write(conn, header{})
		}
	}
	return err
}

// logMirror is a mirror that is being written.
type logMirror struct {
	*Logs
	label   label
	path    string
	journal *journal.Journal
	// whole is set after the first round of this stream.
	whole bool
}

// open continues the item's mirror if that leaves no gap before o.Start, and begins another one otherwise.
func (l *Logs) open(ctx context.Context, want label, o journal.Options) (*logMirror, error) {
	labels, err := l.all()
	if err != nil {
		return nil, err
	}
	if err := l.reserve(); err != nil {
		return nil, err
	}
	for dir, found := range labels {
		if found != want {
			continue
		}
		j, err := journal.Open(dir, o, l.cfg.Log)
		if err != nil {
			continue // It is replaced like an outdated one.
		}
		if j.End() >= o.Start {
			return &logMirror{Logs: l, label: want, path: dir, journal: j}, nil
		}
		_ = j.Close(ctx) // nothing was written
	}
	incomplete := func(dir string, found label) bool {
		_, err := os.Lstat(filepath.Join(dir, l.cfg.NoteFile))
		return found.sameItem(want) && errors.Is(err, fs.ErrNotExist)
	}
	if err := l.remove(incomplete); err != nil {
		return nil, err
	}
	dir, err := l.create(want)
	if err != nil {
		return nil, err
	}
	j, err := journal.Open(dir, o, l.cfg.Log)
	return &logMirror{Logs: l, label: want, path: dir, journal: j}, err
}

func (a label) sameItem(b label) bool { return a.Source == b.Source && a.Ref.Name == b.Ref.Name }

// reserve creates the directory of the mirrors and its reserve, unless they exist.
func (l *Logs) reserve() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	path := filepath.Join(l.dir, reserveFile)
	if _, err := os.Lstat(path); err == nil {
		return nil
	}
	if err := os.MkdirAll(l.dir, 0o700); err != nil {
		return err
	}
	if err := errors.Join(regularfile.SyncDir(l.cfg.Root), regularfile.SyncDir(filepath.Dir(l.cfg.Root))); err != nil {
		return err
	}
	filler := make([]byte, reserveBytes)
	_, _ = rand.Read(filler) // It never fails. A file system may compress zeros.
	return atomicfile.Write(path, path+".tmp", 0o600, filler)
}

// create makes the directory of a new mirror.
func (l *Logs) create(want label) (string, error) {
	name := rand.Text()
	dir := filepath.Join(l.dir, name)
	scratch := filepath.Join(l.dir, scratchPrefix+name)
	if err := os.Mkdir(scratch, 0o700); err != nil {
		return "", err
	}
	err := writeFile(filepath.Join(scratch, labelFile), want)
	if err == nil {
		err = os.Rename(scratch, dir)
	}
	if err != nil {
		return "", errors.Join(err, os.RemoveAll(scratch))
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.labels[dir] = want
	return dir, regularfile.SyncDir(l.dir)
}

// receiveRound returns when the next round is durable.
func (m *logMirror) receiveRound(ctx context.Context, in *bufio.Reader) error {
	for {
		h, body, err := receive(in)
		if err != nil {
			return err
		}
		if h.Op == opSync {
			return m.finishRound(ctx, h, body)
		}
		if h.Op != opRecord {
			return unexpected(h)
		}
		_, end, err := m.journal.Append(h.Tag, body)
		if err == nil && end-m.journal.Synced() > maxUnsynced {
			err = m.journal.Sync(ctx, end)
		}
		if err != nil {
			return err
		}
	}
}

func (m *logMirror) finishRound(ctx context.Context, h header, note []byte) error {
	if end := m.journal.End(); h.End != end || h.Start > end || !m.whole && len(note) == 0 {
		return fmt.Errorf("a round from %d to %d with a note of %d bytes does not fit a mirror that ends at %d", h.Start, h.End, len(note), end)
	}
	if err := m.journal.Sync(ctx, h.End); err != nil {
		return err
	}
	if err := m.writeNote(note); err != nil {
		return err
	}
	if !m.whole {
		if err := m.remove(func(dir string, found label) bool { return dir != m.path && found.sameItem(m.label) }); err != nil {
			return err
		}
		m.whole = true
	}
	return m.journal.Truncate(h.Start)
}

func (m *logMirror) writeNote(note []byte) error {
	if len(note) == 0 {
		return nil
	}
	path := filepath.Join(m.path, m.cfg.NoteFile)
	if !m.cfg.LazyNote || !m.whole {
		return atomicfile.Write(path, path+".tmp", 0o600, note)
	}
	file, err := regularfile.OpenFile(path, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	_, err = file.Write(note)
	return errors.Join(err, file.Close())
}
