// SPDX-License-Identifier: Apache-2.0

// This file has a cancellable lock and string interning. Both keep a namespace small, since a machine may have
// many thousands.

package shard

import (
	"context"
	"errors"
	"sync"
	"unique"

	"github.com/gust-stream/gust/stateapi"
)

// ctxMutex is a mutex for which a caller waits only until its context ends. The zero value is unlocked.
type ctxMutex struct {
	mu    sync.Mutex // guards the fields below
	taken bool
	given chan struct{} // created by the first waiter and closed by unlock
}

func (t *ctxMutex) lock(ctx context.Context) error {
	for {
		t.mu.Lock()
		if !t.taken {
			t.taken = true
			t.mu.Unlock()
			return nil
		}
		if t.given == nil {
			t.given = make(chan struct{})
		}
		given := t.given
		t.mu.Unlock()
		select {
		case <-given:
		case <-ctx.Done():
			return errors.Join(stateapi.ErrNotReady, ctx.Err())
		}
	}
}

func (t *ctxMutex) unlock() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.taken = false
	if t.given != nil {
		close(t.given)
		t.given = nil
	}
}

// intern returns d with strings that are shared with other definitions.
func intern(d stateapi.Definition) stateapi.Definition {
	for _, s := range []*string{&d.Topology, &d.Owner, &d.Component, &d.Encoder} {
		*s = unique.Make(*s).Value()
	}
	return d
}
