// SPDX-License-Identifier: Apache-2.0

package avro

// This file says which Go types fit a schema without parts. The library converts the rarer of these pairs, in which no unit is involved.

import (
	"encoding/json"
	"fmt"
	"reflect"

	"github.com/twmb/avro"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

func mismatch(n *node, t *gotype.Type) error {
	remedy := "change the type"
	if t.Kind == gotype.Time || t.Kind == gotype.Decimal {
		remedy = "it needs a valid logical type, which gives the unit or the scale"
	}
	return fmt.Errorf("the %v does not fit %v; %s", n, t.Go, remedy)
}

// checkUnit returns an error if the tag of a duration states a unit and its schema does not, because the number would be nanoseconds.
func checkUnit(n *node, t *gotype.Type, tag logical) error {
	if t.Kind != gotype.Duration || tag.unit == 0 || n.unit != 0 {
		return nil
	}
	return fmt.Errorf("its tag has %s, but the %v has no unit; use an integer, or give avro.Schema one with that logical type", tag.label, n)
}

func isInteger(t *gotype.Type) bool {
	return t.Kind == gotype.Int || t.Kind == gotype.Uint || t.Kind == gotype.Duration
}

// takesDecimal reports whether a type holds the value of a decimal, and not its bytes or its fields.
func takesDecimal(t *gotype.Type) bool {
	return t.Kind == gotype.Decimal || t.Kind == gotype.BigInt || t.Kind == gotype.Float || t.Kind == gotype.String || isInteger(t) ||
		t.Kind == gotype.Struct && t.Reads.Text && t.Lender() == ""
}

// fits reports whether some values of a schema and a type correspond. text says that the type has the method for texts that is needed.
func fits(n *node, t *gotype.Type, text bool) bool {
	isBytes := t.Kind == gotype.String || t.Kind == gotype.Bytes
	switch n.kind {
	case kindBoolean:
		return t.Kind == gotype.Bool
	case kindInt, kindLong, kindFloat, kindDouble:
		if t.Kind == gotype.Duration && n.isTime() {
			return false
		}
		return isInteger(t) || t.Kind == gotype.Float || t.Go == reflect.TypeFor[json.Number]() ||
			t.Kind == gotype.Time && n.unit != 0 || t.Kind == gotype.String && n.isTime()
	case kindString:
		return isBytes || text
	case kindEnum:
		return t.Kind == gotype.String || isInteger(t) || text
	case kindBytes, kindFixed:
		return isBytes || (n.meaning == decimal || n.label == "big-decimal") && takesDecimal(t) || n.label == "uuid" && text ||
			n.label == "duration" && t.Go == reflect.TypeFor[avro.Duration]()
	default:
		return n.meaning == variableDecimal && takesDecimal(t)
	}
}

// forLibrary returns a schema without parts in the library's form. It has only the logical types that the library knows.
func forLibrary(n *node) (*avro.Schema, error) {
	schema := object{"type": n.kind}
	if n.kind == kindFixed {
		schema["name"] = "fixed_type"
		schema["size"] = n.size
	}
	if n.standard && n.meaning != decimal {
		schema["logicalType"] = n.label
	}
	text, err := json.Marshal(schema)
	if err != nil {
		return nil, err
	}
	return avro.Parse(string(text))
}
