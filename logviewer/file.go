// SPDX-License-Identifier: Apache-2.0

// This file reads a log from any offset, packed or not, in pages and in turns.

package logviewer

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path"
	"strings"
	"time"
	"unicode/utf8"
)

const (
	pageBytes = 51200
	// maxPage is Storm's bound. A page in JSON, which is made whole before it is sent, has maxJSONPage.
	maxPage     = 10 << 20
	maxJSONPage = 1 << 20
	// chunk is how much is read or sent at once. It fits into a processor's cache.
	chunk = 128 << 10
)

// logFile is an open file as it was at that moment: what is appended later is not read.
type logFile struct {
	place
	disk     *io.SectionReader
	handle   *os.File
	modified time.Time
	turns    turns
	// size is that of the content. A packed file tells it in its last four bytes, so above 4 GiB it is wrong.
	size   int64
	packed bool
}

func (s *Server) openIn(dir directory, p place) (*logFile, error) {
	handle, info, err := dir.open(p.file[strings.LastIndexByte(p.file, '/')+1:])
	if err != nil {
		return nil, err
	}
	f := &logFile{
		place: p, handle: handle, disk: io.NewSectionReader(handle, 0, info.Size()), modified: info.ModTime(), turns: s.reading,
		size: info.Size(), packed: path.Ext(p.file) == ".gz",
	}
	var last [4]byte
	if f.packed {
		if _, err := handle.ReadAt(last[:], f.size-4); err == nil { // else it is no gzip, which a read will tell
			f.size = int64(binary.LittleEndian.Uint32(last[:]))
		}
	}
	return f, nil
}

func (f *logFile) close() { _ = f.handle.Close() } // only read from

// isText says by Storm's rule whether a file can be shown.
func isText(file string) bool {
	name := path.Base(file)
	ext := path.Ext(name)
	return strings.Contains(name, ".log") || ext == ".txt" || ext == ".yaml" || ext == ".pid"
}

type readFunc func([]byte) (int, error)

func (f readFunc) Read(p []byte) (int, error) { return f(p) }

// from gives the content from an offset. Each read waits for a turn, so a long search holds nobody up, and fails once ctx has ended.
func (f *logFile) from(ctx context.Context, offset int64) (io.Reader, error) {
	paced := func(r io.Reader) readFunc {
		return func(p []byte) (int, error) {
			if err := f.turns.take(ctx); err != nil {
				return 0, err
			}
			defer f.turns.give()
			return r.Read(p[:min(len(p), chunk)])
		}
	}
	if !f.packed {
		return paced(io.NewSectionReader(f.disk, offset, f.size-offset)), nil
	}
	// Empty blocks without end would keep one read of the content from returning.
	z, err := gzip.NewReader(paced(io.NewSectionReader(f.disk, 0, f.disk.Size())))
	if err == nil {
		_, err = io.CopyN(io.Discard, z, offset)
	}
	if err != nil {
		return nil, fmt.Errorf("unpack %s: %w", f.file, err)
	}
	return z, nil
}

// fill reads until buf is full or the content ends. Unlike io.ReadFull it tells that end from a packed file that is cut off.
func fill(r io.Reader, buf []byte) (n int, ended bool, err error) {
	for n < len(buf) && err == nil {
		var more int
		more, err = r.Read(buf[n:])
		n += more
	}
	if errors.Is(err, io.EOF) {
		return n, true, nil
	}
	return n, false, err
}

// span is the part of a file that is asked for.
type span struct{ start, length int64 }

// spanOf reads start and length. Without a start it is the last page.
func (f *logFile) spanOf(query url.Values, most int64) (p span, err error) {
	if p.length, err = number(query, "length", pageBytes); err != nil {
		return span{}, err
	}
	p.length = max(0, min(p.length, most))
	p.start, err = number(query, "start", f.size-p.length)
	return p, err
}

// withPage reads a span, and lends it to use.
func (s *Server) withPage(ctx context.Context, f *logFile, p span, use func([]byte) error) error {
	start := max(0, min(p.start, f.size))
	length := min(p.length, f.size-start)
	if length > chunk {
		if err := s.large.take(ctx); err != nil {
			return err
		}
		defer s.large.give()
	}
	r, err := f.from(ctx, start)
	if err != nil {
		return err
	}
	text := make([]byte, length)
	n, _, err := fill(r, text)
	if err != nil {
		return fmt.Errorf("read %s: %w", f.file, err)
	}
	return use(text[:n])
}

// grep keeps the lines that contain word, in text's own memory.
func grep(text []byte, word string) []byte {
	kept, needle := text[:0], []byte(word)
	for line := range bytes.Lines(text) {
		if bytes.Contains(line, needle) {
			kept = append(kept, line...)
		}
	}
	return kept
}

// whole gives the bounds of text without the parts of characters at its ends, unless nothing else would be left.
func whole(text []byte) (from, to int) {
	for from < min(len(text), utf8.UTFMax-1) && !utf8.RuneStart(text[from]) {
		from++
	}
	to = len(text)
	for last := to - 1; last >= max(from, to-utf8.UTFMax); last-- {
		if utf8.RuneStart(text[last]) {
			if !utf8.FullRune(text[last:]) {
				to = last
			}
			break
		}
	}
	if from == to {
		return 0, len(text)
	}
	return from, to
}

// page is the route of that name.
func (s *Server) page(w http.ResponseWriter, r *http.Request) error {
	query := r.URL.Query()
	f, err := s.open(r.Context(), placeOf(query, ofDaemon(query)))
	if err != nil {
		return err
	}
	defer f.close()
	if !isText(f.file) {
		return refuse(http.StatusBadRequest, "%s is not a text file; download it", f.file)
	}
	p, err := f.spanOf(query, maxJSONPage)
	if err != nil {
		return err
	}
	return s.withPage(r.Context(), f, p, func(text []byte) error {
		start := max(0, min(p.start, f.size))
		from, to := whole(text)
		s.sendJSON(w, http.StatusOK, map[string]any{
			"file": f.file, "size": f.size, "start": start + int64(from), "end": start + int64(to), "text": string(grep(text[from:to], query.Get("grep"))),
		}, "")
		return nil
	})
}
