// SPDX-License-Identifier: Apache-2.0

// This file defines the call by which a supervisor reports workers that it had to replace. Storm's heartbeats show only the live ones.

package monitor

import (
	"context"
	"errors"
	"time"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/internal/format/errcode"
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
	// Cause is the code of Why.
	Cause errcode.Code `json:"cause,omitempty"`
	// Obstacle says why no worker can be launched at all: the topology's files cannot be fetched, or its dependencies not installed.
	Obstacle string `json:"obstacle,omitempty"`
	// Preparing is true while the supervisor installs the dependencies, so that the worker cannot have started yet.
	Preparing bool `json:"preparing,omitempty"`
}

// Report sends the report to Nimbus. One of a release up to 0.4.0 gets it without the code, which it would refuse.
func (d Deaths) Report(ctx context.Context, nimbus *storm.NimbusClient) error {
	_, err := extension.Bind[Deaths, struct{}](extension.ReportCodedDeaths).Ask(ctx, nimbus, d)
	if refusal, ok := errors.AsType[thrift.TApplicationException](err); ok && refusal.TypeId() == thrift.UNKNOWN_METHOD {
		d.Cause = ""
		_, err = extension.Bind[Deaths, struct{}](extension.ReportDeaths).Ask(ctx, nimbus, d)
	}
	return err
}

// ServeDeaths registers take as the handler of these reports. Each report that it gets has a code.
func ServeDeaths(p thrift.TProcessor, take func(Deaths)) {
	for _, call := range []extension.Call{extension.ReportCodedDeaths, extension.ReportDeaths} {
		extension.Bind[Deaths, struct{}](call).Serve(p, func(_ context.Context, d Deaths) (struct{}, error) {
			d.Cause = errcode.OfDeath(d.Cause, d.Why)
			take(d)
			return struct{}{}, nil
		})
	}
}
