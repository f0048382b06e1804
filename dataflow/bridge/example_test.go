// SPDX-License-Identifier: Apache-2.0

package bridge_test

import (
	"fmt"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/bridge"
	"github.com/gust-stream/gust/federation/stream"
	"github.com/gust-stream/gust/multilang/component"
)

// This job counts the trades in a named stream of the site eu, and gives the counts to a bolt in Python.
func Example() {
	type trade struct {
		Symbol string
		Time   time.Time
	}
	wants := stream.Subscription{Fields: []string{"symbol", "_time"}}
	source := bridge.StreamSource("eu/trades", wants, func(t *component.Tuple) (trade, error) {
		symbol, err := component.String(t, "symbol")
		if err != nil {
			return trade{}, err
		}
		millis, err := component.Int(t, "_time")
		return trade{symbol, time.UnixMilli(millis)}, err
	})
	sink := bridge.ShellBolt([]string{"python3", "report.py"}, []string{"symbol", "count"},
		func(r dataflow.Result[string, int64]) []any { return []any{r.Key, r.Value} })

	df := dataflow.New("trades")
	trades := dataflow.From(df, "trades", source, dataflow.EventTime(func(t trade) time.Time { return t.Time }, 0))
	bySymbol := dataflow.KeyBy(trades, func(t trade) string { return t.Symbol })
	dataflow.To(dataflow.Aggregate(bySymbol, "counts", dataflow.Tumbling(time.Minute), dataflow.Count[trade]()), "report", sink)
	_, err := df.Build()
	fmt.Println(err)
	// Output: <nil>
}
