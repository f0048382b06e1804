// SPDX-License-Identifier: Apache-2.0

// Letting the tasks go on that wait for gust state accept.

package states

import (
	"context"
	"time"

	"github.com/gust-stream/gust/internal/kafkaspout"
	"github.com/gust-stream/gust/internal/state/inspect"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/thrift/storm"
)

// acceptHalts sets the flags for which the tasks of a scope's topology wait, and returns their number.
func (s *Service) acceptHalts(ctx context.Context, scope relay.Scope, q inspect.Selection) (count int, _ error) {
	t := s.running(scope)
	if t == nil || !t.Readable() {
		return 0, nil
	}
	halts, err := s.Halts.Halts(ctx, t)
	for _, halt := range halts {
		isSelected := q.Component == "" || t.ComponentOfState(q.Component) == halt.Component
		if err == nil && isSelected {
			info := &storm.ErrorInfo{Error: halt.Flag, ErrorTimeSecs: int32(time.Now().Unix())}
			err = s.ClusterFor(t).AddError(ctx, t.ID, kafkaspout.FlagPrefix+halt.Flag, info, 1)
			count++
		}
	}
	return count, err
}
