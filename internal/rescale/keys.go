// SPDX-License-Identifier: Apache-2.0

// This file turns the keys of a state back into the values by which their tuples were grouped.

package rescale

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/state/javavalue"
	"github.com/gust-stream/gust/stateapi"
)

const tridentFormat = "trident"

// keyFormat is one way in which a key can stand for the grouped values.
type keyFormat struct {
	name string
	// fields says that a key which is a list has one element for each grouped field.
	fields bool
	// layout is nil unless the grouping changes.
	layout *keyLayout
	// newDecoder returns a function for use by one goroutine. Its result may refer to the key.
	newDecoder func(encoder string) func(key []byte) (any, error)
	// integers is nil if the keys have no integers, or record their types.
	integers *integerBits
	// maps is the catalog of a field state, each of whose keys begins with a position in it, counted from 1.
	maps []fieldstate.Field
}

func keyFormats() []keyFormat {
	plain := func(decode func([]byte) (any, error)) func(string) func([]byte) (any, error) {
		return func(string) func([]byte) (any, error) { return decode }
	}
	return []keyFormat{
		{name: "gust", newDecoder: plain(javavalue.Grouped)},
		{name: "gust-fields", fields: true, newDecoder: plain(javavalue.Grouped)},
		{name: tridentFormat, fields: true, newDecoder: plain(javavalue.GroupedByTrident)},
		{name: "kryo", newDecoder: newKryoDecoder},
		{name: "kryo-fields", fields: true, newDecoder: newKryoDecoder},
		{name: "json", newDecoder: plain(decodeJSON), integers: &integerBits{}},
		{name: "json-fields", fields: true, newDecoder: plain(decodeJSON), integers: &integerBits{}},
		{name: "text", newDecoder: plain(decodeText)},
		{name: "bytes", newDecoder: plain(func(key []byte) (any, error) { return key, nil })},
		{name: "decimal", newDecoder: plain(func(key []byte) (any, error) { return strconv.ParseInt(string(key), 10, 64) }), integers: &integerBits{}},
		{name: "int64-be", newDecoder: plain(fixedInteger(binary.BigEndian)), integers: &integerBits{}},
		{name: "int64-le", newDecoder: plain(fixedInteger(binary.LittleEndian)), integers: &integerBits{}},
	}
}

// KeyFormats returns the values that Options.Keys may have.
func KeyFormats() (names []string) {
	for _, f := range keyFormats() {
		names = append(names, f.name)
	}
	return names
}

// formatsFor returns the formats that an encoder may have written, the most usual one first. A name limits them to that one.
func formatsFor(encoder, name string) []keyFormat {
	def := stateapi.Definition{Encoder: encoder}
	names := []string{"text", "bytes", "decimal", "int64-be", "int64-le", "json", "json-fields"}
	switch {
	case encoder == fieldstate.TridentEncoder:
		names = []string{tridentFormat}
	case fieldstate.OfLibrary(encoder):
		names = []string{"gust", "gust-fields"}
	case def.Imported():
		names = append([]string{"kryo", "kryo-fields"}, names...)
	case strings.HasPrefix(encoder, "default") && stateapi.KryoOf(encoder) != "":
		names = []string{"kryo", "kryo-fields"}
	case encoder == "json":
		names = []string{"json", "json-fields"}
	case name != "": // Only the user knows what another encoder writes.
		names = []string{name}
	}
	var formats []keyFormat
	all := keyFormats()
	for _, possible := range names {
		if i := slices.IndexFunc(all, func(f keyFormat) bool { return f.name == possible }); i >= 0 && (name == "" || name == possible) {
			formats = append(formats, all[i])
		}
	}
	return formats
}

func decodeText(key []byte) (any, error) {
	if !utf8.Valid(key) {
		return nil, errors.New("it is not UTF-8")
	}
	return string(key), nil
}

func fixedInteger(order binary.ByteOrder) func([]byte) (any, error) {
	return func(key []byte) (any, error) {
		if len(key) != 8 {
			return nil, errors.New("it does not have 8 bytes")
		}
		return int64(order.Uint64(key)), nil
	}
}

// decodeJSON returns the value that a worker makes of the same text in a tuple.
func decodeJSON(key []byte) (any, error) {
	if n := len(key); n >= 2 && key[0] == '"' && key[n-1] == '"' && !bytes.ContainsAny(key[1:n-1], `"\`) {
		return string(key[1 : n-1]), nil
	}
	if !json.Valid(key) {
		return nil, errors.New("it is not JSON")
	}
	if key[0] == '-' || key[0] >= '0' && key[0] <= '9' {
		return typedNumbers(json.Number(key)), nil
	}
	d := json.NewDecoder(bytes.NewReader(key))
	d.UseNumber()
	var value any
	err := d.Decode(&value)
	return typedNumbers(value), err
}

// typedNumbers replaces each json.Number by a Long, a BigInteger or a Double.
func typedNumbers(value any) any {
	switch v := value.(type) {
	case json.Number:
		if n, err := v.Int64(); err == nil {
			return n
		}
		if n, ok := new(big.Int).SetString(string(v), 10); ok {
			return n
		}
		f, _ := v.Float64() // A number that is out of range becomes infinite, as in Java.
		return f
	case []any:
		for i := range v {
			v[i] = typedNumbers(v[i])
		}
	case map[string]any:
		for name := range v {
			v[name] = typedNumbers(v[name])
		}
	}
	return value
}

// show formats a decoded key for a message.
func show(value any) string {
	switch value.(type) {
	case string, []byte:
		return fmt.Sprintf("%.100q", value)
	}
	return fmt.Sprintf("%.100s", fmt.Sprint(value))
}
