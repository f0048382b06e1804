// SPDX-License-Identifier: Apache-2.0

package localizer

// This file finds the slots whose workers can keep running although their topology's conf or code has a new version.

import (
	"context"
	"os"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/control/confchange"
	"github.com/gust-stream/gust/localstate"
	"github.com/gust-stream/gust/thrift/storm"
)

// unconcerned returns the slots that need not agree to a staged version. If either version cannot be read, all must agree. The caller holds
// the blob's lock, so no slot reads the blob in the meantime.
func (l *Localizer) unconcerned(ctx context.Context, b *blob, s *staged) map[hold]bool {
	p, ok := b.place.(*topologyPlace)
	if !ok || p.name == localstate.TopologyJar {
		return nil
	}
	keys, ok := p.changedKeys(ctx, s)
	if !ok || keys.RestartAll() {
		return nil
	}
	requests := map[hold]Request{}
	l.mu.Lock()
	for id := range b.holds {
		if h := l.holds[id]; h != nil {
			requests[id] = h.request
		}
	}
	l.mu.Unlock()
	exempt := map[hold]bool{}
	for id, request := range requests {
		exempt[id] = !keys.RestartAny() || request.Uses != nil && !request.Uses(keys)
	}
	return exempt
}

// changedKeys compares the staged conf or code with the one in place. It returns false if the difference is not just one of conf keys or
// resource requests. Requests are not listed, because a slot learns of them from its assignment.
func (p *topologyPlace) changedKeys(ctx context.Context, s *staged) (confchange.Keys, bool) {
	packed, err := os.ReadFile(s.file)
	if err != nil {
		return nil, false
	}
	if p.name == localstate.TopologyConf {
		old, err := localstate.ReadConf(p.dir)
		next, err2 := cluster.DecodeConf(packed)
		return confchange.Between(old, next), err == nil && err2 == nil
	}
	old, err := localstate.ReadCode(ctx, p.dir)
	next := storm.NewStormTopology()
	return nil, err == nil && cluster.Decode(ctx, packed, next) == nil && confchange.OnlyRequestsDiffer(old, next)
}
