// SPDX-License-Identifier: Apache-2.0

package avro

// This file tests the resolution of schemas, the units of values, and damaged input.

import (
	"encoding/binary"
	"fmt"
	"math/big"
	"reflect"
	"strings"
	"testing"
	"time"
	_ "time/tzdata"

	"github.com/twmb/avro"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/gotype"
	"github.com/gust-stream/gust/dataflow/kafka"
	"github.com/gust-stream/gust/dataflow/kafka/internal/schemas"
)

// recordOf takes names, each followed by a type and any further attributes.
func recordOf(name string, fields ...string) string {
	var list []string
	for i := 0; i < len(fields); i += 2 {
		list = append(list, fmt.Sprintf(`{"name":%q,"type":%s}`, fields[i], fields[i+1]))
	}
	return fmt.Sprintf(`{"type":"record","name":%q,"fields":[%s]}`, name, strings.Join(list, ","))
}

// encoded takes integers and strings.
func encoded(parts ...any) (data []byte) {
	for _, part := range parts {
		if text, ok := part.(string); ok {
			data = appendLength(data, text)
		} else {
			data = binary.AppendVarint(data, int64(as[int](part)))
		}
	}
	return data
}

// readAs returns the value or the error, as text.
func readAs[T any](writer, reader string, data []byte) string {
	var resolved *node
	if reader != "" {
		resolved, _ = parseSchema(reader)
	}
	var value T
	decode, err := decoder[T](writer, nil, options{schema: resolved})
	if err == nil {
		err = decode(data, &value, new(schemas.Memory))
	}
	if err != nil {
		return "error: " + err.Error()
	}
	return fmt.Sprint(value)
}

func expect(t *testing.T, got, want string) {
	t.Helper()
	if reason, isError := strings.CutPrefix(want, "error: "); got != want && (!isError || !strings.HasPrefix(got, "error: ") || !strings.Contains(got, reason)) {
		t.Errorf("got %s, want %s", got, want)
	}
}

func connect(base, name string) string {
	return fmt.Sprintf(`{"type":%q,"connect.name":%q}`, base, name)
}

func TestUnits(t *testing.T) {
	micros := logicalSchema("long", "timestamp-micros")
	millis := logicalSchema("long", "timestamp-millis")
	expect(t, readAs[time.Time](micros, millis, encoded(1_000_001)), "1970-01-01 00:00:01.000001 +0000 UTC")
	expect(t, readAs[any](micros, millis, encoded(1_000_001)), "1970-01-01 00:00:01.000001 +0000 UTC")
	expect(t, readAs[int64](micros, millis, encoded(2000)), "2")
	expect(t, readAs[int64](micros, millis, encoded(2001)), "error: no whole number of milliseconds")
	expect(t, readAs[time.Time](logicalSchema("int", "date"), millis, encoded(1)), "1970-01-02 00:00:00 +0000 UTC")
	expect(t, readAs[time.Time](`"long"`, millis, encoded(1)), "1970-01-01 00:00:00.001 +0000 UTC")
	expect(t, readAs[time.Time](`"long"`, "", encoded(1)), "error: needs a valid logical type")
	expect(t, readAs[int64](micros, logicalSchema("long", "time-micros"), encoded(1)), "error: cannot be resolved")
	expect(t, readAs[time.Duration](millis, "", encoded(1)), "error: does not fit time.Duration")
	type tagged struct {
		At int64 `avro:",timestamp-micros"`
	}
	expect(t, readAs[tagged](recordOf("r", "At", millis), "", encoded(2)), "{2000}")
	for schema, want := range map[string]string{
		connect("int", "io.debezium.time.Date"):                    "1970-01-04 00:00:00 +0000 UTC",
		connect("long", "io.debezium.time.Timestamp"):              "1970-01-01 00:00:00.003 +0000 UTC",
		connect("long", "io.debezium.time.MicroTimestamp"):         "1970-01-01 00:00:00.000003 +0000 UTC",
		connect("long", "io.debezium.time.NanoTimestamp"):          "1970-01-01 00:00:00.000000003 +0000 UTC",
		connect("long", "org.apache.kafka.connect.data.Timestamp"): "1970-01-01 00:00:00.003 +0000 UTC",
	} {
		expect(t, readAs[struct{ At time.Time }](recordOf("r", "At", schema), "", encoded(3)), "{"+want+"}")
	}
	expect(t, readAs[time.Duration](connect("int", "io.debezium.time.Time"), "", encoded(3)), "3ms")
	expect(t, readAs[time.Duration](connect("double", "io.debezium.time.MicroDuration"), "", appendFloat(nil, kindDouble, 3)), "3µs")
	expect(t, readAs[time.Duration](connect("long", "io.debezium.time.MicroDuration"), "", encoded(1<<62)), "error: too many")
}

func TestADurationWhoseSchemaHasNoUnit(t *testing.T) {
	type call struct {
		Wait time.Duration `avro:"wait,time-millis"`
	}
	plain := recordOf("r", "wait", `"int"`)
	expect(t, readAs[call](plain, "", encoded(1500)), "error: has no unit")
	expect(t, writeAs(plain, call{time.Second}), "error: has no unit")
	expect(t, readAs[call](plain, recordOf("r", "wait", `{"type":"int","logicalType":"time-millis"}`), encoded(1500)), "{1.5s}")
}

func TestDecimals(t *testing.T) {
	of := func(attributes string) string { return recordOf("r", "N", `{"type":"bytes",`+attributes+`}`) }
	scaled := func(scale int) string {
		return of(fmt.Sprintf(`"logicalType":"decimal","precision":4,"scale":%d`, scale))
	}
	type exact struct{ N *big.Rat }
	data := encoded("\x07\xcf")
	expect(t, readAs[exact](scaled(2), scaled(3), data), "{1999/100}")
	expect(t, readAs[struct{ N []byte }](scaled(2), scaled(3), data), "error: has the scale 2")
	expect(t, readAs[struct{ N int64 }](scaled(2), "", data), "error: 19.99 does not fit int64")
	expect(t, readAs[struct{ N []byte }](scaled(5), "", data), "{[7 207]}")
	expect(t, readAs[exact](scaled(5), "", data), "error: needs a valid logical type")
	expect(t, readAs[exact](of(`"logicalType":"decimal","precision":4,"scale":-2,"connect.name":"org.apache.kafka.connect.data.Decimal","connect.parameters":{"scale":"-2"}`), "", data), "{199900/1}")
	variable := recordOf("io.debezium.data.VariableScaleDecimal", "scale", `"int"`, "value", `"bytes"`)
	expect(t, readAs[string](variable, "", encoded(2, "\x07\xcf")), "19.99")
	expect(t, readAs[float64](variable, "", encoded(2, "\x07\xcf")), "19.99")
	expect(t, readAs[*big.Rat](variable, "", encoded(1<<30, "\x01")), "error: too large")
	expect(t, readAs[*big.Rat](recordOf("other", "scale", `"int"`, "value", `"bytes"`), "", encoded(2, "\x07\xcf")), "error: does not fit big.Rat")
}

func TestOnlyTheRecordsThatCannotBeResolvedFail(t *testing.T) {
	enum := func(rest string) string { return `{"type":"enum","name":"e","symbols":` + rest + `}` }
	writer := enum(`["NEW","REFUNDED","PAID"]`)
	expect(t, readAs[string](writer, enum(`["PAID","NEW"]`), encoded(2)), "PAID")
	expect(t, readAs[int](writer, enum(`["PAID","NEW"]`), encoded(2)), "0")
	expect(t, readAs[string](writer, enum(`["PAID","NEW"]`), encoded(1)), "error: neither the symbol REFUNDED")
	expect(t, readAs[string](writer, enum(`["PAID","NEW"],"default":"NEW"`), encoded(1)), "NEW")
	expect(t, readAs[string](`["null","string"]`, `"string"`, encoded(1, "a")), "a")
	expect(t, readAs[string](`["null","string"]`, `"string"`, encoded(0)), "error: cannot be resolved")
	expect(t, readAs[any](`"int"`, `["null","string","double"]`, encoded(3)), "3")
	reader := recordOf("r", "b", `"long","aliases":["a"]`, "c", `{"type":"map","values":["int","null"]},"default":{"x":1}`)
	expect(t, readAs[any](recordOf("old.r", "z", `"string"`, "a", `"int"`), reader, encoded("z", 7)), "map[b:7 c:map[x:1]]")
	expect(t, readAs[any](recordOf("r", "z", `"string"`), reader, encoded("z")), `error: no field "b"`)
	expect(t, readAs[any](recordOf("other", "b", `"long"`), reader, encoded(1)), "error: cannot be resolved")
}

func TestAliasesAndDefaultsOfTags(t *testing.T) {
	type user struct {
		Name string    `avro:"name,alias=[nick,login]"`
		Age  int32     `avro:"age,default=18"`
		Tags []string  `avro:"tags,default=[\"new\"]"`
		Zip  string    `avro:"zip,default=01234"`
		Seen time.Time `avro:"seen,timestamp-micros,default=1"`
	}
	const rest = " [new] 01234 1970-01-01 00:00:00.000001 +0000 UTC}"
	expect(t, readAs[user](recordOf("r", "login", `"string"`), "", encoded("ann")), "{ann 18"+rest)
	expect(t, readAs[user](recordOf("r", "login", `"string"`, "name", `"string"`, "age", `"int"`), "", encoded("a", "ann", 0)), "{ann 0"+rest)
	expect(t, readAs[user](recordOf("r", "age", `"int"`), "", encoded(1)), `error: no field "name"`)
}

func TestUnionsOfRecords(t *testing.T) {
	union := "[" + recordOf("Placed", "order_id", `"long"`, "cents", `"long"`) + "," + recordOf("Cancelled", "order_id", `"long"`) + "," + recordOf("Ping", "n", `"int"`) + "]"
	type change struct {
		ID    int64 `avro:"order_id"`
		Cents int64 `avro:"cents"`
	}
	expect(t, readAs[change](union, "", encoded(1, 42)), "{42 0}")
	expect(t, readAs[change](union, "", encoded(2, 42)), `error: no field "order_id"`)
	type optional struct {
		ID *int64 `avro:"order_id"`
	}
	expect(t, readAs[optional](union, "", encoded(2, 42)), "error: fills no field")
	expect(t, readAs[struct{ OrderID int64 }](union, "", encoded(1, 42)), "error: needs the tag `avro:\"order_id\"`")
}

// writeAs returns the record or the error, as text.
func writeAs[T any](schema string, value T, calendars ...*gotype.Calendar) string {
	var own *node
	if schema != "" {
		own, _ = parseSchema(schema)
	}
	var data []byte
	e, err := newEncoder(gotype.For[T](), schema, own, newWriters(calendars, true))
	if err == nil {
		data, err = e.append(nil, gotype.Address(reflect.ValueOf(&value).Elem()))
	}
	if err != nil {
		return "error: " + err.Error()
	}
	return string(data)
}

func TestWritingWithASchema(t *testing.T) {
	london, err := time.LoadLocation("Europe/London")
	if err != nil {
		t.Fatal(err)
	}
	bound := time.Date(2026, 3, 30, 0, 0, 0, 0, london).UTC()
	days := &gotype.Calendar{Zone: london, IsBound: func(millis int64) bool { return millis == bound.UnixMilli() }}
	expect(t, writeAs(logicalSchema("int", "date"), bound), string(encoded(20541)))
	expect(t, writeAs(logicalSchema("int", "date"), bound.Format(time.RFC3339), days), string(encoded(20541)))
	expect(t, writeAs[any](logicalSchema("int", "date"), bound, days), string(encoded(20542)))
	expect(t, writeAs(connect("long", "io.debezium.time.MicroDuration"), time.Millisecond), string(encoded(1000)))
	expect(t, writeAs(recordOf("io.debezium.data.VariableScaleDecimal", "scale", `"int"`, "value", `"bytes"`), 19.99), string(encoded(2, "\x07\xcf")))
	expect(t, writeAs(`"double"`, int64(1<<53+1)), "error: does not fit the type double")
	expect(t, writeAs(`"float"`, 1e300), "error: does not fit a float")
	type key struct{ Shop, page string }
	partial := recordOf("r", "Key", recordOf("k", "Shop", `"string"`))
	expect(t, writeAs(partial, dataflow.Result[key, int]{Key: key{"a", "b"}}), "error: field page: the record k lacks it")
	type Cancelled struct{ ID int }
	expect(t, writeAs("["+recordOf("Placed", "ID", `"long"`)+","+recordOf("Cancelled", "ID", `"long"`)+"]", Cancelled{7}), string(encoded(1, 7)))
	loop := &tree{}
	loop.Kids = []*tree{loop}
	expect(t, writeAs("", loop), "error: nested too deeply")
}

func TestBytesWithAndWithoutTheirLength(t *testing.T) {
	expect(t, writeAs(`"bytes"`, []byte("\x02a")), "\x02a")
	old, err := avro.MustParse(`"bytes"`).Encode([]byte("old"))
	if err != nil {
		t.Fatal(err)
	}
	for prefixed, want := range map[bool][]string{false: {"\x06old", "new", "", "\x06old"}, true: {"old", "new", "", "old"}} {
		decode, err := decoder[string](`{"type":"bytes"}`, nil, options{prefixed: prefixed})
		if err != nil {
			t.Fatal(err)
		}
		for i, record := range [][]byte{old, []byte("new"), {}, old} {
			var got string
			if err := decode(record, &got, new(schemas.Memory)); err != nil {
				t.Fatal(err)
			}
			expect(t, got, want[i])
		}
	}
}

func TestUnexportedFieldsOutsideAKeyAreLeftOut(t *testing.T) {
	type token struct{ secret string }
	type login struct {
		User  string
		Token token
	}
	expect(t, writeAs("", login{"ann", token{"a"}}), string(encoded("ann")))
	expect(t, readAs[login](recordOf("r", "User", `"string"`, "Token", recordOf("token")), "", encoded("ann")), "{ann {}}")
	expect(t, readAs[token](recordOf("token", "secret", `"string"`), "", encoded("a")), "error: has no exported fields")
}

func TestTypesAreRefusedWhenTheJobIsBuilt(t *testing.T) {
	registry := kafka.Registry{URL: "http://localhost"}
	cluster := kafka.Brokers("localhost:9092")
	_, err := kafka.Sink(cluster, "out", Format[struct{ Price big.Rat }](registry)).Describe()
	expect(t, fmt.Sprint("error: ", err), "error: field Price: a big.Rat needs an option")
	_, err = kafka.Source(cluster, "in", Format[struct{ Price big.Rat }](registry)).Describe()
	expect(t, fmt.Sprint(err), "<nil>")
	_, err = kafka.Source(cluster, "in", Format[struct{ N bool }](registry, Schema(recordOf("r", "N", `"long"`)))).Describe()
	expect(t, fmt.Sprint("error: ", err), "error: field N: the long does not fit bool")
}

func TestRecordsThatClaimTooMuch(t *testing.T) {
	expect(t, readAs[any](`{"type":"array","items":"null"}`, "", encoded(1<<31)), "error: shorter than")
	expect(t, readAs[any](`"string"`, "", encoded(1<<31)), "error: shorter than")
	expect(t, readAs[any](recordOf("r", "next", `"r"`), "", nil), "error: nested too deeply")
	// Each level doubles the number of records, none of which takes a byte.
	schema := recordOf("r0")
	for i := 1; i < 60; i++ {
		schema = recordOf(fmt.Sprint("r", i), "a", schema, "b", fmt.Sprintf(`"r%d"`, i-1))
	}
	expect(t, readAs[any](schema, "", nil), "error: too many parts")
	expect(t, readAs[struct{}](schema, "", nil), "error: too many parts")
}

func FuzzDecode(f *testing.F) {
	text, err := derive(gotype.For[wide]())
	if err != nil {
		f.Fatal(err)
	}
	f.Add(text, text, []byte(writeAs("", wide{})))
	f.Add(recordOf("r", "a", `["null","r"]`), recordOf("r", "b", `"r","default":{}`), encoded(1, 0))
	f.Fuzz(func(_ *testing.T, writer, reader string, data []byte) {
		readAs[wide](writer, reader, data)
		readAs[any](writer, reader, data)
	})
}
