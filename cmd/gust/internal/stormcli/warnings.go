// SPDX-License-Identifier: Apache-2.0

// This file fetches the warnings of a submit, which Thrift's submit call cannot return.

package stormcli

import (
	"context"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

// Submitted is a running topology with its conf, in which Nimbus notes the warnings.
type Submitted struct {
	ID, Name string
	Conf     config.Conf
}

// SubmittedSince returns the topologies that were submitted since a time. It leaves out what it cannot read, because the warnings are also
// events.
func SubmittedSince(ctx context.Context, nimbus storm.Nimbus, since time.Time) (submitted []Submitted) {
	summary, err := nimbus.GetClusterInfo(ctx)
	if err != nil {
		return nil
	}
	for _, t := range summary.Topologies {
		if time.Duration(t.UptimeSecs-1)*time.Second > time.Since(since) {
			continue
		}
		if conf, err := TopologyConf(ctx, nimbus, t.ID); err == nil {
			submitted = append(submitted, Submitted{ID: t.ID, Name: t.Name, Conf: conf})
		}
	}
	return submitted
}
