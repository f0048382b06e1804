// SPDX-License-Identifier: Apache-2.0

package kafkaspout_test

// This file has the examples of the package's documentation.

import (
	"fmt"

	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/multilang/component/kafkaspout"
)

func ExampleAdd() {
	topology := component.NewTopology("orders").MaxSpoutPending(1000)
	spout, err := kafkaspout.Add(topology, "kafka", kafkaspout.Config{
		Cluster: kafkaspout.Cluster{Brokers: "kafka:9092"}, Topics: "orders", Group: "billing",
	})
	if err != nil {
		fmt.Println(err)
		return
	}
	spout.Parallelism(2)
	described, _ := topology.Storm()
	fmt.Println(described.Spouts["kafka"].Common.Streams["default"].OutputFields)
	// Output: [topic partition offset key value]
}
