// SPDX-License-Identifier: Apache-2.0

// This file keeps the released names that the manual's words have replaced.

package monitor

import (
	"context"

	"github.com/gust-stream/gust/thrift/storm"
)

// Tell is a former name.
//
// Deprecated: Use [Deaths.Report].
func (d Deaths) Tell(ctx context.Context, nimbus *storm.NimbusClient) error {
	return d.Report(ctx, nimbus)
}

// Tell is a former name.
//
// Deprecated: Use [Room.Report].
func (r Room) Tell(ctx context.Context, nimbus *storm.NimbusClient) error {
	return r.Report(ctx, nimbus)
}

// Tell is a former name.
//
// Deprecated: Use [Shortage.Report].
func (s Shortage) Tell(ctx context.Context, nimbus *storm.NimbusClient) error {
	return s.Report(ctx, nimbus)
}

// Tell is a former name.
//
// Deprecated: Use [UsageReport.Report].
func (r UsageReport) Tell(ctx context.Context, nimbus *storm.NimbusClient) error {
	return r.Report(ctx, nimbus)
}
