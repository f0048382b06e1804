// SPDX-License-Identifier: Apache-2.0

package parquet

// This file compares the files with those of release f870b8cf, which left the schema and the values to the library.

import (
	"bytes"
	"database/sql"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/uuid"
	"github.com/parquet-go/parquet-go"
	"github.com/parquet-go/parquet-go/deprecated"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/conformtest"
	"github.com/gust-stream/gust/dataflow/internal/gotype"
	"github.com/gust-stream/gust/internal/testbed"
)

func released[T any](t *testing.T, rows ...T) []byte {
	t.Helper()
	var contents bytes.Buffer
	if err := parquet.Write(&contents, rows, parquet.Compression(&parquet.Snappy)); err != nil {
		t.Fatal(err)
	}
	return contents.Bytes()
}

// dump returns the schema of a file, and its values with their levels.
func dump(t *testing.T, contents []byte) string {
	t.Helper()
	reader := parquet.NewReader(bytes.NewReader(contents))
	rows := make([]parquet.Row, reader.NumRows())
	if n, err := reader.ReadRows(rows); n != len(rows) {
		t.Fatal(n, err)
	}
	return strings.ReplaceAll(fmt.Sprintf("%v\n%+v", reader.Schema(), rows), " C:", "\nC:")
}

func TestFilesThatWereRightStayTheSame(t *testing.T) {
	type inner struct{ N int8 }
	type row struct {
		inner    `parquet:"ignored"`
		Small    uint16
		Text     string `parquet:"text,optional,dict,id(3)"`
		Data     []byte `parquet:",optional"`
		ID       uuid.UUID
		Hash     [2]byte
		At       time.Time
		Maybe    *time.Time `parquet:",timestamp(microsecond:local)"`
		Unset    time.Time  `parquet:",optional"`
		Length   time.Duration
		Clock    time.Duration `parquet:",time"`
		Cents    *int64        `parquet:",decimal(2:12)"`
		Digits   []byte        `parquet:",decimal(0:4)"`
		Day      int32         `parquet:",date"`
		Note     sql.NullString
		Group    inner            `parquet:",optional"`
		Lists    [][]int32        `parquet:",list,optional"`
		Pointers []*float32       `parquet:",list"`
		Counts   map[int64]*inner `parquet:",optional" parquet-key:",timestamp"`
		Extra    map[string]int   `parquet:"json_extra"`
		Doc      *inner           `parquet:",json"`
		Raw      json.RawMessage  `parquet:",json"`
		Untagged json.RawMessage
		Any      any `parquet:",variant"`
		Old      deprecated.Int96
		Span     [12]byte `parquet:",interval"`
		Shape    []byte   `parquet:",geometry"`
		Named    int      `protobuf:"varint,1,opt,name=snake_case,proto3"`
	}
	now := time.Unix(1_774_825_200, 123_456_789).In(time.FixedZone("", 3600))
	rows := []row{{At: now, Digits: []byte{0, 0}, Raw: []byte("1"), Untagged: []byte("2"), Any: "a"}, {
		inner{-1},
		2, "t",
		[]byte{},
		uuid.Max,
		[2]byte{1, 2},
		now, &now, now, time.Hour, time.Minute, new(int64(-5)),
		[]byte{0xff, 0xfe},
		7,
		sql.NullString{String: "n", Valid: true},
		inner{3},
		[][]int32{{1, 2}, {}, {3}},
		[]*float32{nil, new(float32(1.5))},
		map[int64]*inner{4: {5}},
		map[string]int{"a": 1},
		&inner{6}, []byte("{}"), []byte("[]"), int64(8),
		deprecated.Int96{1, 2, 3},
		[12]byte{1},
		[]byte{1, 1, 0, 0, 0, 20: 0},
		9,
	}}
	l, err := layoutOf(gotype.For[row]())
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "new")
	writeFile(t, path, l, reflect.ValueOf(rows))
	contents, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(dump(t, released(t, rows...)), dump(t, contents)); diff != "" {
		t.Error(diff)
	}
}

type item struct {
	N     int64
	Codes []int32
}

// oldRow has slices, which were bare repeated fields.
type oldRow struct {
	Tags  []string
	Items []item
	Sizes map[string][]int64
}

// readTogether has an oracle read a record from an old file and from a new one, in both orders.
func readTogether[T any](t *testing.T, oracle conformtest.Oracle, row T, actions ...string) {
	t.Helper()
	dir := t.TempDir()
	l, err := layoutOf(gotype.For[T]())
	if err != nil {
		t.Fatal(err)
	}
	var requests []conformtest.Request
	for _, names := range [][2]string{{"1", "2"}, {"4", "3"}} {
		before := filepath.Join(dir, names[0])
		after := filepath.Join(dir, names[1])
		writeFile(t, after, l, reflect.ValueOf([]T{row}))
		if err := os.WriteFile(before, released(t, row), 0o600); err != nil {
			t.Fatal(err)
		}
		for _, action := range actions {
			requests = append(requests, conformtest.Request{"do": action, "paths": []string{min(before, after), max(before, after)}})
		}
	}
	for i, answer := range oracle.Ask(t, requests) {
		if answer.Error != "" || len(answer.Values) != 2 || fmt.Sprint(answer.Values[0]) != fmt.Sprint(answer.Values[1]) {
			t.Errorf("%v: %+v", requests[i], answer)
		}
	}
}

func TestOldAndNewFilesAreReadTogether(t *testing.T) {
	testbed.Long(t)
	type row struct {
		dataflow.Result[string, int64]
		oldRow
	}
	start := time.UnixMilli(1_774_825_200_001)
	r := row{Start: start, End: start.Add(time.Hour), Tags: []string{"a", "b"}, Items: []item{{1, []int32{2}}, {}}, Sizes: map[string][]int64{"k": {3}}}
	readTogether(t, conformtest.Python(t), r, "read_pyarrow", "read_duckdb")
}
