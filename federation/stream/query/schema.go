// SPDX-License-Identifier: Apache-2.0

// This file defines a stream's fields, and decodes rows, which are stored and sent as JSON lists.

package query

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Type is the type of a field. The corresponding Go types are string, int64, float64 and bool. Any value may be nil.
type Type string

// The types.
const (
	String Type = "string"
	Int    Type = "int"
	Float  Type = "float"
	Bool   Type = "bool"
)

// Every stream has these two fields after its own: the row's number, and the time at which the gateway accepted it, in
// milliseconds since 1970.
const (
	RowField  = "_row"
	TimeField = "_time"
)

const (
	maxFields = 64
	// MaxColumns bounds the fields of a result.
	MaxColumns = maxFields + 2
)

// Field is a column of a stream.
type Field struct {
	Name string `json:"name"`
	Type Type   `json:"type"`
}

// Schema is the fields of a stream, in the order of a row's values.
type Schema []Field

// CheckName returns an error if name is not valid for a stream or a field. A stream's name is also the name of its
// directory.
func CheckName(name string) error {
	const letters = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
	if name == "" || len(name) > 64 || !strings.Contains(letters, name[:1]) || strings.Trim(name, letters+"0123456789_-.") != "" {
		return fmt.Errorf("%.80q is not a valid name: use up to 64 letters, digits, _, - and dots, starting with a letter", name)
	}
	return nil
}

// Check returns an error if the schema is invalid.
func (s Schema) Check() error {
	if len(s) == 0 || len(s) > maxFields {
		return fmt.Errorf("a stream has 1 to %d fields, not %d", maxFields, len(s))
	}
	for i, f := range s {
		if err := CheckName(f.Name); err != nil {
			return err
		}
		if s.index(f.Name) != i {
			return fmt.Errorf("field %s is listed twice", f.Name)
		}
		if !slices.Contains([]Type{String, Int, Float, Bool}, f.Type) {
			return fmt.Errorf("field %s: the types are string, int, float and bool, not %.80q", f.Name, f.Type)
		}
	}
	return nil
}

// Names returns the names of the fields.
func (s Schema) Names() []string {
	names := make([]string, len(s))
	for i, f := range s {
		names[i] = f.Name
	}
	return names
}

// Only returns a schema with just the named fields, or with all fields if names is empty.
func (s Schema) Only(names []string) Schema {
	return slices.DeleteFunc(slices.Clone(s), func(f Field) bool { return len(names) > 0 && !slices.Contains(names, f.Name) })
}

func (s Schema) index(name string) int {
	return slices.IndexFunc(s, func(f Field) bool { return f.Name == name })
}

// Decode returns the values of a row, or an error if the row does not match the schema. The error never contains a value.
func (s Schema) Decode(row json.RawMessage) ([]any, error) {
	values := make([]any, 0, len(s)+2) // with room for number and time
	decoder := json.NewDecoder(bytes.NewReader(row))
	decoder.UseNumber()
	if err := decoder.Decode(&values); err != nil {
		return nil, errors.New("a row must be a JSON list")
	}
	if len(values) != len(s) {
		return nil, fmt.Errorf("the row has %d values for %d fields", len(values), len(s))
	}
	for i, f := range s {
		var ok bool
		if values[i], ok = f.Type.of(values[i]); !ok {
			return nil, fmt.Errorf("field %.80q takes values of type %.10q", f.Name, f.Type)
		}
	}
	return values, nil
}

func (t Type) of(value any) (any, bool) {
	switch v := value.(type) {
	case string:
		return value, t == String
	case bool:
		return value, t == Bool
	case json.Number:
		if t == Int {
			n, err := v.Int64()
			return n, err == nil
		}
		f, err := v.Float64()
		return f, err == nil && t == Float
	}
	return nil, value == nil
}

func (t Type) numeric() bool { return t == Int || t == Float }
