// SPDX-License-Identifier: Apache-2.0

package dataflow_test

// This file tests the sums that leave the range of their type.

import (
	"fmt"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/jobtest"
)

type payment[N dataflow.Number] struct {
	Shop   string
	Second int64
	Cents  N
}

// sumPayments sums the amounts of the shop "north", a second apart, beside small ones of another shop.
func sumPayments[N dataflow.Number](t *testing.T, windows dataflow.Windows, combines bool, amounts ...N) (north []N, err error) {
	t.Helper()
	var payments []payment[N]
	for i, cents := range amounts {
		payments = append(payments, payment[N]{"south", int64(i), 1}, payment[N]{"north", int64(i), cents})
	}
	df := jobtest.New("sums")
	df.DisableCombiner = !combines
	in := dataflow.From(df, "in", dataflow.Slice(payments), dataflow.EventTime(func(p payment[N]) time.Time { return time.Unix(p.Second, 0) }, 0))
	byShop := dataflow.KeyBy(in, func(p payment[N]) string { return p.Shop })
	out := jobtest.Collect(dataflow.Aggregate(byShop, "takings", windows, dataflow.Sum(func(p payment[N]) N { return p.Cents })), "out")
	err = df.Run(t.Context(), dataflow.RunOptions{})
	for _, result := range out.Values() {
		if result.Key == "north" {
			north = append(north, result.Value)
		}
	}
	return north, err
}

func expectOverflow[N dataflow.Number](t *testing.T, amounts ...N) {
	t.Helper()
	for _, windows := range []dataflow.Windows{dataflow.Tumbling(time.Hour), dataflow.Sliding(2*time.Second, time.Second), dataflow.Sessions(time.Minute)} {
		for _, combines := range []bool{true, false} {
			got, err := sumPayments(t, windows, combines, amounts...)
			if text := fmt.Sprint(err); !strings.Contains(text, `operator "takings": the sum for the key north overflows`) || strings.Contains(text, "goroutine") {
				t.Errorf("%v in %v gives %v and %v", amounts, windows, got, err)
			}
		}
	}
}

func TestASumThatOverflowsHaltsTheJob(t *testing.T) {
	t.Parallel()
	expectOverflow[int8](t, 100, 28)
	expectOverflow[int32](t, math.MinInt32, -1)
	expectOverflow[int64](t, math.MaxInt64, 1)
	expectOverflow[uint64](t, math.MaxUint64, 1)
}

func TestASumMayReachTheEndsOfItsRange(t *testing.T) {
	t.Parallel()
	for want, amounts := range map[string][]int8{"[127]": {100, 0, 27}, "[-128]": {-100, -28}, "[-1]": {127, -128}} {
		if got, err := sumPayments(t, dataflow.Tumbling(time.Hour), true, amounts...); err != nil || fmt.Sprint(got) != want {
			t.Errorf("%v gives %v and %v", amounts, got, err)
		}
	}
	if got, err := sumPayments(t, dataflow.Tumbling(time.Hour), true, 1e30, -1.0); err != nil || fmt.Sprint(got) != "[1e+30]" {
		t.Errorf("floats give %v and %v", got, err)
	}
}
