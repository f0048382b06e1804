// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file offers a task's records to "gust tap".

import (
	"slices"
	"strconv"

	"github.com/gust-stream/gust/internal/control/tap"
)

// tapping connects a task to the taps of its worker. The zero value has none.
type tapping struct {
	taps *tap.Set
	// point has the task's component and id.
	point tap.Point
}

// SetTaps is called by the host before the task is opened.
func (t *task) SetTaps(taps *tap.Set, point tap.Point) { t.tapping = tapping{taps, point} }

// offer passes the records of an output to the taps that want them, or those that a sink writes if out is nil. An output is named
// after its operator, and from the second on also by its number.
func offer[T any](t *task, out *outlet, records []T) {
	point := t.point
	if point.Stream = t.name; out != nil {
		if point.Stream = out.node.name; out != out.node.outlets[0] {
			point.Stream += "#" + strconv.Itoa(slices.Index(out.node.outlets, out)+1)
		}
		point.Inner = len(out.readers) > 0 && !slices.ContainsFunc(out.readers, func(r *reader) bool { return r.input != nil })
	}
	for i := 0; i < len(records) && t.taps.Wants(point); i++ {
		fields, values := tap.Spread(records[i])
		t.taps.Offer(point, fields, values)
	}
}
