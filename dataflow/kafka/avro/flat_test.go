// SPDX-License-Identifier: Apache-2.0

package avro

// This file compares the decoding of flat records with the library's, on generated schemas and records.

import (
	"encoding/binary"
	"fmt"
	"math"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"
	"unsafe"

	"github.com/twmb/avro"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
	"github.com/gust-stream/gust/dataflow/internal/slab"
	"github.com/gust-stream/gust/dataflow/kafka/internal/schemas"
)

type sample struct {
	S      string `avro:"s"`
	I      int32  `avro:"i,omitzero"`
	L      int64
	B      bool
	F      float32
	D      float64
	Ms, Us time.Time
	Ps     *string
	Pl     *int64
	Pt     *time.Time
	Hidden string `avro:"-"`
	own    int64
}

// generate returns a schema with some of the sample's fields and some others, and the Avro types of its fields.
func generate(rng *rand.Rand) (schema string, types []string) {
	const millis, micros = `{"type":"long","logicalType":"timestamp-millis"}`, `{"type":"long","logicalType":"timestamp-micros"}`
	names := strings.Fields("s i L B F D Ms Us Ps Pl Pt Hidden own S other")
	all := []string{
		`"string"`, `"int"`, `"long"`, `"boolean"`, `"float"`, `"double"`, millis, micros, `"string"`, `"long"`, millis, `"string"`, `"long"`, `"bytes"`,
		`{"type":"string","logicalType":"uuid"}`,
	}
	var fields []string
	for _, i := range rng.Perm(len(names))[:1+rng.IntN(6)] {
		t := all[i]
		if rng.IntN(10) == 0 {
			t = all[rng.IntN(len(all))]
		}
		t = fmt.Sprintf([]string{`%s`, `%s`, `["null",%s]`, `[%s,"null"]`}[rng.IntN(4)], t)
		fields, types = append(fields, fmt.Sprintf(`{"name":%q,"type":%s}`, names[i], t)), append(types, t)
	}
	return `{"type":"record","name":"r","fields":[` + strings.Join(fields, ",") + `]}`, types
}

func appendValue(dst []byte, rng *rand.Rand, t string) []byte {
	if t[0] == '[' {
		branch := rng.IntN(2)
		if dst = append(dst, byte(2*branch)); strings.HasPrefix(t, `["null"`) == (branch == 0) {
			return dst
		}
	}
	length := []int{0, 1, 5, 63, 64, 300}[rng.IntN(6)]
	switch {
	case strings.Contains(t, "boolean"):
		return append(dst, byte(rng.IntN(2)))
	case strings.Contains(t, "float"):
		length = 4
	case strings.Contains(t, "double"):
		length = 8
	case strings.Contains(t, "string"), strings.Contains(t, "bytes"):
		dst = binary.AppendVarint(dst, int64(length))
	default:
		return binary.AppendVarint(dst, int64(rng.Uint64())>>rng.IntN(64))
	}
	for range length {
		dst = append(dst, byte(rng.Uint32()))
	}
	return dst
}

func flatSample(t *testing.T, text string) flatRecord {
	t.Helper()
	schema, err := parseSchema(text)
	if err != nil {
		t.Fatal(err)
	}
	return flatRecordOf(gotype.For[sample](), schema)
}

// compare reports whether the flat path has taken the record.
func compare(t *testing.T, schema *avro.Schema, record flatRecord, data []byte) bool {
	t.Helper()
	var got, want sample
	input := slices.Clone(data)
	if !record.decode(input, unsafe.Pointer(&got), new(slab.Strings)) {
		return false
	}
	clear(input)
	rest, err := schema.Decode(data, &want, avro.SkipUnknown())
	if math.IsNaN(float64(got.F)) && math.IsNaN(float64(want.F)) {
		got.F, want.F = 0, 0
	}
	if math.IsNaN(got.D) && math.IsNaN(want.D) {
		got.D, want.D = 0, 0
	}
	if err != nil || len(rest) > 0 || !reflect.DeepEqual(got, want) {
		t.Fatalf("%x with the schema %s gives %+v, but the library has %+v, the rest %x and the error %v", data, schema, got, want, rest, err)
	}
	return true
}

func TestFlatRecordsOnGeneratedInput(t *testing.T) {
	rng, taken := rand.New(rand.NewPCG(1, 2)), 0
	for range 1000 {
		text, types := generate(rng)
		schema := avro.MustParse(text)
		record := flatSample(t, text)
		for i := 0; i < 50 && record != nil; i++ {
			var data []byte
			for _, t := range types {
				data = appendValue(data, rng, t)
			}
			if compare(t, schema, record, data) {
				taken++
			}
			at, noise := rng.IntN(len(data)), []byte{0, 1, 2, 4, 0x7f, 0x80, 0x81, 0xff}[rng.IntN(8)]
			compare(t, schema, record, data[:at])
			compare(t, schema, record, slices.Insert(slices.Clone(data), at, noise))
			data[at] = noise
			compare(t, schema, record, data)
		}
	}
	if taken < 15_000 {
		t.Errorf("the flat path has taken only %d records", taken)
	}
}

func TestTheGeneralDecoderDecidesOnOtherRecords(t *testing.T) {
	type record struct{ A, B string }
	decode, err := decoder[record](`{"type":"record","name":"r","fields":[{"name":"A","type":"string"},{"name":"B","type":"string"}]}`, nil, options{})
	if err != nil {
		t.Fatal(err)
	}
	var got record
	if err := decode([]byte("\x02a\x04bc"), &got, new(schemas.Memory)); err != nil || got != (record{"a", "bc"}) {
		t.Errorf("got %+v and %v", got, err)
	}
	if err := decode([]byte("\x02a\x04bcd"), new(record), new(schemas.Memory)); !strings.Contains(fmt.Sprint(err), "longer than its schema") {
		t.Errorf("got the error %v", err)
	}
}

func FuzzFlatRecord(f *testing.F) {
	f.Add(uint64(1), []byte("\x02a\x04bc"))
	f.Fuzz(func(t *testing.T, seed uint64, data []byte) {
		text, _ := generate(rand.New(rand.NewPCG(seed, 0)))
		schema := avro.MustParse(text)
		if record := flatSample(t, text); record != nil {
			compare(t, schema, record, data)
		}
	})
}
