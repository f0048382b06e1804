// SPDX-License-Identifier: Apache-2.0

// This file is the call by which a supervisor tells of workers that it had to replace. Storm's heartbeats say only who lives.

package monitor

import (
	"context"
	"time"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// DeathsKept is how long a worker's end is told of.
	DeathsKept = 10 * time.Minute
	// LongestWhy bounds its reason, in characters.
	LongestWhy = 300
)

// Deaths are those of one slot under its present assignment. A supervisor repeats them with each report of heartbeats.
type Deaths struct {
	Topology   string `json:"topology"`
	Supervisor string `json:"supervisor"`
	Port       int64  `json:"port"`
	// Ago says in nanoseconds how long ago each was, the oldest first: two machines' clocks may differ. Why is the reason of the last.
	Ago []time.Duration `json:"ago"`
	Why string          `json:"why"`
	// Obstacle says why no worker can be launched at all: the topology's files cannot be fetched.
	Obstacle string `json:"obstacle,omitempty"`
}

func tellDeaths() extension.Method[Deaths, struct{}] {
	return extension.Bind[Deaths, struct{}](extension.ReportDeaths)
}

// Tell makes the call.
func (d Deaths) Tell(ctx context.Context, nimbus *storm.NimbusClient) error {
	_, err := tellDeaths().Ask(ctx, nimbus, d)
	return err
}

// ServeDeaths has a processor hand them to take.
func ServeDeaths(p thrift.TProcessor, take func(Deaths)) {
	tellDeaths().Serve(p, func(_ context.Context, d Deaths) (struct{}, error) {
		take(d)
		return struct{}{}, nil
	})
}
