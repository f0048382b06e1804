// SPDX-License-Identifier: Apache-2.0

// This file reads single keys of a namespace that is being loaded; see load.go.

package shard

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/gust-stream/gust/stateapi"
)

// lookUpPause is the wait before a look-up that has failed is repeated.
const lookUpPause = 50 * time.Millisecond

// Source has the keys of the shards that a Load still lacks.
type Source interface {
	// LookUp returns the values of keys of one shard, in their order. It may leave out the last ones, but not all. Each must be the value
	// that the key had when the load began, or a later committed one. The store keeps the values.
	LookUp(ctx context.Context, shard int, keys [][]byte) ([]Value, error)
}

type readsWhileLoadingKey struct{}

// ReadsWhileLoading marks the context of an Open whose client can read through the store, and so need not wait for a load.
func ReadsWhileLoading(ctx context.Context) context.Context {
	return context.WithValue(ctx, readsWhileLoadingKey{}, true)
}

func readsWhileLoading(ctx context.Context) bool { return ctx.Value(readsWhileLoadingKey{}) != nil }

// knows reports whether view.get can read a key without a look-up. The caller holds mu.
func (n *namespace) knows(key []byte) bool {
	o := n.overlayOf(key)
	if o == nil {
		return true
	}
	_, known := o.get(key)
	return known
}

// overlayOf returns the overlay of a key's shard, or nil if the table has that shard. The caller holds mu.
func (n *namespace) overlayOf(key []byte) *overlay {
	if n.load == nil {
		return nil
	}
	return n.load.overlays[n.load.shardOf(key)]
}

// lockKeys is lockReadable for a caller that reads only the given keys. During a load, it looks up those that are not known, and returns
// when at least the first is.
func (n *namespace) lockKeys(ctx context.Context, keys ...[]byte) error {
	var answers []answer
	for {
		if err := n.lockCommitted(ctx, n.lockApplied); err != nil {
			return err
		}
		l := n.load
		if l == nil {
			return nil
		}
		l.remember(answers)
		if len(keys) == 0 || n.knows(keys[0]) {
			return nil
		}
		unknown := map[int][][]byte{}
		for _, key := range keys {
			if !n.knows(key) {
				shard := l.shardOf(key)
				unknown[shard] = append(unknown[shard], key)
			}
		}
		changed := l.changed
		n.mu.Unlock()
		var err error
		answers, err = l.lookUp(ctx, unknown)
		if err == nil {
			continue
		}
		select {
		case <-changed:
		case <-time.After(lookUpPause):
		case <-ctx.Done():
			return errors.Join(stateapi.ErrNotReady, err, ctx.Err())
		}
	}
}

// answer is the result of the look-up of one key.
type answer struct {
	key   []byte
	value Value
}

// lookUp asks for the keys of all shards at the same time. After an error, it still returns the answers that it has.
func (l *Load) lookUp(ctx context.Context, keys map[int][][]byte) (answers []answer, failed error) {
	l.store.loadShare.lookUps.Add(1)
	defer l.store.loadShare.lookUps.Add(-1)
	var mu sync.Mutex
	ask := func(shard int) {
		values, err := l.source.LookUp(ctx, shard, keys[shard])
		mu.Lock()
		defer mu.Unlock()
		if err != nil {
			failed = err
			return
		}
		for i, v := range values {
			answers = append(answers, answer{key: keys[shard][i], value: v})
		}
	}
	var all sync.WaitGroup
	for shard := range keys {
		if len(keys) == 1 {
			ask(shard)
		} else {
			all.Go(func() { ask(shard) })
		}
	}
	all.Wait()
	return answers, failed
}

// remember caches the answers for the shards that are still missing. The caller holds mu.
func (l *Load) remember(answers []answer) {
	if len(answers) == 0 {
		return
	}
	trimCaches(l.overlays)
	for _, a := range answers {
		if o := l.n.overlayOf(a.key); o != nil {
			o.cache(a.key, a.value)
		}
	}
}
