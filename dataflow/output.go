// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file defines the batch into which a source reads.

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
)

// Output takes the records of one split. It is valid only during a call to [SplitReader.Read]. Whatever a record points to must not be
// changed afterwards. Times are ignored if the source has the option [EventTime].
type Output[T any] struct {
	values []T
	times  []int64
	// length is the number of records in a full batch, and taken counts those of this call that are no longer in values.
	length, taken int
	// stamped counts the values whose times Decode has already taken from the option EventTime.
	stamped int
	source  *sourceHead[T]
	split   *splitState[T]
	// err is the first error of this call.
	err error
}

// Room returns the number of records that still fit the batch. Adding more is allowed, but slower.
func (o *Output[T]) Room() int { return max(o.length-o.taken-len(o.values), 0) }

// Emit adds a record without a time of its own.
func (o *Output[T]) Emit(value T) {
	o.values, o.times = append(o.values, value), append(o.times, 0)
}

// EmitAt adds a record with its event time.
func (o *Output[T]) EmitAt(value T, t time.Time) {
	o.values, o.times = append(o.values, value), append(o.times, t.UnixMilli())
}

// Extend adds n records, and returns them and their times, in milliseconds since the Unix epoch, to be filled in place. The slices have
// arbitrary contents, and are valid until the next call of a method.
func (o *Output[T]) Extend(n int) (values []T, times []int64) {
	from := len(o.values)
	o.values, o.times = slices.Grow(o.values, n)[:from+n], slices.Grow(o.times, n)[:from+n]
	return o.values[from:], o.times[from:]
}

var errNoEventTime = errors.New("it has no event time; the field may be missing, be null or have another name")

// Decode adds the record that data encodes, with the time t. It rejects a record that cannot be decoded, or for which the function of
// [EventTime] returns the zero time. [RejectDoubtful] describes further cases. It keeps no reference to data.
func (o *Output[T]) Decode(format Format[T], data []byte, offset int64, t time.Time) {
	var zero T
	last := len(o.values)
	o.values = append(o.values, zero)
	o.source.decoding, o.source.offset = true, offset
	var err error
	if own, isJSON := format.(*jsonFormat[T]); isJSON {
		err = own.decode(data, &o.values[last])
		if err != nil {
			err = o.source.weigh(err)
		}
	} else if err = format.Decode(data, &o.values[last]); err != nil {
		err = o.source.decodeAgain(format, data, &o.values[last], err)
	}
	if err == nil && o.source.timeOf != nil {
		o.source.stamping = true
		if t = o.source.timeOf(o.values[last]); t.IsZero() {
			err = errNoEventTime
		} else if nearEpoch(t.UnixMilli()) {
			err = o.source.weigh(errEpoch)
		}
		if err == nil {
			o.stamped++
		}
	}
	o.source.decoding, o.source.stamping = false, false
	if err != nil {
		if f, ok := format.(interface{ ExplainRejection(err error) error }); ok {
			err = f.ExplainRejection(err)
		}
		o.values = o.values[:last]
		o.Reject(data, offset, err)
		return
	}
	o.times = append(o.times, t.UnixMilli())
}

// Reject reports a record that cannot be decoded. It goes to the side output [Rejected] if the dataflow has that, and otherwise stops the
// job with an error that names the split and the offset. It keeps no reference to data.
func (o *Output[T]) Reject(data []byte, offset int64, reason error) {
	o.taken++
	switch {
	case o.err != nil:
	case errors.Is(reason, ErrUnavailable):
		o.err = o.source.wrap(fmt.Sprintf("decode the offset %d of split %q", offset, o.split.ID), reason)
	case errors.Is(reason, gotype.ErrAmbiguous): // Such records are valid, so to set them aside would lose them.
		o.err = Halt(o.source.wrap(fmt.Sprintf("read split %q", o.split.ID), reason))
	default:
		o.err = o.source.reject(BadRecord{Split: o.split.ID, Offset: offset, Data: bytes.Clone(data), Reason: reason.Error()}, reason)
	}
}

// Mark declares that the split has no further records before t. Any that follow nevertheless are late.
func (o *Output[T]) Mark(t time.Time) {
	o.pass()
	o.split.clock.Mark(t.UnixMilli())
	o.source.heard(o.split)
}

// End declares that the split has no further records. Read is not called again.
func (o *Output[T]) End() { o.split.ended = true }

// SetBacklog reports the number of records that the split has not read yet, for display. A split with a backlog never becomes idle.
func (o *Output[T]) SetBacklog(records int64) { o.split.backlog = records }

// RetryAfter asks for another call to Read after d at the latest, for a source that must poll.
func (o *Output[T]) RetryAfter(d time.Duration) { o.source.wakeBy(o.source.now.Add(d)) }

// pass hands the records that have been added to the operators behind the source.
func (o *Output[T]) pass() {
	if o.err == nil && len(o.values) > 0 {
		o.err = o.source.accept(o.split, o.values, o.times)
	}
	o.taken += len(o.values)
	o.values, o.times, o.stamped = o.values[:0], o.times[:0], 0
}
