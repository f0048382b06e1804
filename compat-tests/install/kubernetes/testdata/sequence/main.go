// SPDX-License-Identifier: Apache-2.0

// Command sequence is a dataflow whose state checks that each record arrives exactly once. It reports its progress over UDP, and also each
// record that is the first or is out of sequence.
package main

import (
	"fmt"
	"net"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/program"
)

const (
	// reports is the test's address in the cluster of scripts/kubernetes.
	reports = "10.77.0.1:7000"
	keys    = 16
)

func main() {
	df := dataflow.New("sequence")
	numbers := dataflow.From(df, "numbers", dataflow.Generate(1, -1, func(_ int, first int64, values, times []int64) {
		time.Sleep(100 * time.Millisecond)
		for i := range values {
			values[i] = first + int64(i)
			times[i] = 0
		}
	}))
	byKey := dataflow.KeyBy(numbers, func(n int64) int64 { return n % keys })
	checked := dataflow.Process(byKey, "check", dataflow.ProcessFunction[int64, int64, int64, string]{OnRecord: check})
	dataflow.To(checked, "report", dataflow.Func(report))
	program.Main(df.Topology())
}

func check(c *dataflow.ProcessContext[int64, int64, string], n int64) {
	seen := c.State()
	switch {
	case n == 0:
		c.Emit("first")
	case n/keys != *seen:
		c.Emit("wrong")
	case n%256 == 0:
		c.Emit("progress")
	}
	*seen = n/keys + 1
}

func report(what string) error {
	conn, err := net.Dial("udp", reports)
	if err != nil {
		return err
	}
	fmt.Fprint(conn, "sequence ", what)
	return conn.Close()
}
