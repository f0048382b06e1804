// SPDX-License-Identifier: Apache-2.0

// This file writes the statistics of a Go worker together with its gauges.

package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

// SetWorkerGauges is SetWorkerBeat with gauges, which go into a field that Storm does not know and skips.
func (s *State) SetWorkerGauges(ctx context.Context, topologyID, node string, port int64, beat *storm.ClusterWorkerHeartbeat, gauges monitor.Gauges) error {
	dir, err := znode.Child(workerBeatsDir, topologyID)
	if err != nil {
		return err
	}
	text, err := json.Marshal(gauges)
	if err != nil {
		return fmt.Errorf("encode gauges: %w", err)
	}
	return s.put(ctx, dir, fmt.Sprintf("%s-%d", node, port), gaugedBeat{beat, text})
}

// gaugedBeat is a heartbeat with one more field.
type gaugedBeat struct {
	*storm.ClusterWorkerHeartbeat
	gauges []byte
}

// Write writes the extra field first. That is valid in the binary protocol, where a struct has no header and fields have no
// order.
func (b gaugedBeat) Write(ctx context.Context, out thrift.TProtocol) error {
	return errors.Join(out.WriteFieldBegin(ctx, "gauges", thrift.STRING, monitor.GaugesField), out.WriteBinary(ctx, b.gauges), out.WriteFieldEnd(ctx),
		b.ClusterWorkerHeartbeat.Write(ctx, out))
}
