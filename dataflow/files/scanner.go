// SPDX-License-Identifier: Apache-2.0

package files

// This file divides a text into records, and keeps the exact place between them.

import (
	"bytes"
	"errors"
	"fmt"
	"hash/crc32"
	"io"

	"github.com/gust-stream/gust/dataflow"
)

const (
	// bufferSize is the initial size of a scanner's buffer. A header must lie within it.
	bufferSize = 128 << 10
	// shownBytes is how much of a record that is too long is reported.
	shownBytes = 1 << 10
)

// place is a point in a text.
type place struct {
	// Offset counts bytes of UTF-8, and Lines the line breaks among them. Sum is their CRC-32.
	Offset, Lines int64
	Sum           uint32
	// Skipping says that the rest of the line belongs to a record that was too long.
	Skipping bool
}

type scanner struct {
	in        io.Reader
	maxRecord int
	// eol ends a line: '\n', or '\r' if the first lines end in that alone. separator is that of a CSV file, in which quotes can hide an eol, or 0.
	eol, separator byte
	// buffer[start:] has not been consumed. at.Sum covers the text up to buffer[summed], and the rest of at up to buffer[start].
	buffer        []byte
	start, summed int
	at            place
	eof           bool
	// isGrowing, if not nil, says whether a last line without a line break may be incomplete. heldBack says that one was left unread.
	isGrowing func() bool
	heldBack  bool
}

// record is a line, or several within quotes. Its data is valid until the scanner is used again.
type record struct {
	data []byte
	line int64
	// problem, if not nil, makes it a bad record.
	problem error
}

func newScanner(in io.Reader, maxRecord int) (*scanner, error) {
	s := &scanner{in: in, maxRecord: maxRecord, eol: '\n', buffer: make([]byte, 0, bufferSize)}
	if err := s.fill(); err != nil {
		return nil, err
	}
	if first := bytes.IndexAny(s.buffer, "\r\n"); first >= 0 {
		if after := bytes.TrimLeft(s.buffer[first:], "\r"); len(after) > 0 && after[0] != '\n' && !hasLineFeeds(s.buffer) {
			s.eol = '\r'
		}
	}
	return s, nil
}

// hasLineFeeds reports whether line feeds separate the lines of a text. Those at its end and between quotes do not count.
func hasLineFeeds(text []byte) bool {
	quoted, within := false, false
	for _, c := range bytes.TrimRight(text, "\r\n") {
		switch {
		case c == '"':
			quoted, within = !quoted, false
		case c == '\n' && !quoted:
			return true
		case c == '\n':
			within = true
		}
	}
	return within && len(text) < bufferSize // the last quote is never closed
}

// place returns the point after what has been consumed.
func (s *scanner) place() place {
	s.at.Sum, s.summed = crc32.Update(s.at.Sum, crc32.IEEETable, s.buffer[s.summed:s.start]), s.start
	return s.at
}

// jump continues at another place, which in is about to return.
func (s *scanner) jump(in io.Reader, to place) {
	s.in, s.at, s.buffer, s.start, s.summed, s.eof = in, to, s.buffer[:0], 0, 0, false
}

// fill reads until the buffer is full or the text ends. It grows a buffer of which nothing has been consumed.
func (s *scanner) fill() error {
	s.place()
	rest := s.buffer[s.start:]
	if len(rest) == cap(s.buffer) {
		s.buffer = make([]byte, 0, 2*len(rest))
	}
	s.buffer, s.start, s.summed = append(s.buffer[:0], rest...), 0, 0
	for len(s.buffer) < cap(s.buffer) && !s.eof {
		n, err := s.in.Read(s.buffer[len(s.buffer):cap(s.buffer)])
		s.buffer = s.buffer[:len(s.buffer)+n]
		if s.eof = errors.Is(err, io.EOF); err != nil && !s.eof {
			return damaged(err)
		}
	}
	return nil
}

func (s *scanner) consume(bytes, lines int) {
	s.start += bytes
	s.at.Offset += int64(bytes)
	s.at.Lines += int64(lines)
}

// discard consumes up to n bytes without counting lines, but no more than one buffer.
func (s *scanner) discard(n int64) error {
	if s.start == len(s.buffer) {
		if s.eof {
			return io.EOF
		}
		if err := s.fill(); err != nil {
			return err
		}
	}
	s.consume(int(min(n, int64(len(s.buffer)-s.start))), 0)
	return nil
}

// next returns the next record, or io.EOF. The data is empty for a blank line, and for each buffer of a line that is being skipped.
func (s *scanner) next() (record, error) {
	for {
		rest := s.buffer[s.start:]
		if len(rest) == 0 && s.eof {
			return record{}, io.EOF
		}
		if s.at.Skipping && len(rest) > 0 {
			if end := bytes.IndexByte(rest, s.eol); end >= 0 {
				s.consume(end+1, 1)
				s.at.Skipping = false
			} else {
				s.consume(len(rest), 0)
			}
			return record{}, nil
		}
		// The limit applies to the same bytes wherever the buffer ends. It leaves room for a byte order mark and a line break.
		window := rest[:min(len(rest), s.maxRecord+len(byteOrderMark+"\r\n"))]
		size, lines, quoted := measure(window, s.eol, s.separator)
		complete := size > 0 || s.eof && len(window) == len(rest)
		if !complete && len(window) == len(rest) {
			if err := s.fill(); err != nil {
				return record{}, err
			}
			continue
		}
		if size == 0 && complete && s.isGrowing != nil && s.isGrowing() {
			s.heldBack = true
			return record{}, io.EOF
		}
		if size == 0 {
			size = len(window)
		}
		if complete && (lines > 1 || lines == 1 && window[size-1] != s.eol) && !wellQuoted(window[:size], s.separator) {
			// A stray quote has taken in the following lines. Only its own line is a bad record.
			size, lines = bytes.IndexByte(window, s.eol)+1, 1
		}
		r := record{data: trimLine(window[:size]), line: s.at.Lines + 1}
		if !complete && quoted {
			return r, dataflow.Halt(fmt.Errorf("the record in line %d has a quote that is not closed within %d bytes; "+
				"close it, or raise files.MaxRecord", r.line, s.maxRecord))
		}
		if !complete || len(r.data) > s.maxRecord {
			r.data, r.problem = r.data[:min(len(r.data), shownBytes)], fmt.Errorf("it is longer than %d bytes; see files.MaxRecord", s.maxRecord)
		}
		s.consume(size, lines)
		s.at.Skipping = !complete
		return r, nil
	}
}

// trimLine removes the line break, a byte order mark, which joined files also have in the middle, and the end-of-file character of DOS.
// It returns nothing for a line of white space.
func trimLine(line []byte) []byte {
	for len(line) > 0 && (line[len(line)-1] == '\n' || line[len(line)-1] == '\r' || line[len(line)-1] == 0x1a) {
		line = line[:len(line)-1]
	}
	if line = bytes.TrimPrefix(line, []byte(byteOrderMark)); len(bytes.TrimSpace(line)) == 0 {
		return nil
	}
	return line
}

// measure returns the size of the first record including its line break, or 0 if data ends before that. lines counts the line breaks that it
// has passed, and quoted says that data ends between quotes. As in splitFields, a quote is special only at the start of a value.
func measure(data []byte, eol, separator byte) (size, lines int, quoted bool) {
	end := bytes.IndexByte(data, eol)
	if end >= 0 && (separator == 0 || bytes.IndexByte(data[:end], '"') < 0) {
		return end + 1, 1, false
	}
	if separator == 0 {
		return 0, 0, false
	}
	mayOpen := true
	for i := len(data) - len(bytes.TrimPrefix(data, []byte(byteOrderMark))); i < len(data); i++ {
		c := data[i]
		if c == eol {
			if lines++; !quoted {
				return i + 1, lines, false
			}
		}
		switch {
		case quoted:
			quoted, mayOpen = c != '"', true // the second of two quotes opens again
		case c == '"':
			quoted = mayOpen
		default:
			mayOpen = c == separator || mayOpen && isPadding(c)
		}
	}
	return 0, lines, quoted
}

// wellQuoted reports whether each quoted value of a CSV record is closed, and ends at its closing quote.
func wellQuoted(record []byte, separator byte) bool {
	_, err := splitFields(nil, trimLine(record), separator)
	return err == nil
}

func isPadding(c byte) bool { return c == ' ' || c == '\t' }
