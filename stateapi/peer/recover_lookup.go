// SPDX-License-Identifier: Apache-2.0

// This file looks up keys at the sources of a load. Each source has a separate connection for look-ups, so that no look-up queues behind
// images.

package peer

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/stateapi/shard"
)

// loadSource is a replica host from which a load reads.
type loadSource struct {
	peer   replica.Peer
	ctx    context.Context //nolint:containedctx // ends with the load, or when Nimbus drops the source
	cancel context.CancelFunc

	// The fields link and failed are guarded by loading.mu of the load that reads from this source.
	link   *link // the connection for look-ups; nil until a look-up needs it
	failed bool  // the last look-up has failed, so the other sources are asked first
}

// errSourceDropped means that a host is no longer a source of the load, because Nimbus has dropped it or the load has ended.
var errSourceDropped = errors.New("the replica host is lost")

// begin lets a source be used until ctx ends, or until it is cancelled.
func (s *loadSource) begin(ctx context.Context) { s.ctx, s.cancel = context.WithCancel(ctx) }

// use returns a context that also ends when the source may no longer be used.
func (s *loadSource) use(ctx context.Context) (context.Context, context.CancelFunc, error) {
	if s.ctx.Err() != nil {
		return nil, nil, errSourceDropped
	}
	ctx, cancel := context.WithCancel(ctx)
	stop := context.AfterFunc(s.ctx, cancel)
	return ctx, func() {
		stop()
		cancel()
	}, nil
}

// LookUp reads keys of shard i that have not arrived yet, from the first source that answers. It may return the values of only the first
// keys; see shard.Source.
func (l *loading) LookUp(ctx context.Context, i int, keys [][]byte) (values []shard.Value, errs error) {
	for _, s := range l.lookUpOrder(i) {
		values, err := l.lookUpAt(ctx, s, i, keys)
		l.mu.Lock()
		s.failed = err != nil
		l.mu.Unlock()
		if err == nil {
			return values, nil
		}
		errs = errors.Join(errs, fmt.Errorf("look up a key at peer %s: %w", s.peer, err))
	}
	return nil, errs
}

// lookUpOrder returns the sources of a shard in the order in which to ask them. The sources whose last look-up has failed come last.
func (l *loading) lookUpOrder(shard int) []*loadSource {
	l.mu.Lock()
	defer l.mu.Unlock()
	var working, failed []*loadSource
	for _, o := range l.order[shard] {
		if s := l.sources[o.From]; s.failed {
			failed = append(failed, s)
		} else {
			working = append(working, s)
		}
	}
	return slices.Concat(working, failed)
}

func (l *loading) lookUpAt(ctx context.Context, s *loadSource, i int, keys [][]byte) ([]shard.Value, error) {
	ctx, cancel, err := s.use(ctx)
	if err != nil {
		return nil, err
	}
	defer cancel()
	ctx, expire := context.WithTimeout(ctx, callTimeout)
	defer expire()
	slow := time.AfterFunc(pingAfter, func() { l.watchLookUp(ctx, s.peer, expire) })
	defer slow.Stop()
	var asked stateapi.Batch
	for _, key := range keys {
		asked.Delete(key)
	}
	to := l.linkTo(s)
	answer, body, err := to.exchange(ctx, l.request(kindLookUp, i), asked.Bytes())
	if err != nil && !errors.Is(err, errRefused) {
		l.dropLink(s, to)
		l.ping(s.peer)
	}
	if err == nil {
		err = verdictError(verdictOf(answer, 0, i))
	}
	if err != nil {
		return nil, err
	}
	return decodeValues(keys, body)
}

// watchLookUp pings a source for as long as a look-up waits. Nimbus thus learns of a cut link even though the waiting task makes no commit.
// It aborts the look-up when the other connections to the source are reset.
func (l *loading) watchLookUp(ctx context.Context, p replica.Peer, abort func()) {
	r := l.task.peers.remote(p)
	first, _ := r.links()
	for l.ping(p); clock.Wait(ctx, retryPause) == nil; l.ping(p) {
		if control, _ := r.links(); control != first {
			abort()
		}
	}
}

func (l *loading) ping(p replica.Peer) { l.task.peers.spawn(l.task.peers.remote(p).ping) }

// decodeValues returns the values in the answer to a look-up. The answer may end early, but must begin with the first key and keep the
// keys' order.
func decodeValues(keys [][]byte, answer []byte) (values []shard.Value, _ error) {
	err := stateapi.Operations(answer, func(op byte, key, value []byte) error {
		if len(values) == len(keys) || !bytes.Equal(key, keys[len(values)]) {
			return fmt.Errorf("the answer has a key that was not asked for: %w", stateapi.ErrCorrupt)
		}
		values = append(values, shard.Value{Bytes: value, Found: op == stateapi.OpPut})
		return nil
	})
	if err == nil && len(values) == 0 {
		err = fmt.Errorf("the answer is empty: %w", stateapi.ErrCorrupt)
	}
	return values, err
}

// linkTo returns the connection for look-ups at a source. The connection is already closed if the load has ended or the source was dropped.
func (l *loading) linkTo(s *loadSource) *link {
	l.mu.Lock()
	defer l.mu.Unlock()
	if s.link == nil {
		s.link = l.task.ownLink(s.peer)
		s.link.hello.From += "/look-ups"
	}
	if s.ctx.Err() != nil {
		s.link.close()
	}
	return s.link
}

func (l *loading) dropLink(s *loadSource, broken *link) {
	l.mu.Lock()
	defer l.mu.Unlock()
	broken.close()
	if s.link == broken {
		s.link = nil
	}
}

func (l *loading) closeLinks() {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, s := range l.sources {
		if s.link != nil {
			s.link.close()
		}
	}
}
