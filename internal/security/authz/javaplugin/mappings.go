// SPDX-License-Identifier: Apache-2.0

// The mappings to users and to groups, and their cache.

package javaplugin

import (
	"context"
	"errors"
	"sync"
	"time"

	"go.uber.org/zap"
	"golang.org/x/time/rate"

	"github.com/gust-stream/gust/config"
)

const (
	// maxCached limits the names in the cache of one mapping.
	maxCached = 10_000
	// complainEvery is the least time between two log entries about one mapping, whose callers decide how often it fails.
	complainEvery = 10 * time.Second
)

// lookup asks a mapping about names, and caches the answers. It is safe for concurrent use.
type lookup[T any] struct {
	plugins    *Plugins
	service    string
	keep       time.Duration
	complaints rate.Sometimes

	mu      sync.Mutex
	answers map[string]answer[T]
}

type answer[T any] struct {
	value   T
	expires time.Time
}

func newLookup[T any](p *Plugins, service string) *lookup[T] {
	return &lookup[T]{
		plugins: p, service: service, complaints: rate.Sometimes{Interval: complainEvery}, answers: map[string]answer[T]{},
		keep: time.Duration(p.cfg.Conf.Int(config.StormGroupMappingServiceCacheDurationSecs, 120)) * time.Second,
	}
}

// get logs the cause of a failure, and reports false for it.
func (l *lookup[T]) get(ctx context.Context, name string) (value T, ok bool) {
	l.mu.Lock()
	known := l.answers[name]
	l.mu.Unlock()
	if l.plugins.now().Before(known.expires) {
		return known.value, true
	}
	if err := l.plugins.call(ctx, l.service, map[string]string{"name": name}, &value); err != nil {
		l.complaints.Do(func() {
			l.plugins.log.Error("a mapping plug-in gave no answer", zap.String("plugin", l.service), zap.String("name", name), zap.Error(err))
		})
		return *new(T), false
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.answers) >= maxCached {
		clear(l.answers)
	}
	l.answers[name] = answer[T]{value, l.plugins.now().Add(l.keep)}
	return value, true
}

type mapper struct{ users *lookup[string] }

// ToLocal returns the user of a principal, or "" if the plug-in knows none. Its error goes to the caller, so it does not have the cause.
func (m mapper) ToLocal(ctx context.Context, principal string) (string, error) {
	user, ok := m.users.get(ctx, principal)
	if !ok {
		return "", errors.New("its plug-in has failed, and the daemon's log has the cause")
	}
	return user, nil
}

type groups struct{ lists *lookup[[]string] }

// Of returns the groups of a user, or none if the plug-in fails. The caller must not change the result.
func (g groups) Of(ctx context.Context, user string) []string {
	list, _ := g.lists.get(ctx, user)
	return list
}
