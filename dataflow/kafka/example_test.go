// SPDX-License-Identifier: Apache-2.0

package kafka_test

// This file has the examples of the package's documentation.

import (
	"fmt"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/kafka"
)

// This job copies the large orders of two topics to a third, exactly once.
func Example() {
	type Order struct {
		Buyer string  `json:"buyer"`
		Price float64 `json:"price"`
	}
	cluster := kafka.Cluster{
		Brokers: "kafka1:9093,kafka2:9093", TLS: true,
		Mechanism: "SCRAM-SHA-512", User: "gust", PasswordFile: "/etc/gust/kafka-password",
	}
	df := dataflow.New("large-orders")
	source := kafka.Source(cluster, "orders-eu,orders-us", dataflow.JSON[Order](), kafka.Group("large-orders"))
	orders := dataflow.From(df, "orders", source, dataflow.OutOfOrderness(2*time.Second))
	large := dataflow.Filter(orders, func(o Order) bool { return o.Price > 1000 })
	keyed := dataflow.Map(large, func(o Order) kafka.Record[Order] { return kafka.Record[Order]{Key: []byte(o.Buyer), Value: o} })
	dataflow.To(keyed, "large", kafka.RecordSink(cluster, "large-orders", dataflow.JSON[Order]()))
	_, err := df.Build()
	fmt.Println(err)
	// Output: <nil>
}
