// SPDX-License-Identifier: Apache-2.0

// This file is the dataflow and its faults.

package main

import (
	"context"
	"errors"
	"os"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/internal/format/rescaleproto"
	"github.com/gust-stream/gust/program"
)

const keys = 800

func main() {
	fault := os.Getenv("FAULT")
	df := dataflow.New("faulty")
	environment := map[string]any{"FAULT": fault, "GOMAXPROCS": "4"} // A slow stage then leaves a thread to the source.
	df.Conf[config.TopologyEnvironment] = environment
	if fault == "saturating" {
		environment["GOMAXPROCS"] = "2"
		fault = "slow"
	}
	if fault == "indivisible" && slices.Contains(os.Args, rescaleproto.Flag) {
		panic("this build divides nothing")
	}
	if groups, differs := map[string]int{"lean": 1, "bloated": 1, "divided": 4, "indivisible": 3, "slow": 2}[fault]; differs {
		df.KeyGroups = groups
	}
	numbers := dataflow.Generate(1, 1<<40, func(_ int, first int64, values, _ []int64) {
		for i := range values {
			values[i] = first + int64(i)
		}
		if fault != "slow" {
			<-time.After(20 * time.Millisecond)
		}
	})
	keyed := dataflow.KeyBy(dataflow.From(df, "numbers", source{numbers, fault}), func(n int64) int64 { return n % keys })
	dataflow.To(total(keyed, fault), "out", dataflow.Func(func(int64) error {
		switch fault {
		case "execute":
			os.Exit(3)
		case "fail":
			return errors.New("this build fails everything")
		}
		return nil
	}))
	program.Main(df.Topology())
}

// total adds the operator with state. The builds "bloated" and "divided" convert the state of "lean" to 200 MiB.
func total(keyed dataflow.KeyedStream[int64, int64], fault string) dataflow.Stream[int64] {
	switch fault {
	case "type":
		return passOn(keyed, "one", 0)
	case "bloated", "divided":
		return dataflow.Migrate(passOn(keyed, "one", 0), func(int64) (string, error) { return strings.Repeat("x", 256<<10), nil })
	case "slow":
		return passOn(keyed, int64(1), 50*time.Microsecond)
	}
	return passOn(keyed, int64(1), 0)
}

// passOn adds an operator that stores a value once for each key, and works for a time on each record.
func passOn[S any](keyed dataflow.KeyedStream[int64, int64], value S, work time.Duration) dataflow.Stream[int64] {
	return dataflow.Process(keyed, "total", dataflow.ProcessFunction[int64, int64, S, int64]{
		OnRecord: func(c *dataflow.ProcessContext[int64, S, int64], n int64) {
			if n < keys {
				*c.State() = value
			}
			for done := time.Now().Add(work); time.Now().Before(done); {
				runtime.Gosched()
			}
			c.Emit(n)
		},
	})
}

type source struct {
	dataflow.Source[int64]
	fault string
}

func (s source) Open(ctx context.Context, task dataflow.Task) (dataflow.Reader[int64], error) {
	switch s.fault {
	case "open":
		<-ctx.Done()
		return nil, ctx.Err()
	case "prepare":
		panic("this build is broken")
	}
	return s.Source.Open(ctx, task)
}
