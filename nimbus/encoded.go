// SPDX-License-Identifier: Apache-2.0

// Cached, pre-encoded answers to the calls that the UI, scripts and supervisors repeat.

package nimbus

import (
	"cmp"
	"context"
	"encoding/binary"
	"sync"
	"time"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/nimbus/internal/model"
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
	emptyResult := []byte{thrift.STOP}
	return map[string]rpc.EncodedFunc{
		"sendSupervisorWorkerHeartbeats": func(_ context.Context, args []byte) ([]byte, bool) {
			return emptyResult, n.Ready() && n.detector.EncodedHeartbeat(args)
		},
		"getClusterInfo": cached(func() thrift.TStruct {
			return &storm.NimbusGetClusterInfoResult{Success: n.summaries.Cluster()}
		}),
		"getTopologySummaries": cached(func() thrift.TStruct {
			return &storm.NimbusGetTopologySummariesResult{Success: n.summaries.Topologies(n.model.All())}
		}),
	}
}

// encodedAssignments answers a supervisor's poll. A gust supervisor accepts larger frames than Storm's. If the answer is too large for the
// supervisor, it falls back to the ordinary handler, which reports the error.
func (n *Nimbus) encodedAssignments(ctx context.Context, encoded []byte) ([][]byte, bool) {
	args := storm.NewNimbusGetSupervisorAssignmentsArgs()
	if rpc.Decode(ctx, encoded, args) != nil || !n.Ready() {
		return nil, false
	}
	limit := min(cluster.MaxFrame(n.model.Supervisors()[args.Node], n.cfg.smallestFrame()), rpc.LargeFrame) - headRoom
	pieces, err := assignmentsResult(ctx, n.model.PublishedFor(args.Node))
	size := 0
	for _, piece := range pieces {
		size += len(piece)
	}
	return pieces, err == nil && size <= limit
}

// smallestFrame returns the frame limit that holds on all of Nimbus's ports.
func (c *Config) smallestFrame() int {
	limit := cmp.Or(c.Server.MaxFrame, rpc.DefaultMaxFrame)
	if c.TLS != nil {
		limit = min(limit, cmp.Or(c.TLS.MaxFrame, rpc.DefaultMaxFrame))
	}
	return limit
}

// assignmentsResult encodes a storm.NimbusGetSupervisorAssignmentsResult from assignments that are encoded already.
func assignmentsResult(ctx context.Context, list []*model.Published) ([][]byte, error) {
	// The result's field 0 is a struct, whose field 1 maps ids to assignments.
	parts := [][]byte{binary.BigEndian.AppendUint32([]byte{thrift.STRUCT, 0, 0, thrift.MAP, 0, 1, thrift.STRING, thrift.STRUCT}, uint32(len(list)))}
	for _, p := range list {
		assignment, err := p.Encoded(ctx)
		if err != nil {
			return nil, err
		}
		parts = append(parts, append(binary.BigEndian.AppendUint32(nil, uint32(len(p.ID))), p.ID...), assignment)
	}
	return append(parts, []byte{thrift.STOP, thrift.STOP}), nil
}
