// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file implements the format JSON on top of package encoding/json.

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"time"
	"unsafe"

	lenient "github.com/segmentio/encoding/json"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
	"github.com/gust-stream/gust/dataflow/internal/jsonform"
	"github.com/gust-stream/gust/dataflow/internal/slab"
)

type jsonFormat[T any] struct {
	// object is nil unless T can take the fast path.
	object *jsonObject
	form   *jsonform.Form
	// members has the names of T's fields, if it is a struct that package encoding/json fills.
	members []string
	// hasPayload is true if one of several members has the name of the payload in Kafka Connect's envelope.
	hasPayload bool
	// texts is nil unless a source's split owns the format.
	texts   *slab.Strings
	waivers *waivers
}

// ForSplit returns a faster form of the format, for one goroutine at a time. Sources look for this method.
func (f *jsonFormat[T]) ForSplit() Format[T] {
	own := *f
	own.texts = new(slab.Strings)
	own.waivers = new(waivers)
	return &own
}

// CheckWriting returns why T cannot be written. Sinks look for this method.
func (f *jsonFormat[T]) CheckWriting() error {
	return cmp.Or(f.form.WriteErr, gotype.For[T]().CheckRecord())
}

// CheckReading returns why T cannot be read. Sources look for this method.
func (f *jsonFormat[T]) CheckReading() error {
	return cmp.Or(f.form.ReadErr, gotype.For[T]().CheckRecord())
}

// maxRewrites is the number of durations in one record from which the lenient decoder takes over. Each rewrite costs a pass over the record.
const maxRewrites = 64

// Decode returns every doubt to a source, which weighs it. Any other caller gets an error only for text that would be changed.
func (f *jsonFormat[T]) Decode(data []byte, value *T) error {
	err := f.decode(data, value)
	if err == nil {
		return nil
	}
	doubt, isDoubt := errors.AsType[doubtError](err)
	if !isDoubt {
		return err
	}
	harmless := f.texts == nil && doubt == errNoMemberFits
	if harmless || f.waivers.has(data) {
		return nil
	}
	return &waivableError{doubt, string(data), f.waivers}
}

// decode may return a doubtError.
func (f *jsonFormat[T]) decode(data []byte, value *T) error {
	if f.hasPayload {
		data = f.withoutEnvelope(data)
	}
	if f.object != nil {
		end, fits := f.object.decode(data, 0, unsafe.Pointer(value), f.texts)
		if end > 0 && skipSpace(data, end) == len(data) {
			if fits {
				return nil
			}
			return f.decodeUnfit(data, value)
		}
	}
	data, doubt := repairText(data)
	if err := f.decodeSlowly(data, value); err != nil {
		return err
	}
	if len(f.members) > 0 && reflect.Indirect(reflect.ValueOf(value).Elem()).IsValid() && !f.fits(data, value) {
		return cmp.Or(f.decodeUnfit(data, value), doubt)
	}
	return doubt
}

func (f *jsonFormat[T]) decodeSlowly(data []byte, value *T) error {
	var zero T
	*value = zero
	return f.form.Unmarshal(data, reflect.ValueOf(value).Elem(), unmarshalWithDurations)
}

// unmarshalWithDurations is like json.Unmarshal, but also accepts strings for durations.
func unmarshalWithDurations(data []byte, value any) error {
	for n := 0; n != maxRewrites || hasLongNumber(data); n++ {
		err := json.Unmarshal(data, value)
		if data = rewriteDuration(data, err); data == nil {
			return err
		}
		reflect.ValueOf(value).Elem().SetZero()
	}
	return lenient.Unmarshal(data, value)
}

// hasLongNumber reports whether data has a run of digits that the lenient decoder could wrap around.
func hasLongNumber(data []byte) bool {
	digits := 0
	return slices.ContainsFunc(data, func(c byte) bool {
		if digits++; c < '0' || c > '9' {
			digits = 0
		}
		return digits == 20
	})
}

// rewriteDuration returns data with a number in place of the duration that err is about, or nil. Release 0.2.0 wrote durations as strings.
func rewriteDuration(data []byte, err error) []byte {
	e, ok := errors.AsType[*json.UnmarshalTypeError](err)
	if !ok || e.Type != reflect.TypeFor[time.Duration]() || e.Value != "string" || e.Offset < 2 || e.Offset > int64(len(data)) {
		return nil
	}
	start := bytes.LastIndexByte(data[:e.Offset-1], '"')
	d, err := time.ParseDuration(string(data[start+1 : e.Offset-1]))
	if err != nil || start < 0 {
		return nil
	}
	return slices.Concat(data[:start], strconv.AppendInt(nil, int64(d), 10), data[e.Offset:])
}

func (f *jsonFormat[T]) Append(dst []byte, value *T) ([]byte, error) {
	dst, err := f.form.Append(dst, reflect.ValueOf(value).Elem())
	if _, isLoss := errors.AsType[jsonform.LossError](err); isLoss {
		err = fmt.Errorf("%w; to leave them out, give dataflow.JSON the option dataflow.Partial", err)
	}
	return dst, err
}
