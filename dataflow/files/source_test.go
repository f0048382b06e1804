// SPDX-License-Identifier: Apache-2.0

package files

// This file tests the reading of files: their forms, positions, limits and changes.

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/zap"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/internal/testbed"
)

type order struct {
	ID    int     `json:"id"`
	Buyer string  `json:"buyer_name"`
	Price float64 `json:"price"`
}

var orders = []order{{1, "Zoë", 1.5}, {2, "a,b;\n\"c\"", 20}, {3, `5" disk`, -3}}

const (
	ordersCSV  = "id,buyer_name,price\n1,Zoë,1.5\n2,\"a,b;\n\"\"c\"\"\",20\n3,5\" disk,-3\n"
	ordersJSON = `{"id":1,"buyer_name":"Zoë","price":1.5}` + "\n" + `{"id":2,"buyer_name":"a,b;\n\"c\"","price":20}` + "\n" +
		`{"id":3,"buyer_name":"5\" disk","price":-3}` + "\n"
)

// batches is an output that takes a fixed number of records in each call.
type batches[T any] struct {
	room   int
	values []T
	lines  []int64
	bad    []string
	ended  bool
}

func (b *batches[T]) Room() int                { return b.room }
func (b *batches[T]) SetBacklog(int64)         {}
func (b *batches[T]) RetryAfter(time.Duration) {}
func (b *batches[T]) End()                     { b.ended = true }

func (b *batches[T]) Reject(_ []byte, line int64, reason error) {
	b.bad = append(b.bad, fmt.Sprint(line, ": ", reason))
}

func (b *batches[T]) Decode(format dataflow.Format[T], data []byte, line int64, _ time.Time) {
	var value T
	if err := format.Decode(data, &value); err != nil {
		b.Reject(data, line, err)
		return
	}
	b.values, b.lines = append(b.values, value), append(b.lines, line)
}

// step opens a file at a position, calls read so many times or until the end, and returns the new position.
func step[T any](tb testing.TB, source dataflow.Source[T], path string, at []byte, calls int, out *batches[T]) ([]byte, error) {
	tb.Helper()
	r, err := source.Open(tb.Context(), dataflow.Task{Wake: func() {}, Log: zap.NewNop()})
	testbed.Must(tb, err)
	defer func() { testbed.Must(tb, r.Close()) }()
	split, err := r.Assign(dataflow.Split{ID: path}, at)
	if err != nil {
		return nil, err
	}
	f, _ := split.(*fileReader[T])
	for ; calls != 0 && !out.ended; calls-- {
		if err := f.read(out); err != nil {
			return nil, err
		}
	}
	return f.Position()
}

func save(tb testing.TB, path, contents string) string {
	tb.Helper()
	testbed.Must(tb, os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(contents), 0o600))
	return path
}

// readAll reads a file at once and again with a restart after each record, and requires the same result.
func readAll[T any](tb testing.TB, open func(string, ...SourceOption) dataflow.Source[T], contents string, o ...SourceOption) (*batches[T], error) {
	tb.Helper()
	path := save(tb, filepath.Join(tb.TempDir(), "in"), contents)
	source := open(path, o...)
	_, err := source.Describe()
	testbed.Must(tb, err)
	whole, single := &batches[T]{room: 100}, &batches[T]{room: 1}
	if _, err := step(tb, source, path, nil, -1, whole); err != nil {
		return whole, err
	}
	for at := []byte(nil); !single.ended; {
		at, err = step(tb, source, path, at, 1, single)
		testbed.Must(tb, err)
	}
	if a, b := fmt.Sprint(len(whole.values), whole.lines, whole.bad), fmt.Sprint(len(single.values), single.lines, single.bad); a != b {
		tb.Fatalf("at once: %s\nwith restarts: %s", a, b)
	}
	return single, nil
}

func zipped(text string) string {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, _ = w.Write([]byte(text))
	_ = w.Close()
	return b.String()
}

func encoded(e encoding.Encoding) func(string) string {
	return func(text string) string {
		text, _ = e.NewEncoder().String(text)
		return text
	}
}

func expect(t *testing.T, name string, got *batches[order], err error) {
	t.Helper()
	if diff := cmp.Diff(orders, got.values); err != nil || diff != "" || got.bad != nil {
		t.Errorf("%s: %v %q\n%s", name, err, got.bad, diff)
	}
}

func TestFormsOfText(t *testing.T) {
	utf16 := encoded(unicode.UTF16(unicode.LittleEndian, unicode.UseBOM))
	for name, change := range map[string]func(string) string{
		"clean":             func(s string) string { return s },
		"byte order mark":   func(s string) string { return byteOrderMark + s },
		"CRLF":              func(s string) string { return strings.ReplaceAll(s, "\n", "\r\n") },
		"CR":                func(s string) string { return strings.ReplaceAll(s, "\n", "\r") },
		"no final newline":  func(s string) string { return strings.TrimSuffix(s, "\n") },
		"blank lines":       func(s string) string { return "\n \n" + strings.Replace(s, "\n", "\n\n\t\n", 1) + "\n\n\x1a" },
		"UTF-16":            utf16,
		"UTF-16 big-endian": encoded(unicode.UTF16(unicode.BigEndian, unicode.UseBOM)),
		"UTF-16 unmarked":   encoded(unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)),
		"UTF-32":            encoded(utf32.UTF32(utf32.LittleEndian, utf32.UseBOM)),
		"gzip":              zipped,
		"two gzip members":  func(s string) string { return zipped(s[:9]) + zipped(s[9:]) },
		"UTF-16 in gzip":    func(s string) string { return zipped(utf16(s)) },
	} {
		got, err := readAll(t, CSV[order], change(ordersCSV))
		expect(t, name+" as CSV", got, err)
		got, err = readAll(t, JSONLines[order], change(ordersJSON))
		expect(t, name+" as JSON", got, err)
	}
	windows := encoded(charmap.Windows1252)(ordersCSV)
	got, err := readAll(t, CSV[order], windows, Encoding(charmap.Windows1252))
	expect(t, "Windows-1252", got, err)
	if got, _ = readAll(t, CSV[order], windows); len(got.bad) != 1 || !strings.Contains(got.bad[0], "line 2 is not in UTF-8") {
		t.Errorf("without its encoding: %q", got.bad)
	}
}

func TestLongRecords(t *testing.T) {
	fits := strings.Repeat("x", 200_000)
	lines := func(path string, o ...SourceOption) dataflow.Source[string] {
		return Lines(path, dataflow.Text(), o...)
	}
	for _, change := range []func(string) string{strings.Clone, zipped} {
		path := save(t, filepath.Join(t.TempDir(), "in"), change("a\n"+fits+"\r\n"+fits+"y\n"+strings.Repeat("z", 3*maxStep)+"\nb"))
		// Each run gets one call further than the last, so some stop while catching up, and some within the long line.
		out := &batches[string]{room: 1}
		for at, calls := []byte(nil), 1; !out.ended; calls = calls%5 + 1 {
			var err error
			at, err = step(t, lines(path, MaxRecord(len(fits))), path, at, calls, out)
			testbed.Must(t, err)
		}
		if !slices.Equal(out.values, []string{"a", fits, "b"}) || !slices.Equal(out.lines, []int64{1, 2, 5}) || len(out.bad) != 2 ||
			!strings.HasPrefix(out.bad[1], "4: line 4: it is longer than 200000 bytes") {
			t.Errorf("got the lines %v and the bad records %q", out.lines, out.bad)
		}
	}
}

func TestChangedFile(t *testing.T) {
	for name, c := range map[string]struct {
		before, after string
		changed       bool
	}{
		"copied":           {ordersCSV, ordersCSV, false},
		"appended":         {ordersCSV[:30], ordersCSV, false},
		"truncated":        {ordersCSV, ordersCSV[:25], true},
		"edited":           {ordersCSV, strings.Replace(ordersCSV, "1.5", "2.5", 1), true},
		"compressed again": {zipped(ordersCSV), zipped(strings.Replace(ordersCSV, "1.5", "2.5", 1)), true},
	} {
		path := save(t, filepath.Join(t.TempDir(), "in"), c.before)
		out := &batches[order]{room: 1}
		at, err := step(t, CSV[order](path), path, nil, 1, out)
		testbed.Must(t, err, os.Chtimes(save(t, path, c.after), time.Time{}, time.Unix(1000, 0)))
		_, err = step(t, CSV[order](path), path, at, -1, out)
		if !c.changed {
			expect(t, name, out, err)
		} else if !errors.Is(err, errChanged) || !errors.Is(err, engine.ErrHalted) || len(out.values) != 1 {
			t.Errorf("%s: got %v and %v", name, out.values, err)
		}
	}
}

func TestFileThatChangesWhileItIsOpen(t *testing.T) {
	path := save(t, filepath.Join(t.TempDir(), "in"), strings.Repeat("line\n", bufferSize))
	text, err := openText(path, nil)
	testbed.Must(t, err)
	defer func() { testbed.Must(t, text.file.Close()) }()
	s, err := newScanner(text, 100)
	testbed.Must(t, err, os.Truncate(path, 2*bufferSize))
	for err == nil {
		_, err = s.next()
	}
	if !errors.Is(err, errChanged) || !errors.Is(err, engine.ErrHalted) {
		t.Errorf("got %v", err)
	}
}

func TestDamagedInput(t *testing.T) {
	whole := zipped(ordersJSON)
	for contents, want := range map[string]string{whole[:len(whole)-9]: "incomplete", whole[:5]: "incomplete", "PK\x03\x04...": "spreadsheet"} {
		if _, err := readAll(t, JSONLines[order], contents); !errors.Is(err, engine.ErrHalted) || !strings.Contains(err.Error(), want) {
			t.Errorf("%q: got %v", contents, err)
		}
	}
	good, err := new(fileReader[order]).Position()
	testbed.Must(t, err)
	for _, at := range [][]byte{{}, good[:9], append([]byte{2}, good[1:]...)} {
		if _, err := step(t, JSONLines[order]("in"), "in", at, 1, new(batches[order])); !errors.Is(err, engine.ErrHalted) {
			t.Errorf("the position %x gave %v", at, err)
		}
	}
}

func TestListing(t *testing.T) {
	dir := t.TempDir()
	for _, name := range []string{"a.csv", "b[1].txt", "c.tmp", ".d.csv", "_SUCCESS", "sub/e.csv", ".git/f.csv"} {
		save(t, filepath.Join(dir, name), "")
	}
	testbed.Must(t, os.Symlink(dir, filepath.Join(dir, "sub/loop")))
	for pattern, want := range map[string]string{
		"": "a.csv b[1].txt sub/e.csv", "*.csv": "a.csv", "*/*.csv": "sub/e.csv", "*.tmp": "c.tmp", "b[1].txt": "b[1].txt", ".d.csv": ".d.csv",
		"*.json": "no readable file matches", "missing": "no such file", "[": "syntax error",
	} {
		splits, err := CSV[order](filepath.Join(dir, pattern)).Splits(t.Context())
		var names []string
		for _, split := range splits {
			names = append(names, strings.TrimPrefix(split.ID, dir+"/"))
		}
		if strings.Join(names, " ") != want && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%q: got %q and %v, want %s", pattern, names, err, want)
		}
	}
}

func FuzzRestarts(f *testing.F) {
	for _, seed := range []string{ordersCSV, ordersJSON, zipped(ordersCSV), "id,buyer_name,price\r1,\"\r", "\xff\xfei\x00", "id;price;buyername\n\" \"x\""} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, contents string) {
		_, _ = readAll(t, CSV[order], contents, MaxRecord(30))
		_, _ = readAll(t, JSONLines[order], contents, MaxRecord(50))
	})
}

func TestBadJSONIsRejectedWithItsCause(t *testing.T) {
	for line, want := range map[string]string{
		`{"time": "2026-01-13 12:00:03Z"}`:  `as "2006-01-02T15:04:05Z07:00"`,
		`{"time": "2026-01-13T12:00:03Z",}`: "invalid character '}'",
	} {
		if got, err := readAll(t, JSONLines[stamped], line); err != nil || len(got.bad) != 1 || !strings.Contains(got.bad[0], want) {
			t.Errorf("%s: got %q and %v, want %s", line, got.bad, err, want)
		}
	}
}
