// SPDX-License-Identifier: Apache-2.0

// This file defines the measured CPU and memory of workers, which supervisors report and clients ask for.

package monitor

import (
	"context"
	"time"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/storm"
)

// UsageEvery is how often a supervisor measures its workers.
const UsageEvery = 5 * time.Second

// GetUsage returns the usage of the workers of the topology, supervisor or host that the query names.
const GetUsage = Call[Usages](extension.GetUsage)

// Usage is what a worker and its child processes use together.
type Usage struct {
	// CPU is the processor time between the last two measurements, where 100 is one core.
	CPU float64 `json:"cpu_percent"`
	// Memory is the sum of the processes' resident memory.
	Memory    uint64 `json:"memory_bytes"`
	Processes int    `json:"processes"`
}

// WorkerUsage is the usage of one worker.
type WorkerUsage struct {
	Topology string `json:"topology"`
	// Supervisor and Host are filled in by Nimbus.
	Supervisor string `json:"supervisor,omitempty"`
	Host       string `json:"host,omitempty"`
	Port       int32  `json:"port"`
	Usage
}

// Usages lists the workers that have a current measurement, sorted by host and port.
type Usages struct {
	Workers []WorkerUsage `json:"workers"`
}

// UsageReport is a supervisor's measurement of all its workers. It replaces the previous one.
type UsageReport struct {
	Supervisor string        `json:"supervisor"`
	Workers    []WorkerUsage `json:"workers"`
}

func usageCall() extension.Method[[]byte, struct{}] {
	return extension.Bind[[]byte, struct{}](extension.ReportUsage)
}

// Report sends the report to Nimbus.
func (r UsageReport) Report(ctx context.Context, nimbus *storm.NimbusClient) error {
	_, err := usageCall().Ask(ctx, nimbus, r.encode())
	return err
}

// ServeUsageReports registers take as the handler of these reports.
func ServeUsageReports(p thrift.TProcessor, take func(UsageReport)) {
	usageCall().Serve(p, func(_ context.Context, data []byte) (struct{}, error) {
		r, err := decodeUsage(data)
		if err != nil {
			return struct{}{}, extension.WithCode(extension.Invalid, err)
		}
		take(r)
		return struct{}{}, nil
	})
}
