// SPDX-License-Identifier: Apache-2.0

package files

// This file defines the sources and their options.

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/text/encoding"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

// JSONLines reads files in which each line is a JSON value.
func JSONLines[T any](path string, options ...SourceOption) dataflow.Source[T] {
	return Lines(path, dataflow.JSON[T](), options...)
}

// Lines reads files in which each line is a record. The format receives the line in UTF-8, without its line break.
func Lines[T any](path string, format dataflow.Format[T], options ...SourceOption) dataflow.Source[T] {
	s := newSource[T](path, options)
	if format == nil {
		s.err = errors.Join(s.err, errNoFormat)
	}
	s.err = errors.Join(s.err, gotype.CheckReading(format))
	if s.csvOptions != (csvOptions{}) {
		s.err = errors.Join(s.err, errors.New("the options Separator, DecimalComma and TimeLayout apply only to CSV"))
	}
	s.begin = func(*scanner) (layout[T], error) {
		if f, ok := format.(interface{ ForSplit() dataflow.Format[T] }); ok {
			return layout[T]{format: f.ForSplit()}, nil
		}
		return layout[T]{format: format}, nil
	}
	return s
}

// CSV reads files with a header line into structs. Each exported field needs a column, whose name is the field's tag "csv", else its tag
// "json", else its name. Case, spaces, underscores and hyphens in names do not matter, nor does the order of the columns, and further
// columns are ignored. The tag `csv:"-"` leaves a field out, and `csv:"name,optional"` allows its column to be missing or empty.
//
// Fields can be strings, booleans, numbers, [time.Time], [time.Duration], types with an UnmarshalText method, and pointers to any of them,
// which are nil for an empty cell. Spaces around a value are removed unless they are in quotes. Times are in the format of RFC 3339 or
// "2006-01-02 15:04:05", of which the zone (UTC), the seconds or the whole time of day may be left out.
//
// The header is the first of a file's first 20 lines that has all required columns. It decides whether values are separated by commas,
// semicolons, tabs or vertical bars. Values in double quotes may contain separators, line breaks and doubled quotes.
func CSV[T any](path string, options ...SourceOption) dataflow.Source[T] {
	s := newSource[T](path, options)
	columns, err := columnsOf[T](s.csvOptions)
	s.err = errors.Join(s.err, err)
	s.aboveHead = 1
	s.begin = func(in *scanner) (layout[T], error) { return readHeader[T](in, columns, s.separator) }
	return s
}

var errNoFormat = errors.New("the format is nil")

// layout says how to read the records of one file.
type layout[T any] struct {
	format dataflow.Format[T]
	// skip, if not nil, recognizes lines that are no records.
	skip func(record []byte) bool
	// titles is the number of lines above the header.
	titles int
	// isOtherHeader, if not nil, recognizes the first line of an appended file whose records the format would misread.
	isOtherHeader func(record []byte) bool
}

type source[T any] struct {
	sourceOptions

	path string
	// begin reads what precedes the first record.
	begin func(*scanner) (layout[T], error)
	err   error

	heads heads
	// aboveHead is that of its versions.
	aboveHead int

	// outputs has the directories of the dataflow's file sinks, or is nil.
	outputs atomic.Pointer[[]string]

	// mu guards the files that the open readers have begun, in this run or an earlier one. It is taken before that of heads.
	mu    sync.Mutex
	known map[clue]map[*knownFile[T]]bool
	// newest has the last file that was read to its end, for each beginning.
	newest map[beginning]*knownFile[T]
	// mu also guards the indexes of the open readers, and the files of the last listing.
	tasks  map[int]bool
	listed map[string]fs.FileInfo
	// denied has the files of that listing that this process may not open, and says whether each has been reported.
	denied map[string]bool
	// checked has the version of each path that checkEdit has last accepted, and byContents says that heads choose the tasks.
	checked    map[string]stamp
	byContents bool
}

func newSource[T any](path string, options []SourceOption) *source[T] {
	s := &source[T]{path: filepath.Clean(path), known: map[clue]map[*knownFile[T]]bool{}, checked: map[string]stamp{}, tasks: map[int]bool{}}
	s.heads.seen = map[string]version{}
	s.newest = map[beginning]*knownFile[T]{}
	s.maxRecord = 1 << 20
	if path == "" {
		s.err = errors.New("the path is empty")
	}
	for _, option := range options {
		if option.apply != nil {
			s.err = errors.Join(s.err, option.apply(&s.sourceOptions))
		}
	}
	return s
}

func (s *source[T]) Describe() (dataflow.SourceInfo, error) {
	return dataflow.SourceInfo{Kind: "files", Discover: s.watch, Blocking: true, LocalOnly: localOnly(s.path)}, s.err
}

// localOnly says why a path cannot be used on a cluster, or returns "".
func localOnly(path string) string {
	if filepath.IsAbs(path) {
		return ""
	}
	return fmt.Sprintf("the path %q is relative, and each worker has a directory of its own; "+
		"write an absolute path that leads to the same files on every machine", path)
}

// SourceOption configures a source.
type SourceOption struct{ apply func(*sourceOptions) error }

type sourceOptions struct {
	csvOptions

	watch         time.Duration
	maxRecord     int
	encoding      encoding.Encoding
	skipsReplaced bool
}

type csvOptions struct {
	separator    byte
	decimalComma bool
	timeLayout   string
	location     *time.Location
}

// Watch looks for new files at an interval, so the source never ends. A file is read once it has not changed for that long. The safe
// way to add one is to write it under a name that is left out, and then to rename it. The path should also match the names that a rotation gives a log.
func Watch(interval time.Duration) SourceOption {
	return SourceOption{func(o *sourceOptions) error {
		if o.watch = interval; interval <= 0 {
			return fmt.Errorf("the interval given to Watch is %v, but must be positive", interval)
		}
		return nil
	}}
}

// SkipReplaced continues if a file is replaced by another before its records were read, and reports that they are lost. By default the job
// halts, so that the file can be put back.
func SkipReplaced() SourceOption {
	return SourceOption{func(o *sourceOptions) error {
		o.skipsReplaced = true
		return nil
	}}
}

// MaxRecord limits the length of a record in bytes. The default is 1 MiB. A longer line is a bad record. If the limit is reached between
// quotes in a CSV file, the job halts, because the start of the next record is then uncertain.
func MaxRecord(bytes int) SourceOption {
	return SourceOption{func(o *sourceOptions) error {
		if o.maxRecord = bytes; bytes < 1 || bytes > 1<<30 {
			return fmt.Errorf("MaxRecord is %d, but must be from 1 byte to 1 GiB", bytes)
		}
		return nil
	}}
}

// Encoding sets the encoding of files without a byte order mark, such as charmap.Windows1252 of golang.org/x/text/encoding/charmap. By
// default, a line that is not valid Unicode is a bad record.
func Encoding(e encoding.Encoding) SourceOption {
	return SourceOption{func(o *sourceOptions) error {
		if o.encoding = e; e == nil {
			return errors.New("the encoding is nil")
		}
		return nil
	}}
}

// Separator sets the ASCII character between the values of a CSV file. By default the header decides.
func Separator(separator rune) SourceOption {
	return SourceOption{func(o *sourceOptions) error {
		if separator < 1 || separator > '~' || separator == '"' || separator == '\r' || separator == '\n' {
			return fmt.Errorf("%q cannot be a separator", separator)
		}
		o.separator = byte(separator)
		return nil
	}}
}

// DecimalComma says that the numbers in a CSV file have a decimal comma, as in "1,5". By default they have a decimal point. Thousands
// separators are never accepted.
func DecimalComma() SourceOption {
	return SourceOption{func(o *sourceOptions) error {
		o.decimalComma = true
		return nil
	}}
}

// TimeLayout sets the format of the times in a CSV file, as for [time.ParseInLocation]. An empty layout keeps the default formats, and a
// nil location means UTC.
func TimeLayout(layout string, location *time.Location) SourceOption {
	return SourceOption{func(o *sourceOptions) error {
		o.timeLayout, o.location = layout, location
		return nil
	}}
}
