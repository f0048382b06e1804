// SPDX-License-Identifier: Apache-2.0

package keyed

// This file implements the aggregate functions. Each handles many rows in one call, so that the built-in ones are plain loops.

import (
	"bytes"
	"cmp"
	"fmt"
	"math"
	"math/bits"
	"slices"

	"github.com/gust-stream/gust/dataflow/internal/codec"
)

// step folds each of the values into the accumulator in its slot. times is nil when accumulators are merged.
type step[V, A any] func(accs []A, at []slot, values []V, times []int64)

// Fold aggregates records of type T in accumulators of type A.
type Fold[T, A any] struct {
	// A fold has either lift, which makes an accumulator of each record, or add.
	lift func(accs []A, values []T)
	add  step[T, A]
	// merge takes ownership of the accumulators that it merges in. Those are newer than the ones that it changes.
	merge step[A, A]
	// clone returns an accumulator that can be merged without affecting the original. If it is nil, the codec makes the copy.
	clone func(A) A
	// collects says that an accumulator keeps all records, so combining saves nothing.
	collects bool
}

// Number is a type that can be summed.
type Number interface {
	~int | ~int8 | ~int16 | ~int32 | ~int64 | ~uint | ~uint8 | ~uint16 | ~uint32 | ~uint64 | ~float32 | ~float64
}

// IsFloat reports whether N is a floating-point type.
func IsFloat[N Number]() bool { return N(1)/2 != 0 }

func lifting[T, A any](value func(T) A) func([]A, []T) {
	return func(accs []A, values []T) { apply(accs, values, value) }
}

func merging[A any](merge func(A, A) A) step[A, A] {
	return func(accs []A, at []slot, values []A, _ []int64) {
		i := 0
		defer annotate(values, &i)
		for ; i < len(at); i++ {
			if acc := &accs[at[i].index()]; at[i].fresh() {
				*acc = values[i]
			} else {
				*acc = merge(*acc, values[i])
			}
		}
	}
}

func sum[N Number](accs []N, at []slot, values []N, _ []int64) {
	for i, s := range at {
		accs[s&^freshSlot] += values[i] // s.index would not be inlined into an instantiation in a user's package
	}
}

// checkedSum is sum for integers. It panics with an OverflowError instead of wrapping around.
func checkedSum[N Number](accs []N, at []slot, values []N, _ []int64) {
	for i, s := range at {
		acc := &accs[s&^freshSlot]
		value := values[i]
		next := *acc + value
		if (next < *acc) != (value < 0) {
			panic(OverflowError{row: i, sum: *acc, value: value})
		}
		*acc = next
	}
}

// OverflowError is the cause of the panic with which a sum leaves the range of its type.
type OverflowError struct {
	// row is the index of value among those of the step.
	row        int
	sum, value any
}

func (e OverflowError) Error() string {
	return fmt.Sprintf("%v + %v does not fit the type %[2]T", e.sum, e.value)
}

// annotateOverflow adds its key to an OverflowError of a step whose first row is keys[*from]. It must itself be the deferred function.
func annotateOverflow[K any](keys []K, from *int) {
	switch cause := recover().(type) {
	case nil:
	case OverflowError:
		panic(recordPanic{Key{keys[*from+cause.row]}, cause})
	default:
		panic(cause)
	}
}

func same[A any](acc A) A { return acc }

// Count counts records.
func Count[T any]() Fold[T, int64] {
	return Fold[T, int64]{merge: sum[int64], lift: func(accs []int64, _ []T) {
		for i := range accs {
			accs[i] = 1
		}
	}}
}

// Sum adds values.
func Sum[T any, N Number](value func(T) N) Fold[T, N] {
	if IsFloat[N]() {
		return Fold[T, N]{lift: lifting(value), merge: sum[N]}
	}
	return Fold[T, N]{lift: lifting(value), merge: checkedSum[N]}
}

// Min keeps the least value.
func Min[T any, N cmp.Ordered](value func(T) N) Fold[T, N] {
	return Fold[T, N]{lift: lifting(value), merge: merging(func(a, b N) N { return min(a, b) }), clone: same[N]}
}

// Max keeps the greatest value.
func Max[T any, N cmp.Ordered](value func(T) N) Fold[T, N] {
	return Fold[T, N]{lift: lifting(value), merge: merging(func(a, b N) N { return max(a, b) }), clone: same[N]}
}

// Moments is the accumulator of a mean. Integers are summed in 128 bits, so their mean neither overflows nor depends on their order.
type Moments struct {
	count, high int64
	low         uint64
	float       float64
}

// MeanOf returns the mean of the values in m.
func MeanOf(m Moments) float64 {
	integer := math.Ldexp(float64(m.high), 64) + float64(m.low)
	if m.high < 0 {
		low, borrow := bits.Sub64(0, m.low, 0)
		integer = -(math.Ldexp(float64(-m.high-int64(borrow)), 64) + float64(low))
	}
	return (integer + m.float) / float64(m.count)
}

// Mean sums and counts values.
func Mean[T any, N Number](value func(T) N) Fold[T, Moments] {
	float := IsFloat[N]()
	lift := func(record T) Moments {
		switch v := value(record); {
		case float:
			return Moments{count: 1, float: float64(v)}
		case v < 0:
			return Moments{count: 1, high: -1, low: uint64(int64(v))}
		default:
			return Moments{count: 1, low: uint64(v)}
		}
	}
	return Fold[T, Moments]{lift: lifting(lift), merge: merging(func(a, b Moments) Moments {
		low, carry := bits.Add64(a.low, b.low, 0)
		return Moments{count: a.count + b.count, high: a.high + b.high + int64(carry), low: low, float: a.float + b.float}
	})}
}

// Reduce merges records with each other.
func Reduce[T any](merge func(T, T) T) Fold[T, T] {
	return Fold[T, T]{lift: func(accs, values []T) { copy(accs, values) }, merge: merging(merge)}
}

// Custom calls a user's functions. The first accumulator that add receives is zero.
func Custom[T, A any](add func(A, T) A, merge func(A, A) A) Fold[T, A] {
	return Fold[T, A]{merge: merging(merge), add: func(accs []A, at []slot, values []T, _ []int64) {
		i := 0
		defer annotate(values, &i)
		for ; i < len(at); i++ {
			acc := &accs[at[i].index()]
			*acc = add(*acc, values[i])
		}
	}}
}

// ranking keeps the k greatest records.
type ranking[T any] struct {
	k       int
	compare func(a, b T) int
	codec   codec.Codec[T]
}

// before reports whether a ranks before b. Their encodings break a tie, so that the outcome does not depend on the order of arrival.
func (r *ranking[T]) before(a, b *T, buffer *[]byte) bool {
	if order := r.compare(*a, *b); order != 0 {
		return order > 0
	}
	first, errA := r.codec.Append((*buffer)[:0], a)
	both, errB := r.codec.Append(first, b)
	*buffer = both
	return errA == nil && errB == nil && bytes.Compare(first, both[len(first):]) < 0
}

func (r *ranking[T]) insert(top []T, value *T, buffer *[]byte) []T {
	if len(top) == r.k {
		if !r.before(value, &top[r.k-1], buffer) {
			return top
		}
		top = top[:r.k-1]
	}
	from, to := 0, len(top)
	for from < to {
		if middle := (from + to) / 2; r.before(value, &top[middle], buffer) {
			to = middle
		} else {
			from = middle + 1
		}
	}
	return slices.Insert(top, from, *value)
}

// TopK keeps the k greatest records, greatest first.
func TopK[T any](k int, compare func(a, b T) int) (Fold[T, []T], error) {
	c, err := codec.For[T]()
	r := &ranking[T]{k, compare, c}
	add := func(accs [][]T, at []slot, values []T, _ []int64) {
		var buffer []byte
		i := 0
		defer annotate(values, &i)
		for ; i < len(at); i++ {
			top := &accs[at[i].index()]
			*top = r.insert(*top, &values[i], &buffer)
		}
	}
	merge := merging(func(top, other []T) []T {
		var buffer []byte
		for i := range other {
			top = r.insert(top, &other[i], &buffer)
		}
		return top
	})
	return Fold[T, []T]{add: add, merge: merge, clone: slices.Clone[[]T]}, err
}

// Stamped is a record with its event time.
type Stamped[T any] struct {
	time  int64
	value T
}

// Collect keeps all records, for an aggregate that cannot be merged.
func Collect[T any]() Fold[T, []Stamped[T]] {
	add := func(accs [][]Stamped[T], at []slot, values []T, times []int64) {
		for i, s := range at {
			accs[s.index()] = append(accs[s.index()], Stamped[T]{times[i], values[i]})
		}
	}
	merge := merging(func(a, b []Stamped[T]) []Stamped[T] { return append(a, b...) })
	return Fold[T, []Stamped[T]]{add: add, merge: merge, clone: slices.Clone[[]Stamped[T]], collects: true}
}

// Replay adds the records that Collect has kept to a zero accumulator, in the order of their times.
func Replay[T, A any](records []Stamped[T], add func(A, T) A) (acc A) {
	slices.SortStableFunc(records, func(a, b Stamped[T]) int { return cmp.Compare(a.time, b.time) })
	i := 0
	defer func() {
		if cause := recover(); cause != nil {
			panic(recordPanic{records[i].value, cause})
		}
	}()
	for ; i < len(records); i++ {
		acc = add(acc, records[i].value)
	}
	return acc
}
