// SPDX-License-Identifier: Apache-2.0

// This file is the dataflow and its faults.

package main

import (
	"context"
	"errors"
	"os"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/program"
)

func main() {
	fault := os.Getenv("FAULT")
	df := dataflow.New("faulty")
	df.Conf[config.TopologyEnvironment] = map[string]any{"FAULT": fault}
	numbers := dataflow.Generate(1, 1<<40, func(int, int64, []int64, []int64) { time.Sleep(20 * time.Millisecond) }) //nolint:forbidigo // a source has no other way to be slow
	keyed := dataflow.KeyBy(dataflow.From(df, "numbers", source{numbers, fault}), func(n int64) int64 { return n % 2 })
	withState := passOn[int64]
	if fault == "type" {
		withState = passOn[string]
	}
	dataflow.To(withState(keyed), "out", dataflow.Func(func(int64) error {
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

// passOn adds an operator that has a state of type S.
func passOn[S any](keyed dataflow.KeyedStream[int64, int64]) dataflow.Stream[int64] {
	return dataflow.Process(keyed, "total", dataflow.ProcessFunction[int64, int64, S, int64]{
		OnRecord: func(c *dataflow.ProcessContext[int64, S, int64], n int64) {
			c.State()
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
