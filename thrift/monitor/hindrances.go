// SPDX-License-Identifier: Apache-2.0

// This file is the call by which a supervisor reports what hinders workers that run.

package monitor

import (
	"context"
	"net/netip"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/storm"
)

// MaxOutdatedBlobs limits the blobs in Hindrances.
const MaxOutdatedBlobs = 20

// Hindrances is what hinders the workers of one machine. A supervisor repeats it with each report of heartbeats while it is not empty.
type Hindrances struct {
	Supervisor string `json:"supervisor"`
	// ShortOfCPU has the ports of the workers that need more processors than they get.
	ShortOfCPU []int32        `json:"short_of_cpu,omitempty"`
	Blobs      []OutdatedBlob `json:"blobs,omitempty"`
	// Refused has the addresses that the supervisor's port has refused in the last minute.
	Refused []netip.Addr `json:"refused,omitempty"`
	// Secret proves who sends the report, where supervisors share their keys.
	Secret string `json:"secret,omitempty"`
}

// OutdatedBlob is a blob of the topology with an id whose new version the supervisor cannot fetch or unpack.
type OutdatedBlob struct {
	Topology string `json:"topology"`
	Key      string `json:"key"`
	Why      string `json:"why"`
}

func hindrancesCall() extension.Method[Hindrances, struct{}] {
	return extension.Bind[Hindrances, struct{}](extension.ReportHindrances)
}

// Report sends the report to Nimbus.
func (h Hindrances) Report(ctx context.Context, nimbus *storm.NimbusClient) error {
	_, err := hindrancesCall().Ask(ctx, nimbus, h)
	return err
}

// ServeHindrances registers take as the handler of the reports whose sender passes check. It gets them without the secret.
func ServeHindrances(p thrift.TProcessor, check func(ctx context.Context, supervisor, secret string) error, take func(Hindrances)) {
	hindrancesCall().Serve(p, func(ctx context.Context, h Hindrances) (struct{}, error) {
		if err := check(ctx, h.Supervisor, h.Secret); err != nil {
			return struct{}{}, err
		}
		h.Secret = ""
		take(h)
		return struct{}{}, nil
	})
}
