// SPDX-License-Identifier: Apache-2.0

package avro

// This file derives a schema from a type. For the types that the library's SchemaFor accepts and carries in full, it gives the same text, so
// that existing jobs keep their entries in the registry.

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"

	"github.com/twmb/avro"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

// object is a JSON object of a schema.
type object = map[string]any

// deriver holds the named types so far, and the types that enclose the current one.
type deriver struct {
	names map[definition]string
	taken map[string]bool
	open  map[*gotype.Type]bool
}

// definition identifies a named type. variant tells the forms of one Go type apart.
type definition struct {
	of      reflect.Type
	variant string
}

func newDeriver() deriver {
	return deriver{names: map[definition]string{}, taken: map[string]bool{}, open: map[*gotype.Type]bool{}}
}

// derive returns the text of the schema for the records of a type.
func derive(t *gotype.Type) (string, error) {
	if t.Go.Kind() == reflect.Pointer {
		t = t.Elem
	}
	if t.Kind != gotype.Struct && !t.Wrapper {
		return "", errors.New("it is not a struct")
	}
	tree, err := newDeriver().record(t, &gotype.Field{GoName: "Record"})
	if err != nil {
		return "", err
	}
	text, err := json.Marshal(tree)
	if err != nil {
		return "", err
	}
	if _, err := avro.Parse(string(text)); err != nil { // Other clients may be as strict.
		return "", fmt.Errorf("%w; change the name or the default in the tag", err)
	}
	return string(text), nil
}

// name returns the name of a type, and whether it is still to be defined.
func (d deriver) name(key definition, wanted string) (name string, isNew bool) {
	if name, found := d.names[key]; found {
		return name, false
	}
	name = wanted
	for n := 2; d.taken[name]; n++ {
		name = wanted + strconv.Itoa(n)
	}
	d.names[key] = name
	d.taken[name] = true
	return name, true
}

// reveals reports whether a struct has unexported fields that are written, directly or in the structs and arrays that are part of it.
func reveals(t *gotype.Type) bool {
	if t.Go.Kind() == reflect.Array && t.Elem != nil {
		return reveals(t.Elem)
	}
	fields, _ := fieldsOf(t)
	return t.InKey && slices.ContainsFunc(fields, func(f gotype.Field) bool { return f.Hidden || reveals(f.Type) })
}

// record returns a struct's schema. One without a name takes that of the field in which it is.
func (d deriver) record(t *gotype.Type, in *gotype.Field) (any, error) {
	name, isNew := d.name(definition{t.Go, strconv.FormatBool(reveals(t))}, cmp.Or(t.Name(), in.GoName))
	if !isNew {
		return name, nil
	}
	fields, err := fieldsOf(t)
	if err != nil {
		return nil, err
	}
	d.open = map[*gotype.Type]bool{} // A record may contain itself.
	list := make([]object, len(fields))
	for i := range fields {
		if list[i], err = d.field(&fields[i]); err != nil {
			return nil, fields[i].Refuse(err)
		}
	}
	return withAliases(object{"type": "record", "name": name, "fields": list}, in), nil
}

func withAliases(named object, in *gotype.Field) object {
	if aliases := listed(in.Options, "type-alias"); aliases != nil {
		named["aliases"] = aliases
	}
	return named
}

func (d deriver) field(f *gotype.Field) (object, error) {
	for _, option := range f.Options {
		if l, _ := timeType(option.Name); !l.standard && !slices.Contains([]string{"omitzero", "alias", "type-alias", "default", "decimal", "uuid"}, option.Name) {
			return nil, fmt.Errorf("its tag has the option %q, which is unknown or needs another type", option.Name)
		}
	}
	tree, err := d.schema(f.Type, f)
	result := object{"name": f.Name, "type": tree}
	if aliases := listed(f.Options, "alias"); aliases != nil {
		result["aliases"] = aliases
	}
	if _, isUnion := tree.([]any); isUnion {
		result["default"] = nil
	}
	if text, found := f.Options.Get("default"); found {
		result["default"] = defaultOf(text, f.Type.Plain())
	}
	return result, err
}

// defaultOf reads the argument of the option default, which is JSON, or a string without quotes.
func defaultOf(text string, t *gotype.Type) any {
	value, err := parseJSON(text)
	if _, isString := value.(string); err != nil || t.Kind == gotype.String && !isString && value != nil {
		return text
	}
	return value
}

// tagDefault returns the default that a field's tag gives, with its schema.
func tagDefault(f *gotype.Field) (*field, error) {
	tree, err := newDeriver().field(f)
	if err != nil {
		return nil, err
	}
	text, err := json.Marshal(object{"type": "record", "name": "gust.Default", "fields": []object{tree}})
	if err != nil {
		return nil, err
	}
	record, err := parseSchema(string(text))
	if err != nil {
		return nil, err
	}
	return &record.fields[0], nil
}

func hasLogicalOption(f *gotype.Field) bool {
	l, _ := unitOf(f.Options)
	return l.standard || f.Options.Has("decimal") || f.Options.Has("uuid")
}

// schema returns that of a type within a field, whose options also apply to elements.
func (d deriver) schema(t *gotype.Type, f *gotype.Field) (any, error) {
	if d.open[t] {
		return nil, fmt.Errorf("%v contains itself, which only a struct can in Avro", t.Go)
	}
	d.open[t] = true
	defer delete(d.open, t)
	switch {
	case t.Wrapper && t.Name() != "Null" && !hasLogicalOption(f): // Existing topics have these as records.
		return d.record(t, f)
	case t.Kind == gotype.Nullable:
		inner, err := d.schema(t.Elem, f)
		if _, isUnion := inner.([]any); isUnion {
			return inner, err
		}
		return []any{"null", inner}, err
	case isText(t):
	case t.Kind == gotype.List:
		items, err := d.schema(t.Elem, f)
		return object{"type": "array", "items": items}, err
	case t.Kind == gotype.Map && t.Key.Kind != gotype.String:
		return nil, fmt.Errorf("the keys of a map must be strings, and not %v", t.Key.Go)
	case t.Kind == gotype.Map:
		values, err := d.schema(t.Elem, f)
		return object{"type": "map", "values": values}, err
	case t.Kind == gotype.Struct && t.Go != reflect.TypeFor[avro.Duration]() && !hasLogicalOption(f):
		return d.record(t, f)
	}
	if hasLogicalOption(f) || t.Kind == gotype.Time || t.Kind == gotype.Duration || t.Kind == gotype.Decimal {
		return d.logical(t, f)
	}
	return d.primitive(t, f)
}

func (d deriver) logical(t *gotype.Type, f *gotype.Field) (any, error) {
	l, base := unitOf(f.Options)
	argument, isDecimal := f.Options.Get("decimal")
	isUUID := f.Options.Has("uuid")
	var precision, scale int
	switch {
	case t.Kind == gotype.Decimal:
		if _, err := fmt.Sscanf(argument, "%d,%d", &precision, &scale); err != nil || scale < 0 || precision < max(scale, 1) {
			return nil, errors.New("a big.Rat needs an option like decimal(10,2), for ten digits of which two are after the point")
		}
		return object{"type": "bytes", "logicalType": "decimal", "precision": precision, "scale": scale}, nil
	case isDecimal:
	case isUUID && t.Go.Kind() == reflect.Array && t.Go.Len() == 16:
		return d.fixed(definition{variant: "uuid"}, object{"name": "uuid", "size": 16, "logicalType": "uuid"}, f), nil
	case isUUID && (t.Kind == gotype.String || isText(t) && t.Kind != gotype.Time):
		return object{"type": "string", "logicalType": "uuid"}, nil
	case isUUID:
	case !l.standard && t.Kind == gotype.Time:
		return object{"type": "long", "logicalType": "timestamp-millis"}, nil
	case !l.standard:
		return object{"type": "int", "logicalType": "time-millis"}, nil
	case t.Kind == gotype.Time, t.Kind == gotype.Int, t.Kind == gotype.Uint, t.Kind == gotype.Duration && l.meaning == span:
		return object{"type": base, "logicalType": l.label}, nil
	}
	return nil, fmt.Errorf("the logical type in its tag does not apply to %v; remove the option, or change the type", t.Go)
}

func (d deriver) fixed(key definition, schema object, in *gotype.Field) any {
	name, isNew := d.name(key, textOf(schema["name"]))
	if !isNew {
		return name
	}
	schema["type"] = "fixed"
	schema["name"] = name
	return withAliases(schema, in)
}

func (d deriver) primitive(t *gotype.Type, f *gotype.Field) (any, error) {
	switch {
	case t.Go == reflect.TypeFor[avro.Duration]():
		return d.fixed(definition{of: t.Go}, object{"name": "duration", "size": 12, "logicalType": "duration"}, f), nil
	case isText(t), t.Reads.Text && t.Kind == gotype.Bytes && t.Go.Kind() == reflect.Slice:
		return kindString, nil
	case t.Kind == gotype.Bytes && t.Go.Kind() == reflect.Array:
		return d.fixed(definition{of: t.Go}, object{"name": cmp.Or(t.Name(), "fixed_"+strconv.Itoa(t.Go.Len())), "size": t.Go.Len()}, f), nil
	case naturalKind(t) != "":
		return naturalKind(t), nil
	}
	return nil, fmt.Errorf("%v has no schema; use a concrete type, or leave it out with the tag `avro:\"-\"`", t.Go)
}

// naturalKind returns the kind that holds all values of a simple type, or "".
func naturalKind(t *gotype.Type) kind {
	switch {
	case t.Kind == gotype.Bool:
		return kindBoolean
	case t.Kind == gotype.Int && t.Go.Bits() <= 32, t.Kind == gotype.Uint && t.Go.Bits() <= 16:
		return kindInt
	case t.Kind == gotype.Int, t.Kind == gotype.Uint, t.Kind == gotype.Duration:
		return kindLong
	case t.Go.Kind() == reflect.Float32:
		return kindFloat
	case t.Kind == gotype.Float:
		return kindDouble
	case t.Kind == gotype.String:
		return kindString
	case t.Kind == gotype.Bytes:
		return kindBytes
	}
	return ""
}
