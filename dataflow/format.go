// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file defines the formats in which connectors read and write records.

import (
	"bytes"
	"cmp"
	standard "encoding/json"

	"github.com/segmentio/encoding/json"
)

// Format converts between records and their bytes in another system. Its methods are called concurrently.
type Format[T any] interface {
	// Decode fills *value, which is zero, from data. It must neither change data nor keep a reference to it.
	Decode(data []byte, value *T) error
	// Append appends the encoding of *value to dst.
	Append(dst []byte, value *T) ([]byte, error)
}

// JSON returns the format in which a record is one JSON value, by the rules of package encoding/json.
func JSON[T any]() Format[T] { return jsonFormat[T]{} }

// Bytes returns the format in which a record is its bytes.
func Bytes() Format[[]byte] { return bytesFormat{} }

// Text returns the format in which a record is its bytes as a string.
func Text() Format[string] { return textFormat{} }

type jsonFormat[T any] struct{}

// maxJSONDepth is the deepest nesting that package encoding/json accepts.
const maxJSONDepth = 10_000

func (jsonFormat[T]) Decode(data []byte, value *T) error {
	// The faster library has no limit on nesting, and a stack overflow would end the worker.
	if len(data) > maxJSONDepth && bytes.Count(data, []byte("["))+bytes.Count(data, []byte("{")) > maxJSONDepth {
		return standard.Unmarshal(data, value)
	}
	err := json.Unmarshal(data, value)
	if err != nil {
		// The faster library's messages often lack the cause, such as the format that a time must have.
		return cmp.Or(standard.Unmarshal(data, new(T)), err)
	}
	return nil
}

func (jsonFormat[T]) Append(dst []byte, value *T) ([]byte, error) {
	return json.Append(dst, value, json.EscapeHTML|json.SortMapKeys)
}

type bytesFormat struct{}

func (bytesFormat) Decode(data []byte, value *[]byte) error {
	*value = bytes.Clone(data)
	return nil
}

func (bytesFormat) Append(dst []byte, value *[]byte) ([]byte, error) {
	return append(dst, *value...), nil
}

type textFormat struct{}

func (textFormat) Decode(data []byte, value *string) error {
	*value = string(data)
	return nil
}

func (textFormat) Append(dst []byte, value *string) ([]byte, error) {
	return append(dst, *value...), nil
}
