// SPDX-License-Identifier: Apache-2.0

package avro

// This file compares the format with Apache Avro for Java, in both directions.

import (
	"encoding/json"
	"fmt"
	"math"
	"math/big"
	"math/rand/v2"
	"reflect"
	"strconv"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/gust-stream/gust/dataflow/internal/conformtest"
	"github.com/gust-stream/gust/dataflow/internal/gotype"
	"github.com/gust-stream/gust/dataflow/kafka/internal/schemas"
	"github.com/gust-stream/gust/internal/testbed"
)

type kinds = []conformtest.Kind

func TestConformanceOfWriting(t *testing.T) {
	testbed.Long(t)
	java := conformtest.Java(t)
	times := kinds{conformtest.Time, conformtest.Int}
	conformtest.Run(t, conformtest.Connector{
		Tag: "avro", TimeUnit: time.Millisecond, DurationUnit: time.Millisecond,
		Options: []conformtest.Option{
			{Text: "omitzero", For: kinds{conformtest.Bool, conformtest.Int, conformtest.Uint, conformtest.Struct}, ZeroIsNull: true},
			{Text: "timestamp-micros", For: times, Unit: time.Microsecond},
			{Text: "timestamp-nanos", For: times, Unit: time.Nanosecond},
			{Text: "date", For: times, Unit: conformtest.Day},
			{Text: "time-micros", For: kinds{conformtest.Duration}, Unit: time.Microsecond},
			{Text: "decimal(4,2)", For: kinds{conformtest.Decimal}},
			{Text: "decimal(40,3)", For: kinds{conformtest.Decimal}},
			{Text: "uuid", For: kinds{conformtest.UUID}},
		},
		Carry: func(t *testing.T, cases []*conformtest.Case) { //nolint:thelper // It is no helper.
			var requests []conformtest.Request
			for _, c := range cases {
				e, err := newEncoder(gotype.Of(c.Shape.Type), "", nil, newWriters(nil, true))
				c.Refusal = err
				request := conformtest.Request{"do": "read_avro", "schema": `"null"`}
				records := [][]byte{}
				for _, r := range c.Accepted() {
					request["schema"] = e.text
					var data []byte
					data, r.Err = e.append(nil, gotype.Address(r.Value))
					if r.Err == nil {
						records = append(records, data)
					}
				}
				request["records"] = records
				requests = append(requests, request)
			}
			for i, answer := range java.Ask(t, requests) {
				cases[i].Saw("Java", answer)
			}
		},
	})
}

func TestConformanceOfReading(t *testing.T) {
	testbed.Long(t)
	java := conformtest.Java(t)
	allows := func(s *conformtest.Shape) bool {
		return s.Kind != conformtest.Map || s.Type.Key().Kind() == reflect.String
	}
	conformtest.Run(t, conformtest.Connector{Tag: "avro", Reads: true, Allows: allows, Carry: func(t *testing.T, cases []*conformtest.Case) { //nolint:thelper // It is no helper.
		var requests []conformtest.Request
		for i, c := range cases {
			p := producer{Rand: rand.New(rand.NewPCG(uint64(i), 0))}
			whole := p.schema(c.Shape)
			text, err := json.Marshal(whole.schema)
			if err != nil {
				t.Fatal(err)
			}
			var records []any
			for _, r := range c.Records {
				p.unfit = false
				value := whole.value(r.Want())
				r.Skip = p.unfit
				if !r.Skip {
					records = append(records, value)
				}
			}
			requests = append(requests, conformtest.Request{"do": "write_avro", "schema": string(text), "records": records})
		}
		for i, answer := range java.Ask(t, requests) {
			c := cases[i]
			reader, schemaErr := newRecordReader(gotype.Of(c.Shape.Type), textOf(requests[i]["schema"]), nil, nil)
			records := c.Accepted()
			for j, r := range records {
				got := reflect.New(c.Shape.Type).Elem()
				data, written := answer.Value(j, len(records)).([]byte)
				if !written || schemaErr != nil {
					r.Saw("gust", fmt.Errorf("%w; Java says %q of %s", schemaErr, answer.Error, requests[i]["schema"]))
				} else if err := reader.decode(data, gotype.Address(got), new(schemas.Memory)); err != nil {
					r.Saw("gust", err)
				} else {
					r.Read(got)
				}
			}
		}
	}})
}

// producer chooses the schemas of a program that was not written for gust. unfit says that a value has not fitted its schema.
type producer struct {
	*rand.Rand
	names int
	unfit bool
}

// produced is a schema, with its name in a union and the conversion of a value to Avro's JSON encoding.
type produced struct {
	schema any
	branch string
	value  func(any) any
}

func as[T any](value any) T {
	typed, _ := value.(T)
	return typed
}

func (p *producer) named(schema object) (name string) {
	p.names++
	schema["name"] = "Value" + strconv.Itoa(p.names)
	schema["namespace"] = "shop-db.public"
	return "shop-db.public.Value" + strconv.Itoa(p.names)
}

func (p *producer) schema(s *conformtest.Shape) produced {
	switch s.Kind {
	case conformtest.Nullable:
		inner := p.schema(s.Elem)
		union := [][]any{{"null", inner.schema}, {inner.schema, "null"}}[p.IntN(2)]
		return produced{union, "", func(value any) any {
			if value == nil {
				return nil
			}
			return object{inner.branch: inner.value(value)}
		}}
	case conformtest.List:
		inner := p.schema(s.Elem)
		return produced{object{"type": "array", "items": inner.schema}, "array", func(value any) any {
			list := as[[]any](value)
			for i := range list {
				list[i] = inner.value(list[i])
			}
			return list
		}}
	case conformtest.Map:
		inner := p.schema(s.Elem)
		return produced{object{"type": "map", "values": inner.schema}, "map", func(value any) any {
			entries := as[object](value)
			for key := range entries {
				entries[key] = inner.value(entries[key])
			}
			return entries
		}}
	case conformtest.Struct:
		return p.record(s)
	case conformtest.Time, conformtest.Duration:
		return p.ticks(s)
	case conformtest.Decimal, conformtest.BigInt:
		return p.decimal()
	default:
		return p.primitive(s)
	}
}

// record shuffles the fields, and adds one that the struct lacks.
func (p *producer) record(s *conformtest.Shape) produced {
	fields := []object{{"name": "größe", "type": object{"type": "array", "items": "double"}, "default": nil}}
	parts := map[string]produced{}
	for _, f := range s.Fields {
		parts[f.Name] = p.schema(f.Shape)
		fields = append(fields, object{"name": f.Name, "type": parts[f.Name].schema})
	}
	p.Shuffle(len(fields), reflect.Swapper(fields))
	schema := object{"type": "record", "fields": fields}
	return produced{schema, p.named(schema), func(value any) any {
		members := object{"größe": []float64{1, 2}}
		for name, part := range parts {
			members[name] = part.value(as[object](value)[name])
		}
		return members
	}}
}

func (p *producer) ticks(s *conformtest.Shape) produced {
	choices := []struct {
		key, name string
		unit      time.Duration
	}{
		{"logicalType", "timestamp-millis", time.Millisecond},
		{"logicalType", "timestamp-nanos", time.Nanosecond},
		{"connect.name", "io.debezium.time.MicroTimestamp", time.Microsecond},
		{"logicalType", "time-micros", time.Microsecond},
		{"connect.name", "io.debezium.time.MicroDuration", time.Microsecond},
		{"connect.name", "io.debezium.time.NanoDuration", time.Nanosecond},
	}
	choice := choices[p.IntN(3)]
	if s.Kind == conformtest.Duration {
		choice = choices[3+p.IntN(3)]
	}
	s.Option.Unit = choice.unit
	return produced{object{"type": "long", choice.key: choice.name}, "long", func(value any) any {
		if d, ok := value.(time.Duration); ok {
			return d / choice.unit
		}
		ticks := new(big.Int).Div(conformtest.Nanoseconds(as[time.Time](value)), big.NewInt(int64(choice.unit)))
		p.unfit = p.unfit || !ticks.IsInt64()
		return ticks
	}}
}

// latin1 returns bytes as Avro's JSON has them.
func latin1(data []byte) string {
	runes := make([]rune, len(data))
	for i, b := range data {
		runes[i] = rune(b)
	}
	return string(runes)
}

func (p *producer) decimal() produced {
	// digits returns a number in thousandths, in 20 bytes.
	digits := func(value any) any {
		scaled := new(big.Rat).Mul(as[*big.Rat](value), big.NewRat(1000, 1))
		p.unfit = p.unfit || !scaled.IsInt()
		return latin1(new(big.Int).Mod(scaled.Num(), new(big.Int).Lsh(big.NewInt(1), 160)).FillBytes(make([]byte, 20)))
	}
	switch p.IntN(3) {
	case 0:
		return produced{object{"type": "bytes", "logicalType": "decimal", "precision": 45, "scale": 3}, "bytes", digits}
	case 1:
		schema := object{"type": "fixed", "size": 20, "logicalType": "decimal", "precision": 45, "scale": 3}
		return produced{schema, p.named(schema), digits}
	}
	schema := object{
		"type": "record", "connect.name": "io.debezium.data.VariableScaleDecimal",
		"fields": []object{{"name": "scale", "type": "int"}, {"name": "value", "type": "bytes"}},
	}
	return produced{schema, p.named(schema), func(value any) any { return object{"scale": 3, "value": digits(value)} }}
}

func (p *producer) primitive(s *conformtest.Shape) produced {
	name := map[conformtest.Kind]string{
		conformtest.Bool: "boolean", conformtest.Int: "long", conformtest.Uint: "long", conformtest.Float: "double", conformtest.Bytes: "bytes",
		conformtest.String: "string", conformtest.UUID: "string", conformtest.Text: "string",
	}[s.Kind]
	if narrow := map[string]string{"long": "int", "double": "float"}[name]; narrow != "" && s.Type.Bits() <= 32 && s.Kind != conformtest.Uint && p.IntN(2) == 0 {
		name = narrow
	}
	return produced{name, name, func(value any) any {
		switch value := value.(type) {
		case *big.Rat:
			p.unfit = p.unfit || !value.Num().IsInt64()
			return value.Num()
		case float64:
			if math.IsNaN(value) || math.IsInf(value, 0) {
				return map[string]string{"NaN": "NaN", "+Inf": "Infinity", "-Inf": "-Infinity"}[fmt.Sprint(value)]
			}
			return json.Number(strconv.FormatFloat(value, 'e', -1, 64))
		case []byte:
			return latin1(value)
		case string:
			p.unfit = p.unfit || !utf8.ValidString(value)
		}
		return value
	}}
}
