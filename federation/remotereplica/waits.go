// SPDX-License-Identifier: Apache-2.0

// This file keeps track of the commits that wait for another site, so that Nimbus can name that site.

package remotereplica

import (
	"sync"
	"time"

	"github.com/gust-stream/gust/stateapi"
)

// retryGap is how long a wait counts after its client has given up, because a client that times out tries again.
const retryGap = 3 * time.Second

// Wait is a commit that has waited for the replica in a site.
type Wait struct {
	State stateapi.Name
	Site  string
	For   time.Duration
}

// waitLog holds the waits in progress. Its zero value is ready.
type waitLog struct {
	mu    sync.Mutex // guards waits; no other lock is taken while it is held
	waits map[waitKey]waitTimes
}

type waitKey struct {
	state stateapi.Name
	site  string
}

// waitTimes says when a wait began, and when its client gave up, if it has.
type waitTimes struct{ began, abandoned time.Time }

func (w waitTimes) expired(now time.Time) bool {
	return !w.abandoned.IsZero() && now.Sub(w.abandoned) > retryGap
}

// during calls await, and logs the wait meanwhile.
func (l *waitLog) during(state stateapi.Name, site string, await func() error) error {
	key := waitKey{state, site}
	l.mu.Lock()
	if l.waits == nil {
		l.waits = map[waitKey]waitTimes{}
	}
	began := time.Now()
	if earlier, retried := l.waits[key]; retried && !earlier.expired(began) {
		began = earlier.began
	}
	l.waits[key] = waitTimes{began: began}
	l.mu.Unlock()
	err := await()
	l.mu.Lock()
	defer l.mu.Unlock()
	if err == nil {
		delete(l.waits, key)
	} else {
		l.waits[key] = waitTimes{began: began, abandoned: time.Now()}
	}
	return err
}

// Waits returns the commits that wait for another site.
func (c *Replicator) Waits() []Wait {
	l := &c.waits
	l.mu.Lock()
	defer l.mu.Unlock()
	now := time.Now()
	var list []Wait
	for key, times := range l.waits {
		if times.expired(now) {
			delete(l.waits, key)
			continue
		}
		list = append(list, Wait{State: key.state, Site: key.site, For: now.Sub(times.began)})
	}
	return list
}
