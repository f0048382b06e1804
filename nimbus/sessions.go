// SPDX-License-Identifier: Apache-2.0

// Uploads, downloads and listings that a client continues over several calls. They expire if the client does not return.

package nimbus

import (
	"errors"
	"os"
	"sync"
	"time"

	"github.com/gust-stream/gust/internal/sys/fdlimit"
	"github.com/gust-stream/gust/nimbus/blobstore"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/guard"
)

// errNoSession is returned for a transfer that does not exist or has expired.
var errNoSession = errors.New("no such session is open")

// session is one transfer: value is used by one call at a time.
type session[T any] struct {
	mu    sync.Mutex
	value T
	// ended is guarded by mu.
	ended bool
	// used is the time of the last call, and counted is true if it holds one of the table's files. The table's mutex guards
	// both.
	used    time.Time
	counted bool
}

// sessions is a table of transfers by key, bounded in number.
type sessions[T any] struct {
	ttl   time.Duration
	limit int
	files *fdlimit.Share // each transfer takes one file descriptor
	// drop releases the resources of an unfinished transfer.
	drop func(T)

	mu sync.Mutex
	// guarded by mu
	byKey map[string]*session[T]
}

func newSessions[T any](ttl time.Duration, limit int, files *fdlimit.Share, drop func(T)) *sessions[T] {
	return &sessions[T]{ttl: ttl, limit: limit, files: files, drop: drop, byKey: map[string]*session[T]{}}
}

// open adds a transfer. If the table is full or no file descriptor is left, it drops one, so that a client that abandons
// transfers cannot block others until they expire.
func (s *sessions[T]) open(key string, value T, now time.Time) {
	var oldest *session[T]
	s.mu.Lock()
	counted := len(s.byKey) < s.limit && s.files.Take()
	if !counted && len(s.byKey) > 0 {
		oldest = s.takeOldest(guard.SessionUser(key))
		counted, oldest.counted = oldest.counted, false
	}
	s.byKey[key] = &session[T]{value: value, used: now, counted: counted}
	s.mu.Unlock()
	if oldest != nil {
		s.dropped(oldest)
	}
}

// takeOldest removes and returns the least recently used transfer of the user who has the most, counting the one that the newcomer is
// about to open. The caller holds mu.
func (s *sessions[T]) takeOldest(newcomer string) *session[T] {
	counts := map[string]int{newcomer: 1}
	for key := range s.byKey {
		counts[guard.SessionUser(key)]++
	}
	oldest, most := "", 0
	for key, t := range s.byKey {
		if count := counts[guard.SessionUser(key)]; count > most || count == most && t.used.Before(s.byKey[oldest].used) {
			oldest, most = key, count
		}
	}
	t := s.byKey[oldest]
	delete(s.byKey, oldest)
	return t
}

// remove removes a transfer from the table and releases its file descriptor. The caller holds mu.
func (s *sessions[T]) remove(key string) *session[T] {
	t := s.byKey[key]
	delete(s.byKey, key)
	if t != nil && t.counted {
		s.files.Give()
	}
	return t
}

// dropped ends a transfer that is no longer in the table.
func (s *sessions[T]) dropped(t *session[T]) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.ended = true
	s.drop(t.value)
}

// use runs f with the value of a transfer; calls for one transfer run one after the other.
func (s *sessions[T]) use(key string, now time.Time, f func(*T) error) error {
	s.mu.Lock()
	t := s.byKey[key]
	if t != nil {
		t.used = now
	}
	s.mu.Unlock()
	if t == nil {
		return apierr.Refuse("session %q: %w", key, errNoSession)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.ended {
		return apierr.Refuse("session %q: %w", key, errNoSession)
	}
	return f(&t.value)
}

// end removes a transfer from the table and returns its value, which the caller then owns.
func (s *sessions[T]) end(key string) (T, error) {
	var none T
	s.mu.Lock()
	t := s.remove(key)
	s.mu.Unlock()
	if t == nil {
		return none, apierr.Refuse("session %q: %w", key, errNoSession)
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.ended = true
	return t.value, nil
}

// expire drops the transfers that have been idle for ttl.
func (s *sessions[T]) expire(now time.Time) {
	s.dropWhere(func(t *session[T]) bool { return now.Sub(t.used) >= s.ttl })
}

// close drops all transfers.
func (s *sessions[T]) close() {
	s.dropWhere(func(*session[T]) bool { return true })
}

func (s *sessions[T]) dropWhere(want func(*session[T]) bool) {
	var gone []*session[T]
	s.mu.Lock()
	for key, t := range s.byKey {
		if want(t) {
			gone = append(gone, s.remove(key))
		}
	}
	s.mu.Unlock()
	for _, t := range gone {
		s.dropped(t)
	}
}

// These limit the number of open transfers.
const (
	maxTransfers = 4096
	maxListings  = 1024
)

// transfers holds a table for each kind of transfer.
type transfers struct {
	uploads       *sessions[*os.File]
	blobUploads   *sessions[*blobUpload]
	blobDownloads *sessions[*blobstore.Blob]
	blobLists     *sessions[[]string]
}

// newTransfers returns empty tables. files returns the file descriptors that one table may use, or nil for no limit.
func newTransfers(ttl time.Duration, files func() *fdlimit.Share) transfers {
	return transfers{
		uploads:       newSessions(ttl, maxTransfers, files(), dropUpload),
		blobUploads:   newSessions(ttl, maxTransfers, files(), func(u *blobUpload) { u.upload.Abort() }),
		blobDownloads: newSessions(ttl, maxTransfers, files(), func(b *blobstore.Blob) { _ = b.Close() }),
		blobLists:     newSessions(ttl, maxListings, nil, func([]string) {}),
	}
}

// expire drops the transfers that their clients have abandoned.
func (t *transfers) expire(now time.Time) {
	t.uploads.expire(now)
	t.blobUploads.expire(now)
	t.blobDownloads.expire(now)
	t.blobLists.expire(now)
}

// close drops all transfers.
func (t *transfers) close() {
	t.uploads.close()
	t.blobUploads.close()
	t.blobDownloads.close()
	t.blobLists.close()
}
