// SPDX-License-Identifier: Apache-2.0

package files_test

// This file has the examples of the package's documentation.

import (
	"fmt"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/files"
)

// This job converts the CSV files that appear in a directory to JSON Lines, and sets bad lines aside.
func Example() {
	type Order struct {
		ID    int       `json:"id"`
		Time  time.Time `json:"time"`
		Price float64   `json:"price" csv:"unit price"`
	}
	df := dataflow.New("convert")
	df.CheckpointInterval = time.Minute // each checkpoint starts new files
	orders := dataflow.From(df, "orders", files.CSV[Order]("/data/in/*.csv", files.Watch(5*time.Second)))
	dataflow.To(orders, "converted", files.Sink("/data/out", dataflow.JSON[Order]()))
	dataflow.To(dataflow.Rejected(orders), "bad", files.Sink("/data/bad", dataflow.JSON[dataflow.BadRecord]()))
	_, err := df.Build()
	fmt.Println(err)
	// Output: <nil>
}
