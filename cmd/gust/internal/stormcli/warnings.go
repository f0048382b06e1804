// SPDX-License-Identifier: Apache-2.0

// This file fetches the warnings of a submit, which Thrift's submit call cannot return.

package stormcli

import (
	"context"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

// StateWarnings returns what Nimbus has noted about the keyed state of the topologies that were submitted since a time. It returns
// nothing for those that it cannot read, because the warnings are also events.
func StateWarnings(ctx context.Context, nimbus storm.Nimbus, since time.Time) (warnings []string) {
	summary, err := nimbus.GetClusterInfo(ctx)
	if err != nil {
		return nil
	}
	for _, t := range summary.Topologies {
		if time.Duration(t.UptimeSecs-1)*time.Second > time.Since(since) {
			continue
		}
		conf, _ := TopologyConf(ctx, nimbus, t.ID)
		for _, warning := range conf.Strings(config.GustStateWarnings) {
			warnings = append(warnings, "topology "+t.Name+": "+warning)
		}
	}
	return warnings
}
