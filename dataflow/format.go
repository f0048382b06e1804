// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file defines the formats in which connectors read and write records.

import (
	"bytes"
	"errors"
	"slices"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
	"github.com/gust-stream/gust/dataflow/internal/jsonform"
)

// Format converts between records and their bytes in another system. Its methods are called concurrently.
type Format[T any] interface {
	// Decode fills *value, which is zero, from data. It must neither change data nor keep a reference to it.
	Decode(data []byte, value *T) error
	// Append appends the encoding of *value to dst.
	Append(dst []byte, value *T) ([]byte, error)
}

// ErrUnavailable is wrapped by the error of a format that depends on another system and cannot reach it. The job then rolls back and tries
// again, instead of rejecting the record or halting.
var ErrUnavailable = errors.New("temporarily unavailable")

// JSON returns the format in which a record is one JSON value, by the rules of package encoding/json. In addition, it reads a
// [time.Duration] from a string such as "1.5s". It also writes and reads the unexported fields of a [Result]'s key.
// If no member fits a struct, it reads the payload of Kafka Connect's envelope. [RejectDoubtful] describes other unusual records.
// Writing a string that is not UTF-8 is an error, except in a [Failure] or a [BadRecord], where it is repaired.
func JSON[T any](options ...JSONOption) Format[T] {
	t := gotype.For[T]()
	f := &jsonFormat[T]{form: jsonform.Of(t), members: jsonform.Members(t), waivers: new(waivers)}
	f.form.Partial = slices.Contains(options, Partial())
	f.hasPayload = len(f.members) > 1 && slices.ContainsFunc(f.members, isPayload)
	if f.form.ReadsDirectly() {
		f.object = jsonObjectOf(t.Go)
	}
	return f
}

// JSONOption configures the format [JSON].
type JSONOption struct{ isPartial bool }

// Partial lets [JSON] leave out fields of a struct that an interface holds. For example, a struct that embeds a [time.Time] inherits its
// method MarshalJSON, which writes only the time. By default, such a value is an error.
func Partial() JSONOption { return JSONOption{isPartial: true} }

// Bytes returns the format in which a record is its bytes.
func Bytes() Format[[]byte] { return bytesFormat{} }

// Text returns the format in which a record is its bytes as a string.
func Text() Format[string] { return textFormat{} }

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
