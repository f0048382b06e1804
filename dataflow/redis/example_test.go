// SPDX-License-Identifier: Apache-2.0

package redis_test

// This file has the examples of the package's documentation.

import (
	"fmt"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/redis"
)

// This job runs twice, on different machines. Redis keeps each result from the replica that writes it first.
func Example() {
	type Payment struct {
		ID     string
		Amount int64
	}
	df := dataflow.New("payments")
	df.Replicas = 2
	payments := dataflow.From(df, "payments", dataflow.Slice([]Payment{{"p1", 100}, {"p2", 250}}))
	server := redis.Server{Address: "redis:6379", PasswordFile: "/etc/gust/redis-password"}
	id := func(p Payment) string { return p.ID }
	dataflow.To(payments, "out", redis.Sink(server, "payments", id, dataflow.JSON[Payment](), redis.AppendTo("feed"), redis.Expire(24*time.Hour)))
	_, err := df.Build()
	fmt.Println(err)
	// Output: <nil>
}
