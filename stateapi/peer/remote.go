// SPDX-License-Identifier: Apache-2.0

// This file manages a primary's two connections to another supervisor.

package peer

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/gust-stream/gust/stateapi/replica"
)

const (
	// callTimeout is how long a peer may take to confirm a change. After that, the connections to it are closed.
	callTimeout = 15 * time.Second
	// chunkTimeout is how long the transfer of a shard may wait for its next chunk.
	chunkTimeout = time.Minute
	// installsAtOnce is how many full snapshots are sent to one peer at the same time. Its sum with roundsAtOnce must stay below
	// maxRequests, the number of requests that a host serves at once on a connection.
	installsAtOnce = 16
)

// remote is a peer and the two connections to it. Both connections belong to one generation, and a request that gets no answer ends both.
// The peer serves the next generation only after all requests of earlier generations have ended (ReplicaHost.enter), so an abandoned
// request cannot take effect after a later request.
type remote struct {
	peer replica.Peer
	self replica.Peer
	key  []byte
	tls  *TLS
	addr func(context.Context, replica.Peer) (string, error)

	buffers  *sync.Pool    // the buffers for received chunks, shared by the bulk links to all peers
	installs chan struct{} // a semaphore with one entry for each full snapshot being sent

	contact contactLog

	mu      sync.Mutex // guards the fields below
	control *link      // the link that carries changes and syncs
	bulk    *link      // the link that carries snapshots, so that they do not delay commits
	newest  int64      // the current generation, by which the peer tells these connections from abandoned ones
}

// links returns the peer's connection for changes and its connection for snapshots. After a reset it makes a new pair, of a new generation.
func (r *remote) links() (control, bulk *link) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.control == nil {
		r.newest = max(r.newest+1, time.Now().UnixNano())
		hello := head{Kind: kindHello, From: r.self, To: r.peer, Generation: r.newest}
		addr := func(ctx context.Context) (string, error) { return r.addr(ctx, r.peer) }
		r.control = &link{key: r.key, tls: r.tls, addr: addr, hello: hello}
		r.bulk = &link{key: r.key, tls: r.tls, addr: addr, hello: hello, buffers: r.buffers, contact: &r.contact}
	}
	return r.control, r.bulk
}

// reset closes both connections to the peer, which fails the requests in progress on them. It does nothing if l has already been replaced.
func (r *remote) reset(l *link) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.control != l && r.bulk != l {
		return
	}
	r.control.close()
	r.bulk.close()
	r.control, r.bulk = nil, nil
}

// call sends a request on the connection for changes, and waits at most callTimeout for its answer. Any failure but an error from the peer
// closes both connections.
func (r *remote) call(ctx context.Context, h head, body ...[]byte) (head, error) {
	control, _ := r.links()
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	defer r.contact.countPending(body)()
	end := r.contact.begin(h.Kind)
	answer, err := control.call(ctx, h, body...)
	end(err)
	if err != nil && !errors.Is(err, errRefused) {
		r.reset(control)
	}
	return answer, err
}
