// SPDX-License-Identifier: Apache-2.0

// This file decodes those keys of Storm's DefaultStateSerializer whose hash codes can be computed without Java.

package rescale

import (
	"errors"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/messaging/kryo"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/tuple"
)

// The first bytes of keys. After kryoNamed come the index 0 and the name of a class.
const (
	kryoNamed   = 1
	kryoInteger = 2
	kryoString  = 3
	kryoLong    = 9
)

func newKryoDecoder(encoder string) func([]byte) (any, error) {
	if version := stateapi.KryoOf(encoder); version == "3" || version == "4" {
		return decodeOldKryo
	}
	return decodeKryo
}

// decodeOldKryo reads a key of Kryo 3 or 4, which precede a string with a byte that says whether it has occurred before.
func decodeOldKryo(key []byte) (any, error) {
	switch {
	case len(key) > 2 && key[0] == kryoString:
		return decodeKryo(append([]byte{kryoString}, key[2:]...))
	case len(key) > 0 && (key[0] == kryoInteger || key[0] == kryoLong):
		return decodeKryo(key)
	}
	return nil, errors.New("of the keys of Kryo 3 and 4, only strings, Integers and Longs can be read")
}

func decodeKryo(key []byte) (any, error) {
	value, err := kryo.StateValue(key)
	if unknown, ok := errors.AsType[*kryo.UnknownClassError](err); ok {
		return nil, fmt.Errorf("it contains a %.200s, and only Java can compute its hash code", unknown.Name)
	}
	if _, isBytes := value.([]byte); err != nil || isBytes || isScalar(value) {
		return value, err
	}
	// Sets and arrays are decoded like lists, but have other hash codes.
	if list, ok := value.([]any); !ok || !isList(key) || slices.ContainsFunc(list, func(element any) bool { return !isScalar(element) }) {
		return nil, errors.New("it is neither a string, a boxed primitive or a byte[], nor a list of strings and boxed primitives")
	}
	return value, nil
}

func isScalar(value any) bool {
	switch value.(type) {
	case nil, string, bool, int8, int16, int32, int64, float32, float64, tuple.Char:
		return true
	}
	return false
}

// isList reports whether a key's class is a java.util.List. Kryo sets the high bit of the last character of its name.
func isList(key []byte) bool {
	return slices.ContainsFunc([]string{
		"java.util.ArrayList", "java.util.LinkedList", "java.util.Arrays$ArrayList", "org.apache.storm.tuple.Values",
		"java.util.ImmutableCollections$List12", "java.util.ImmutableCollections$ListN",
	}, func(class string) bool {
		last := len(class) - 1
		return len(key) > 2+last && key[0] == kryoNamed && string(key[2:2+last]) == class[:last] && key[2+last] == class[last]|0x80
	})
}
