// SPDX-License-Identifier: Apache-2.0

package files

// This file finds the header of a CSV file, and divides its records into values. Package encoding/csv cannot continue at a stored position
// or limit the length of a record.

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"unicode"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

// headerLines is the number of lines, apart from blank ones, in which the header is looked for.
const headerLines = 20

// csvFormat decodes the records of one file. Unlike other formats, it is used by one goroutine only.
type csvFormat[T any] struct {
	separator byte
	// header is the header as the file has it. columns has its entries up to the last named one, and nil for those that T lacks.
	header  []byte
	columns []*column
	fields  [][]byte
}

// readHeader consumes the lines up to the header. If separator is 0, it tries the usual ones.
func readHeader[T any](s *scanner, columns []*column, separator byte) (layout[T], error) {
	separators := []byte(",;\t|")
	if separator != 0 {
		separators = []byte{separator}
	}
	var closest headerMatch
	for tried := 0; tried < headerLines && s.start < len(s.buffer); {
		rest := s.buffer[s.start:]
		lineSize, _, _ := measure(rest, s.eol, 0)
		if lineSize == 0 && !s.eof {
			break
		} else if lineSize == 0 {
			lineSize = len(rest)
		}
		var best headerMatch
		for _, separator := range separators {
			if m := matchHeader(rest, s.eol, separator, columns); best.text == nil || m.found > best.found {
				best = m
			}
		}
		if best.duplicate != "" && len(best.missing) == 0 {
			return layout[T]{}, dataflow.Halt(fmt.Errorf("the header in line %d has the column %q twice", s.at.Lines+1, best.duplicate))
		}
		if best.found > 0 && len(best.missing) == 0 {
			s.consume(best.size, best.lines)
			s.separator = best.separator
			f := &csvFormat[T]{separator: best.separator, header: bytes.Clone(best.text), columns: best.columns}
			return layout[T]{format: f, skip: f.skip, titles: tried, isOtherHeader: f.isReorderedHeader}, nil
		}
		if trimLine(rest[:lineSize]) != nil {
			if tried++; closest.text == nil || best.found > closest.found {
				closest = best
			}
		}
		s.consume(lineSize, 1)
	}
	switch {
	case closest.text != nil:
		return layout[T]{}, dataflow.Halt(fmt.Errorf("the file has no header with the columns %q; the closest line is %.200q", closest.missing, closest.text))
	case !s.eof:
		return layout[T]{}, dataflow.Halt(fmt.Errorf("the file has no header in its first %d bytes", bufferSize))
	}
	return layout[T]{}, nil // it has nothing but blank lines
}

// headerMatch is the result of reading a record as the header.
type headerMatch struct {
	separator   byte
	text        []byte
	size, lines int
	columns     []*column
	found       int
	missing     []string
	duplicate   string
}

func matchHeader(data []byte, eol, separator byte, columns []*column) headerMatch {
	m := headerMatch{separator: separator}
	if m.size, m.lines, _ = measure(data, eol, separator); m.size == 0 {
		m.size = len(data)
	}
	m.text = trimLine(data[:m.size])
	names, _ := splitFields(nil, m.text, separator) // a line with a bad quote is no header
	for len(names) > 0 && len(names[len(names)-1]) == 0 {
		names = names[:len(names)-1]
	}
	m.columns = make([]*column, len(names))
	for i, name := range names {
		key := columnKey(string(name))
		if at := slices.IndexFunc(columns, func(c *column) bool { return c.key == key }); at >= 0 {
			if slices.Contains(m.columns, columns[at]) {
				m.duplicate = string(name)
			}
			m.columns[i] = columns[at]
			m.found++
		}
	}
	for _, c := range columns {
		if (!c.optional || m.found == 0) && !slices.Contains(m.columns, c) {
			m.missing = append(m.missing, c.name)
		}
	}
	return m
}

// columnKey returns the form in which the names of columns are compared.
func columnKey(name string) string {
	return strings.Map(func(r rune) rune {
		if r == '_' || r == '-' || r == '\uFEFF' || unicode.IsSpace(r) {
			return -1
		}
		return unicode.ToLower(r)
	}, name)
}

// skip recognizes the empty rows of a spreadsheet, and the header of a file that was appended to this one.
func (f *csvFormat[T]) skip(record []byte) bool {
	for _, c := range record {
		if c != f.separator && !isPadding(c) {
			// With one column, a line that equals the header can well be a value.
			return bytes.Equal(record, f.header) && (len(f.columns) > 1 || f.Decode(record, new(T)) != nil)
		}
	}
	return true
}

func (f *csvFormat[T]) Decode(data []byte, value *T) error {
	return f.decode(data, reflect.ValueOf(value).Elem())
}

func (f *csvFormat[T]) decode(data []byte, into reflect.Value) (err error) {
	if f.fields, err = splitFields(f.fields[:0], data, f.separator); err != nil {
		return err
	}
	fields := f.fields
	for len(fields) > len(f.columns) && len(fields[len(fields)-1]) == 0 {
		fields = fields[:len(fields)-1]
	}
	if len(fields) != len(f.columns) {
		return fmt.Errorf("it has %d values, but the header has %d columns", len(fields), len(f.columns))
	}
	var ambiguity error
	for i, c := range f.columns {
		if c == nil || c.optional && len(fields[i]) == 0 {
			continue
		}
		switch err := c.parse(fields[i], c.field.Fill(into)); {
		case err == nil:
		case !errors.Is(err, gotype.ErrAmbiguous):
			return fmt.Errorf("column %q: %w", c.name, err)
		case ambiguity == nil:
			ambiguity = fmt.Errorf("column %q: %w", c.name, err)
		}
	}
	return ambiguity
}

// isReorderedHeader reports whether a record has the names of the header in another order.
func (f *csvFormat[T]) isReorderedHeader(record []byte) bool {
	if len(record) != len(f.header) || bytes.Equal(record, f.header) {
		return false
	}
	f.fields, _ = splitFields(f.fields[:0], record, f.separator) // Decode reports the error.
	if len(f.fields) < 2 || !bytes.Contains(f.header, f.fields[0]) {
		return false
	}
	names, _ := splitFields(nil, f.header, f.separator) // It has been split before.
	values := slices.Clone(f.fields)
	slices.SortFunc(names, bytes.Compare)
	slices.SortFunc(values, bytes.Compare)
	return slices.EqualFunc(names, values, bytes.Equal)
}

func (*csvFormat[T]) Append([]byte, *T) ([]byte, error) { return nil, errors.ErrUnsupported }

// splitFields appends the values of a record to fields. They point into data where possible. After an error it returns none.
func splitFields(fields [][]byte, data []byte, separator byte) ([][]byte, error) {
	for more := true; more; {
		start := 0
		for start < len(data) && data[start] != separator && isPadding(data[start]) {
			start++
		}
		var field, rest []byte
		if start == len(data) || data[start] != '"' {
			field, data, more = bytes.Cut(data[start:], []byte{separator})
			fields = append(fields, bytes.TrimSpace(field))
			continue
		}
		field, data, more = unquote(data[start+1:])
		if !more {
			return nil, errors.New("a quote is not closed")
		}
		if rest, data, more = bytes.Cut(data, []byte{separator}); len(bytes.TrimSpace(rest)) > 0 {
			return nil, fmt.Errorf("%.20q follows a closing quote; a quote between quotes must be doubled", rest)
		}
		fields = append(fields, field)
	}
	return fields, nil
}

// unquote returns the value before the closing quote, with "\n" for each kind of line break, and what follows the quote.
func unquote(data []byte) (value, rest []byte, closed bool) {
	for end, doubled := 0, false; ; end, doubled = end+2, true {
		next := bytes.IndexByte(data[end:], '"')
		if next < 0 {
			return nil, nil, false
		}
		if end += next; end+1 < len(data) && data[end+1] == '"' {
			continue
		}
		if value = data[:end]; doubled {
			value = bytes.ReplaceAll(value, []byte(`""`), []byte(`"`))
		}
		if bytes.IndexByte(value, '\r') >= 0 {
			value = bytes.ReplaceAll(bytes.ReplaceAll(value, []byte("\r\n"), []byte("\n")), []byte("\r"), []byte("\n"))
		}
		return value, data[end+1:], true
	}
}
