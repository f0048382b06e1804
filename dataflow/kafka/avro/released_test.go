// SPDX-License-Identifier: Apache-2.0

package avro

// This file compares the format with the library, to which release f870b8cf left the schemas and the values.

import (
	"bytes"
	"database/sql"
	"encoding/json"
	"fmt"
	"math/big"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/twmb/avro"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/gotype"
	"github.com/gust-stream/gust/dataflow/kafka/internal/schemas"
)

type (
	tree struct {
		Kids []*tree `avro:"kids"`
	}
	address struct{ City string }
	hash    [2]byte
	// mood is an integer with a text, and loud is a string with another.
	mood int32
	loud string
)

func (m mood) MarshalText() ([]byte, error) { return []byte(strings.Repeat("A", int(m))), nil }

func (m *mood) UnmarshalText(text []byte) error {
	*m = mood(len(text))
	return nil
}

func (l loud) MarshalText() ([]byte, error) { return []byte(strings.ToUpper(string(l))), nil }

func (l *loud) UnmarshalText(text []byte) error {
	*l = loud(strings.ToLower(string(text)))
	return nil
}

type wide struct {
	dataflow.Result[string, int64]
	Value   uint16
	Home    address  `avro:"home,type-alias=[a,b]"`
	Work    *address `avro:",alias=office,alias=job"`
	Inlined address  `avro:",inline"`
	Age     int32    `avro:"age,omitzero,default=18"`
	Note    *string  `avro:",omitzero"`
	Word    string   `avro:",default=a,b"`
	Tree    tree
	Hashes  [2]hash
	Raw     [3]byte
	ID      uuid.UUID
	Fixed   uuid.UUID `avro:",uuid"`
	Text    string    `avro:",uuid"`
	Price   *big.Rat  `avro:",decimal(10,2)"`
	Big     *big.Int
	Day     time.Time `avro:",date"`
	Local   time.Time `avro:",local-timestamp-micros"`
	Clock   time.Time `avro:",time-millis"`
	Micros  int64     `avro:",timestamp-micros"`
	Length  time.Duration
	Span    avro.Duration
	Null    sql.NullString
	Address netip.Addr
	Mood    mood
	Loud    loud
	Counts  map[string][]float32
	Twice   **uint32
	Maybe   *[]byte
	*Extra
	Stamp  stamp
	Labels map[string]string
	Sums   map[string]int64
	Words  []string
}

// Extra is an embedded pointer, and stamp has only the newer of the methods for a text.
type (
	Extra struct{ More int64 }
	stamp struct{ n byte }
)

func (s stamp) AppendText(dst []byte) ([]byte, error) { return append(dst, 'a'+s.n), nil }

func (s *stamp) UnmarshalText(text []byte) error {
	s.n = slices.Concat(text, []byte("a"))[0] - 'a'
	return nil
}

func TestSchemasAndRecordsThatWereRightStayTheSame(t *testing.T) {
	old := avro.MustSchemaFor[wide]()
	e, err := newEncoder(gotype.For[wide](), "", nil, newWriters(nil, true))
	if err != nil || e.text != old.String() {
		t.Fatalf("got %v and\n%+v, want\n%s", err, e, old)
	}
	reader, err := newRecordReader(gotype.For[wide](), e.text, nil, nil)
	if err != nil {
		t.Fatal(err)
	}
	now := time.Unix(1_774_825_200, 123_456_789).In(time.FixedZone("", 3600))
	full := wide{
		Value: 1, Work: &address{"b"}, Inlined: address{"c"}, Age: 2, Note: new(""), Tree: tree{[]*tree{nil, {}}}, Hashes: [2]hash{{1}, {2}}, ID: uuid.Max,
		Fixed: uuid.Max, Text: uuid.Max.String(), Price: big.NewRat(-1999, 100), Big: big.NewInt(3), Day: now, Local: now, Clock: now, Micros: 4, Length: -1500 * time.Microsecond,
		Span: avro.Duration{Days: 5}, Null: sql.NullString{String: "d", Valid: true}, Address: netip.IPv6Loopback(), Mood: 2, Loud: "e",
		Counts: map[string][]float32{"f": {1.5}}, Twice: new(new(uint32(6))), Maybe: &[]byte{}, Extra: &Extra{7}, Stamp: stamp{8},
		Labels: map[string]string{"g": "h"}, Sums: map[string]int64{"i": 9}, Words: strings.Split(strings.Repeat("jk", maxReserved), ""),
	}
	for _, value := range []wide{{}, full} {
		want, wantErr := old.Encode(&value)
		got, err := e.append(nil, gotype.Address(reflect.ValueOf(&value).Elem()))
		if err != nil || wantErr != nil || !bytes.Equal(got, want) {
			t.Fatalf("got %q and %v, want %q and %v", got, err, want, wantErr)
		}
		var read, wantRead wide
		_, wantErr = old.Decode(want, &wantRead)
		if err := reader.decode(want, gotype.Address(reflect.ValueOf(&read).Elem()), new(schemas.Memory)); err != nil || wantErr != nil || asJSON(&read) != asJSON(&wantRead) {
			t.Errorf("got %s and %v, want %s and %v", asJSON(&read), err, asJSON(&wantRead), wantErr)
		}
	}
}

// asJSON also shows the type within an interface.
func asJSON(pointer any) string {
	text, err := json.Marshal(pointer)
	return fmt.Sprintf("%T %s %v", reflect.ValueOf(pointer).Elem().Interface(), text, err)
}

func logicalSchema(base, name string) string {
	return fmt.Sprintf(`{"type":%q,"logicalType":%q}`, base, name)
}

// TestPairsThatTheLibraryCarries tries each schema with each type. Whatever the library reads and writes back must still come out the same.
func TestPairsThatTheLibraryCarries(t *testing.T) {
	const pair = `{"type":"record","name":"r","fields":[{"name":"a","type":"int"},{"name":"b","type":["null","int"],"default":null}]}`
	id := uuid.Max.String()
	records := map[string]string{
		`"null"`: "", `"boolean"`: "\x01", `"int"`: "\x06", `"long"`: "\x06", `"float"`: "\x00\x00\x40\x40", `"double"`: "\x00\x00\x00\x00\x00\x00\x08\x40",
		`"string"`: "\x04AA", `{"type":"fixed","name":"f","size":2}`: "AA", `{"type":"enum","name":"e","symbols":["B","C","AA"]}`: "\x04",
		`{"type":"array","items":"int"}`: "\x04\x02\x04\x00", `{"type":"map","values":"int"}`: "\x02\x02a\x02\x00", pair: "\x02\x02\x04",
		`["null","string","long"]`: "\x04\x06", `["bytes","null"]`: "\x00\x04AA", `["int",` + pair + `]`: "\x02\x02\x00",
		logicalSchema("int", "date"): "\x06", logicalSchema("int", "time-millis"): "\x06", logicalSchema("long", "time-micros"): "\x06",
		logicalSchema("long", "timestamp-millis"): "\x06", logicalSchema("long", "local-timestamp-nanos"): "\x06", logicalSchema("string", "uuid"): "\x48" + id,
		`{"type":"fixed","name":"u","size":16,"logicalType":"uuid"}`:                             string(uuid.Max[:]),
		`{"type":"fixed","name":"d","size":12,"logicalType":"duration"}`:                         "abcdefghijkl",
		`[{"type":"bytes","logicalType":"decimal","precision":4,"scale":2}]`:                     "\x00\x04\x07\xcf",
		`{"type":"fixed","name":"n","size":2,"logicalType":"decimal","precision":4}`:             "\x07\xcf",
		`[` + logicalSchema("bytes", "big-decimal") + `]`:                                        "\x00\x08\x04\x07\xcf\x04",
		`{"type":"long","connect.name":"io.debezium.time.MicroTimestamp"}`:                       "\x06",
		`{"type":"record","name":"l","fields":[{"name":"a","type":"int","logicalType":"date"}]}`: "\x06",
	}
	values := []any{
		false, int8(0), int64(0), uint32(0), float32(0), float64(0), "", json.Number(""), loud(""), mood(0),
		[]byte{},
		hash{},
		uuid.UUID{},
		[12]byte{},
		time.Time{},
		big.Rat{},
		avro.Duration{},
		[]int64{},
		[2]int32{},
		[]any{},
		avro.ArrayRecord{},
		map[string]int32{},
		map[string]any{},
		new(any), new(int64),
	}
	compared := 0
	for text, data := range records {
		old := avro.MustParse(text)
		for _, value := range append(values, nil) {
			of := reflect.TypeOf(value)
			if of == nil {
				of = reflect.TypeFor[any]()
			}
			want := reflect.New(of)
			if _, err := old.Decode([]byte(data), want.Interface()); err != nil {
				continue
			}
			compared++
			got := reflect.New(of)
			reader, err := newRecordReader(gotype.Of(of), text, nil, nil)
			if err == nil {
				err = reader.decode([]byte(data), gotype.Address(got.Elem()), new(schemas.Memory))
			}
			if err != nil || asJSON(got.Interface()) != asJSON(want.Interface()) {
				t.Errorf("read %s into %v: got %s and %v, want %s", text, of, asJSON(got.Interface()), err, asJSON(want.Interface()))
			}
			if again, err := old.Encode(want.Interface()); err != nil || string(again) != data || text == `"null"` {
				continue
			}
			var written []byte
			e, err := newEncoder(gotype.Of(of), text, reader.schema, newWriters(nil, true))
			if err == nil {
				written, err = e.append(nil, gotype.Address(want.Elem()))
			}
			if err != nil || string(written) != data {
				t.Errorf("write %v as %s: got %q and %v, want %q", of, text, written, err, data)
			}
		}
	}
	if compared < 200 {
		t.Errorf("only %d pairs were compared", compared)
	}
}
