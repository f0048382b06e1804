// SPDX-License-Identifier: Apache-2.0

// This file writes and reads snapshot manifests. A manifest has one line of JSON for each namespace, a line for
// the snapshot as a whole, and a checksum.

package shard

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/internal/sys/platform"
	"github.com/gust-stream/gust/stateapi"
)

const (
	manifestFile   = "snapshot.json"
	manifestBackup = "snapshot-twin.json" // backup copy, read if the manifest is damaged
	unfinished     = ".new"
	layoutVersion  = 2 // covers the manifest and the image files
)

// manifest is the manifest's last line, which describes the snapshot as a whole.
type manifest struct {
	Version  int
	Position uint64 // a restart replays the journal from this position
	Number   uint64 // number of the newest image file
}

func castagnoli() *crc32.Table { return crc32.MakeTable(crc32.Castagnoli) } // the library caches the table

// manifestWriter writes a manifest and its backup copy under temporary names.
type manifestWriter struct {
	dir   string
	files []*os.File
	out   *bufio.Writer
	sum   uint32
}

func newManifest(dir string) (*manifestWriter, error) {
	w := &manifestWriter{dir: dir}
	for _, name := range []string{manifestFile, manifestBackup} {
		f, err := os.OpenFile(filepath.Join(dir, name+unfinished), os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
		if err != nil {
			return nil, errors.Join(err, w.discard())
		}
		w.files = append(w.files, f)
	}
	w.out = bufio.NewWriterSize(io.MultiWriter(w.files[0], w.files[1]), 64<<10)
	return w, nil
}

// Write appends text and adds it to the checksum. The buffered writer keeps the first error, which end returns.
func (w *manifestWriter) Write(text []byte) (int, error) {
	w.sum = crc32.Update(w.sum, castagnoli(), text)
	return w.out.Write(text)
}

// add writes a namespace's line. It encodes batches itself, because encoding/json would keep a buffer of their
// size in its pool for as long as the process goes on encoding JSON.
func (w *manifestWriter) add(one *saved) error {
	bare := *one
	bare.Batch, bare.Changes = nil, nil
	if err := w.begin(bare, one.Batch); err != nil {
		return err
	}
	before, after := `,"Changes":[`, "}\n"
	for _, c := range one.Changes {
		batch := c.Batch
		c.Batch = nil
		_, _ = io.WriteString(w, before)
		if err := w.begin(c, batch); err != nil {
			return err
		}
		before, after = "},", "}]}\n"
	}
	_, err := io.WriteString(w, after)
	return err
}

// begin writes the fields of a struct and then batch as the field Batch, but no closing brace.
func (w *manifestWriter) begin(fields any, batch []byte) error {
	text, err := json.Marshal(fields)
	if err != nil {
		return fmt.Errorf("write a manifest: %w", err)
	}
	if _, err := w.Write(text[:len(text)-1]); err != nil || len(batch) == 0 {
		return err
	}
	_, _ = io.WriteString(w, `,"Batch":"`)
	coded := base64.NewEncoder(base64.StdEncoding, w)
	_, _ = coded.Write(batch)
	_ = coded.Close()
	_, err = io.WriteString(w, `"`)
	return err
}

// end writes the last line and the checksum, and syncs both files.
func (w *manifestWriter) end(m manifest) error {
	err := json.NewEncoder(w).Encode(m)
	if err == nil {
		_, err = fmt.Fprintf(w.out, "%08x", w.sum)
	}
	if err = errors.Join(err, w.out.Flush()); err != nil {
		return err
	}
	for _, f := range w.files {
		if err := f.Sync(); err != nil {
			return err
		}
	}
	return nil
}

// place renames the manifest and then its backup copy over the previous ones, syncing the directory after each.
func (w *manifestWriter) place() error {
	for _, name := range []string{manifestFile, manifestBackup} {
		path := filepath.Join(w.dir, name)
		if err := errors.Join(os.Rename(path+unfinished, path), regularfile.SyncDir(w.dir)); err != nil {
			return err
		}
	}
	return nil
}

// discard closes the files, and removes those that place has not renamed.
func (w *manifestWriter) discard() error {
	var err error
	for _, f := range w.files {
		err = errors.Join(err, f.Close())
		if gone := os.Remove(f.Name()); !errors.Is(gone, fs.ErrNotExist) {
			err = errors.Join(err, gone)
		}
	}
	return err
}

// wrapNoRoom marks an error from a full disk or an exceeded quota as stateapi.ErrNoRoom.
func wrapNoRoom(err error) error {
	if platform.DiskFull(err) {
		return fmt.Errorf("%w: %w", stateapi.ErrNoRoom, err)
	}
	return err
}

// readManifest calls each for every namespace of the newest snapshot, and falls back to the backup copy if the
// manifest is missing or damaged. Without a snapshot it returns the zero manifest. whole reports that both
// files were read without error and are identical.
func (s *Store) readManifest(each func(*saved)) (m manifest, whole bool, err error) {
	data, fault := s.readLines(manifestFile)
	backup, backupFault := s.readLines(manifestBackup)
	whole = bytes.Equal(data, backup) && fault == nil && backupFault == nil
	if len(data) == 0 && len(backup) > 0 {
		s.log.Error("the snapshot manifest is missing or damaged; using its backup copy", zap.Error(fault))
		data, fault = backup, nil
	}
	if fault != nil || len(data) == 0 {
		return m, whole, errors.Join(fault, backupFault)
	}
	last := bytes.LastIndexByte(data[:len(data)-1], '\n') + 1
	if err = json.Unmarshal(data[last:], &m); err == nil && m.Version != layoutVersion {
		return m, whole, s.unknownLayout(m.Version)
	}
	for line := range bytes.Lines(data[:last]) {
		var one saved
		if err = errors.Join(err, json.Unmarshal(line, &one)); err != nil {
			break
		}
		each(&one)
	}
	if err != nil {
		return m, whole, fmt.Errorf("manifest in %s: %w: %w", s.config.Dir, stateapi.ErrCorrupt, err)
	}
	return m, whole, nil
}

func (s *Store) unknownLayout(version int) error {
	return fmt.Errorf("the snapshot in %s has layout version %d, this program reads 1 to %d: use the program that wrote it",
		s.config.Dir, version, layoutVersion)
}

// readLines reads a manifest file, verifies its checksum and returns its lines. It returns nil for a missing
// file.
func (s *Store) readLines(name string) ([]byte, error) {
	path := filepath.Join(s.config.Dir, name)
	data, err := regularfile.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if old := layout1(data); old != nil {
		return s.convert(old)
	}
	end := bytes.LastIndexByte(data, '\n') + 1
	if end == 0 || string(data[end:]) != fmt.Sprintf("%08x", crc32.Checksum(data[:end], castagnoli())) {
		return nil, fmt.Errorf("%s: its checksum is wrong: %w", path, stateapi.ErrCorrupt)
	}
	return data[:end], nil
}
