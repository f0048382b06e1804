// SPDX-License-Identifier: Apache-2.0

// This file finds the value for which a key stands in a fields grouping.

package javavalue

import (
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
	"math"
	"math/big"
	"slices"
	"strings"

	"github.com/gust-stream/gust/internal/format/javahash"
)

// Grouped decodes a key into a tuple's value that has the key's hash code. It fails for the keys whose hash codes only Java can compute.
func Grouped(key []byte) (any, error) {
	value, err := DecodeKey(key, nil)
	if errors.Is(err, ErrUnknownClass) {
		return nil, errors.New("it contains an object of the topology's own classes, and only Java can compute its hash code")
	} else if err != nil {
		return nil, err
	}
	list, ok := value.(*Node)
	if !ok || list.Kind != List {
		return groupedElement(value)
	}
	elements := make([]any, len(list.Items))
	for i := 0; i < len(elements) && err == nil; i++ {
		elements[i], err = groupedElement(list.Items[i])
	}
	return elements, err
}

// GroupedByTrident is Grouped for a key of Trident. It always returns the list of the grouped fields.
func GroupedByTrident(key []byte) (any, error) {
	value, err := Grouped(key)
	if err != nil || key[0] == severalFields {
		return value, err
	}
	return []any{value}, nil
}

// HasEnum reports whether a key is a constant of an enum class, or a list with one among its elements.
func HasEnum(key []byte, class string) bool {
	value, _ := DecodeKey(key, nil) // A key that cannot be decoded has none.
	values := []any{value}
	if list, ok := value.(*Node); ok && list.Kind == List {
		values = list.Items
	}
	return slices.ContainsFunc(values, func(element any) bool {
		n, ok := element.(*Node)
		return ok && n.enum != "" && n.Class == class
	})
}

func groupedElement(value any) (any, error) {
	n, ok := value.(*Node)
	if !ok {
		return value, nil
	}
	if n.enum != "" { // Java's class EnumTwins has the same.
		return max(1, javahash.Of(n.enum)&math.MaxInt32), nil
	}
	text := ""
	if n.Kind == Simple && len(n.Items) == 1 {
		text, _ = n.Items[0].(string)
	}
	switch n.Class {
	case "BigInteger":
		if number, ok := new(big.Int).SetString(text, 10); ok {
			return number, nil
		}
	case "UUID":
		if bits, err := hex.DecodeString(strings.ReplaceAll(text, "-", "")); err == nil && len(bits) == 16 {
			return int64(binary.BigEndian.Uint64(bits) ^ binary.BigEndian.Uint64(bits[8:])), nil
		}
	}
	return nil, fmt.Errorf("it contains a value of the class %.200s, and only Java can compute its hash code", n.Class)
}
