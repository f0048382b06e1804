// SPDX-License-Identifier: Apache-2.0

// This file defines the call by which a supervisor reports workers that it had to replace. Storm's heartbeats show only the live ones.

package monitor

import (
	"context"
	"time"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// DeathsKept is how long a supervisor keeps reporting a death.
	DeathsKept = 10 * time.Minute
	// LongestWhy limits the length of the reason, in characters.
	LongestWhy = 300
	// LongestObstacle is the same for an obstacle, which may quote pip.
	LongestObstacle = 1000
	// OutOfMemory is how the reason begins if a worker was killed for the memory that it used. The rest names the worker, so the
	// reasons of two deaths differ.
	OutOfMemory = "it ran out of memory: "
)

// Deaths lists the recent worker deaths in one slot under its current assignment. A supervisor repeats it with each report of heartbeats.
type Deaths struct {
	Topology   string `json:"topology"`
	Supervisor string `json:"supervisor"`
	Port       int64  `json:"port"`
	// Ago has the age of each death in nanoseconds, oldest first. Ages are used because the machines' clocks may differ. Why is the cause
	// of the last death.
	Ago []time.Duration `json:"ago"`
	Why string          `json:"why"`
	// Obstacle says why no worker can be launched at all: the topology's files cannot be fetched, or its dependencies not installed.
	Obstacle string `json:"obstacle,omitempty"`
	// Preparing is true while the supervisor installs the dependencies, so that the worker cannot have started yet.
	Preparing bool `json:"preparing,omitempty"`
}

func deathsCall() extension.Method[Deaths, struct{}] {
	return extension.Bind[Deaths, struct{}](extension.ReportDeaths)
}

// Report sends the report to Nimbus.
func (d Deaths) Report(ctx context.Context, nimbus *storm.NimbusClient) error {
	_, err := deathsCall().Ask(ctx, nimbus, d)
	return err
}

// ServeDeaths registers take as the handler of these reports.
func ServeDeaths(p thrift.TProcessor, take func(Deaths)) {
	deathsCall().Serve(p, func(_ context.Context, d Deaths) (struct{}, error) {
		take(d)
		return struct{}{}, nil
	})
}
