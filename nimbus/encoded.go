// SPDX-License-Identifier: Apache-2.0

// Cached, pre-encoded answers to the calls that the UI and scripts poll.

package nimbus

import (
	"context"
	"sync"
	"time"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

// headRoom is an upper bound on the size of a message header, in bytes.
const headRoom = 256

// replyAge is how long an answer is cached. Its uptimes, which are in seconds, are all that changes without a model update.
const replyAge = time.Second

// reply is an encoded answer and what it was made from.
type reply struct {
	mu sync.Mutex
	// guarded by mu
	data    []byte
	version uint64
	made    time.Time
}

// get returns the encoded answer. It builds a new one if the model has changed or the cached one is too old.
func (r *reply) get(ctx context.Context, version uint64, now time.Time, build func() thrift.TStruct) ([]byte, bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.data != nil && r.version == version && now.Sub(r.made) < replyAge {
		return r.data, true
	}
	data, err := rpc.Encode(ctx, build())
	if err != nil {
		return nil, false // the ordinary handler reports the error
	}
	r.data, r.version, r.made = data, version, now
	return data, true
}

// encoded returns the handlers that answer with cached or pre-encoded bytes.
func (n *Nimbus) encoded() map[string]rpc.EncodedFunc {
	cached := func(build func() thrift.TStruct) rpc.EncodedFunc {
		r := new(reply)
		return func(ctx context.Context, _ []byte) ([]byte, bool) {
			if n.election.CheckLoaded() != nil {
				return nil, false
			}
			// The version is read before the answer is made: a change in between makes the next call build again.
			return r.get(ctx, n.model.Version(), n.now(), build)
		}
	}
	return map[string]rpc.EncodedFunc{
		"getClusterInfo": cached(func() thrift.TStruct {
			return &storm.NimbusGetClusterInfoResult{Success: n.clusterSummary()}
		}),
		"getTopologySummaries": cached(func() thrift.TStruct {
			return &storm.NimbusGetTopologySummariesResult{Success: n.topologySummaries(n.model.All())}
		}),
		"getSupervisorAssignments": n.largeAssignments,
	}
}

// largeAssignments answers a gust supervisor, which accepts larger frames than Storm's. If the answer is too large even for that, it
// falls back to the ordinary handler, which reports the error.
func (n *Nimbus) largeAssignments(ctx context.Context, encoded []byte) ([]byte, bool) {
	args := storm.NewNimbusGetSupervisorAssignmentsArgs()
	if rpc.Decode(ctx, encoded, args) != nil {
		return nil, false
	}
	info := n.model.Supervisors()[args.Node]
	limit := min(cluster.MaxFrame(info, 0), rpc.LargeFrame) - headRoom
	if limit <= 0 {
		return nil, false
	}
	set, err := n.GetSupervisorAssignments(ctx, args.Node)
	if err != nil || set == nil {
		return nil, false
	}
	data, err := rpc.Encode(ctx, &storm.NimbusGetSupervisorAssignmentsResult{Success: set})
	return data, err == nil && len(data) <= limit
}
