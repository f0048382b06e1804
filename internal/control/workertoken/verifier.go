// SPDX-License-Identifier: Apache-2.0

// The server's side of a login with a token.

package workertoken

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// maxCached limits the cached keys, as in Storm.
	maxCached = 2000
	// recheckAfter is how long a cached key is used before ZooKeeper is asked whether it still exists.
	recheckAfter = 5 * time.Second
	// maxUnconfirmed is how long a cached key is used while ZooKeeper does not answer.
	maxUnconfirmed = 10 * time.Minute
	// maxReads limits the concurrent requests to ZooKeeper, which unauthenticated clients can cause.
	maxReads = 8
	// readTimeout limits the wait for ZooKeeper. It is shorter than a worker's wait for the login.
	readTimeout = 3 * time.Second
)

// ErrNoToken is the error for a user name that is not the info of a token.
var ErrNoToken = errors.New("the user name is neither a known user nor a worker token")

// Keys is the cluster state.
type Keys interface {
	// TokenKey returns a key, or nil if it does not exist.
	TokenKey(ctx context.Context, service Service, topologyID string, version int64) (*storm.PrivateWorkerKey, error)
}

// Verifier computes the passwords of the tokens for one service. It is safe for concurrent use.
//
// A Java worker logs in again for each heartbeat, so keys are cached. Only a key that exists gets into the cache, and only once, so
// invented tokens cannot displace real ones.
type Verifier struct {
	keys    atomic.Pointer[Keys]
	service Service
	now     func() time.Time
	reads   chan struct{}
	// zooKeeper is where Run connects.
	zooKeeper cluster.Config
	// parsing lets one client at a time use a decompressor's memory.
	parsing sync.Mutex

	mu    sync.Mutex
	cache map[keyID]cachedKey
}

// keyID includes the expiry, because Storm's Nimbus stores a renewed key under the version of the old one.
type keyID struct {
	topology         string
	version, expires int64
}

type cachedKey struct {
	secret []byte
	// asked is when ZooKeeper was last asked for the key, and confirmed is when it last had it.
	asked, confirmed time.Time
}

// NewVerifier returns a Verifier. now is the clock. If keys is nil, all tokens are refused until Use is called.
func NewVerifier(keys Keys, service Service, now func() time.Time) *Verifier {
	v := &Verifier{service: service, now: now, reads: make(chan struct{}, maxReads), cache: map[keyID]cachedKey{}}
	v.Use(keys)
	return v
}

// Use sets where the keys are read. v may be nil.
func (v *Verifier) Use(keys Keys) {
	if v != nil && keys != nil {
		v.keys.Store(&keys)
	}
}

// Password returns the password that belongs to the user name of a token, and whom the token stands for. The client is authenticated only
// once it has proved that it knows the password. Errors hold no secrets.
func (v *Verifier) Password(user string) (password, principal, topology string, err error) {
	ctx, cancel := context.WithTimeout(context.Background(), readTimeout)
	defer cancel()
	var info storm.WorkerTokenInfo
	v.parsing.Lock()
	signed, err := decode(ctx, user, &info)
	v.parsing.Unlock()
	if err != nil {
		return "", "", "", ErrNoToken
	}
	secret, err := v.secret(ctx, keyID{info.TopologyId, info.SecretVersion, info.ExpirationTimeMillis})
	if err != nil {
		return "", "", "", fmt.Errorf("the worker token of topology %.200q is refused: %w", info.TopologyId, err)
	}
	return base64.StdEncoding.EncodeToString(sign(secret, signed)), info.UserName, info.TopologyId, nil
}

func (v *Verifier) secret(ctx context.Context, id keyID) ([]byte, error) {
	now := v.now()
	if id.expires <= now.UnixMilli() {
		return nil, fmt.Errorf("it expired at %s", time.UnixMilli(id.expires).UTC().Format(time.RFC3339))
	}
	v.mu.Lock()
	cached, known := v.cache[id]
	v.mu.Unlock()
	if known && now.Sub(cached.asked) < recheckAfter {
		return cached.secret, nil
	}
	key, err := v.read(ctx, id)
	switch {
	case err != nil && known && now.Sub(cached.confirmed) < maxUnconfirmed:
		cached.asked = v.now()
	case err != nil:
		return nil, fmt.Errorf("%w: %w", thriftauth.ErrUndecided, err)
	case key == nil:
		v.mu.Lock()
		delete(v.cache, id)
		v.mu.Unlock()
		return nil, errors.New("its key does not exist, so the topology was killed or belongs to another cluster")
	case known: // If Storm's Nimbus has overwritten the key, the worker needs the old one until it has read its new token.
		cached.asked, cached.confirmed = now, now
	case key.ExpirationTimeMillis != id.expires || len(key.Key) == 0:
		return nil, errors.New("its key has been replaced")
	default:
		cached = cachedKey{secret: key.Key, asked: now, confirmed: now}
	}
	v.remember(id, cached)
	return cached.secret, nil
}

func (v *Verifier) read(ctx context.Context, id keyID) (*storm.PrivateWorkerKey, error) {
	keys := v.keys.Load()
	if keys == nil {
		return nil, errors.New("this server is not connected to ZooKeeper yet")
	}
	select {
	case v.reads <- struct{}{}:
		defer func() { <-v.reads }()
	case <-ctx.Done():
		return nil, errors.New("too many logins are waiting for ZooKeeper")
	}
	return (*keys).TokenKey(ctx, v.service, id.topology, id.version)
}

// remember caches a key. In a full cache, it replaces the one that has been unused for the longest time.
func (v *Verifier) remember(id keyID, key cachedKey) {
	v.mu.Lock()
	defer v.mu.Unlock()
	if _, known := v.cache[id]; !known && len(v.cache) >= maxCached {
		var oldest keyID
		var asked time.Time
		for other, cached := range v.cache {
			if asked.IsZero() || cached.asked.Before(asked) {
				oldest, asked = other, cached.asked
			}
		}
		delete(v.cache, oldest)
	}
	v.cache[id] = key
}
