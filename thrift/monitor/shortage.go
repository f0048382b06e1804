// SPDX-License-Identifier: Apache-2.0

// This file is the call by which a supervisor reports that it has no room for keyed state.

package monitor

import (
	"context"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/storm"
)

// Shortage is a lack of room for keyed state. A supervisor repeats it with each report of heartbeats for as long as it lasts.
type Shortage struct {
	Supervisor string `json:"supervisor"`
	Why        string `json:"why"`
}

func shortageCall() extension.Method[Shortage, struct{}] {
	return extension.Bind[Shortage, struct{}](extension.ReportShortage)
}

// Report sends the report to Nimbus.
func (s Shortage) Report(ctx context.Context, nimbus *storm.NimbusClient) error {
	_, err := shortageCall().Ask(ctx, nimbus, s)
	return err
}

// ServeShortages registers take as the handler of these reports.
func ServeShortages(p thrift.TProcessor, take func(Shortage)) {
	shortageCall().Serve(p, func(_ context.Context, s Shortage) (struct{}, error) {
		take(s)
		return struct{}{}, nil
	})
}
