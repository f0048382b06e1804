// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file defines the functions that aggregate a window.

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/gust-stream/gust/dataflow/internal/keyed"
)

// Aggregator tells [Aggregate] how to compute a value of type V from records of type T, in an accumulator of type A.
type Aggregator[T, A, V any] struct {
	// kind names the function in the state's type, so that an upgrade cannot continue a sum as a maximum.
	kind string
	fold keyed.Fold[T, A]
	// ordered is set instead of fold if accumulators cannot be merged.
	ordered func(A, T) A
	result  func(A) V
	// orderSensitive is the reason to refuse replicas.
	orderSensitive string
	err            error
}

// Number is an integer or floating-point type.
type Number = keyed.Number

// MeanState is the accumulator of [Mean].
type MeanState = keyed.Moments

func plainAggregator[T, A any](kind string, fold keyed.Fold[T, A], hasFunction bool) Aggregator[T, A, A] {
	return Aggregator[T, A, A]{kind: kind, fold: fold, result: func(acc A) A { return acc }, err: needFunctions(hasFunction)}
}

func needFunctions(given bool) error {
	if !given {
		return errors.New("a function of its aggregator is nil")
	}
	return nil
}

func floatSum[N Number]() string {
	if keyed.IsFloat[N]() {
		return "the rounding of a floating-point sum depends on the order of arrival; sum integers, such as cents, instead"
	}
	return ""
}

// Count counts the records.
func Count[T any]() Aggregator[T, int64, int64] {
	return plainAggregator("count", keyed.Count[T](), true)
}

// Sum adds the values of the records. The job halts if a sum of integers, or the sum of some of its values, does not fit their type.
// A floating-point sum depends on the order of arrival, and is refused with two replicas.
func Sum[T any, N Number](value func(T) N) Aggregator[T, N, N] {
	a := plainAggregator("sum", keyed.Sum(value), value != nil)
	a.orderSensitive = floatSum[N]()
	return a
}

// Min finds the least value. If any value is NaN, so is the result.
func Min[T any, N cmp.Ordered](value func(T) N) Aggregator[T, N, N] {
	return plainAggregator("min", keyed.Min(value), value != nil)
}

// Max finds the greatest value. If any value is NaN, so is the result.
func Max[T any, N cmp.Ordered](value func(T) N) Aggregator[T, N, N] {
	return plainAggregator("max", keyed.Max(value), value != nil)
}

// Mean computes the arithmetic mean. Integers are summed exactly. A mean of floating-point numbers is refused with two replicas.
func Mean[T any, N Number](value func(T) N) Aggregator[T, MeanState, float64] {
	return Aggregator[T, MeanState, float64]{
		kind: "mean", fold: keyed.Mean(value), result: keyed.MeanOf, orderSensitive: floatSum[N](), err: needFunctions(value != nil),
	}
}

// TopK finds the k greatest records, greatest first. compare returns a positive number if a is greater than b, like [cmp.Compare].
// Ties are broken by the records' contents, so the result does not depend on the order of arrival.
func TopK[T any](k int, compare func(a, b T) int) Aggregator[T, []T, []T] {
	fold, err := keyed.TopK(k, compare)
	if k < 1 {
		err = fmt.Errorf("TopK needs a k of at least 1, not %d", k)
	}
	a := plainAggregator(fmt.Sprintf("top %d", k), fold, compare != nil)
	a.err = cmp.Or(a.err, err)
	return a
}

// Reduce merges the records into one. They are merged in any order and grouping, so merge must be associative and commutative. It must not
// change anything that its arguments point to.
func Reduce[T any](merge func(a, b T) T) Aggregator[T, T, T] {
	return plainAggregator("reduce", keyed.Reduce(merge), merge != nil)
}

// NewAggregator returns an aggregator whose accumulators can be merged. add adds a record to an accumulator, which at first is the zero
// value of A. merge joins two accumulators that each have at least one record, and result converts the last one. All three may change and
// reuse the accumulators that they receive.
//
// Records are added and merged in any order and grouping, partly in the tasks that send them. If that can affect the result at all, as it
// does for floating-point sums, use [Aggregator.OrderSensitive] or [Ordered].
func NewAggregator[T, A, V any](add func(acc A, record T) A, merge func(a, b A) A, result func(acc A) V) Aggregator[T, A, V] {
	return Aggregator[T, A, V]{
		kind: "custom", fold: keyed.Custom(add, merge), result: result, err: needFunctions(add != nil && merge != nil && result != nil),
	}
}

// Ordered returns an aggregator that needs no merge function. It keeps a window's records until the window is complete, and then adds them to
// the zero value of A in the order of their event times. Records with the same time may come in any order, so it is refused with two replicas.
func Ordered[T, A, V any](add func(acc A, record T) A, result func(acc A) V) Aggregator[T, A, V] {
	return Aggregator[T, A, V]{kind: "ordered", ordered: add, result: result, err: needFunctions(add != nil && result != nil)}.OrderSensitive()
}

// OrderSensitive declares that the order of arrival can affect the result, so that the aggregator is refused with two replicas.
func (a Aggregator[T, A, V]) OrderSensitive() Aggregator[T, A, V] {
	a.orderSensitive = "its aggregator depends on the order in which records arrive"
	return a
}
