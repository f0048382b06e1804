// SPDX-License-Identifier: Apache-2.0

package localizer

// This file declares the API that the slots and the supervisor use.

import (
	"cmp"
	"context"
	"errors"
	"io"
	"sync"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/internal/sys/osuser"
	"github.com/gust-stream/gust/localstate"
)

// ErrNotFound is wrapped by the error of a Nimbus that has no blob with the key.
var ErrNotFound = errors.New("no such blob")

// ErrIncomplete is wrapped by the error of Adopt if a file of the topology is missing.
var ErrIncomplete = errors.New("not completely on disk")

// Nimbus is the source of blobs. It must be safe for concurrent use.
type Nimbus interface {
	// BlobVersion answers the current version of a blob (getBlobMeta). The error wraps ErrNotFound if there is none.
	BlobVersion(ctx context.Context, key string) (int64, error)
	// Download opens a blob (beginBlobDownload). The error wraps ErrNotFound if there is none.
	Download(ctx context.Context, key string) (*Blob, error)
}

// Blob is a download under way.
type Blob struct {
	// Version is the version being read.
	Version int64
	// Size is the number of bytes that Nimbus announced; a download that ends before or after it has failed.
	Size int64
	// Body gives the bytes. The localizer closes it.
	Body io.ReadCloser
}

// Config holds the localizer's settings; a zero field means the default named with it.
type Config struct {
	// Layout says where on disk things go.
	Layout localstate.Layout
	// Users lists the accounts that workers may run as; each runs as its topology's owner. If it is nil, workers run as
	// this process's user.
	Users osuser.Users
	// MayRead, if set, is asked before each download of a blob that a topology names, and refuses it with an error.
	MayRead func(ctx context.Context, owner, key string) error
	// Threads bounds downloads at a time: supervisor.blobstore.download.thread.count, 5.
	Threads int
	// Tries is how often a download is attempted before Localize fails, by default 3. RetryWait is the wait after the first failure, by default
	// 100 ms, and doubles after each further one.
	Tries     int
	RetryWait time.Duration
	// CheckEvery is the interval for polling new versions, and CleanEvery that for removing unused blobs. Both default to
	// 30 s.
	CheckEvery, CleanEvery time.Duration
	// AgreeWithin bounds the wait for slots to agree to a change: 3 min.
	AgreeWithin time.Duration
	// CacheBytes is the size above which unused blobs that Nimbus still has are removed:
	// supervisor.localizer.cache.target.size.mb in bytes, 10 GiB.
	CacheBytes int64
	// MaxUnpackedBytes and MaxUnpackedEntries bound what one archive, or the resources of one jar, may unpack to: 8 GiB and
	// 200,000.
	MaxUnpackedBytes   int64
	MaxUnpackedEntries int
	// NoChecksums must be set for a custom nimbus.blobstore.class that numbers its versions. Nimbus's own blob store uses the CRC32C of the
	// content as the version, so any version that fits 32 bits is otherwise checked against the download. The modification times that other
	// stores and Storm before 2.5 use are far larger.
	NoChecksums bool
}

func (c Config) withDefaults() Config {
	c.Threads = cmp.Or(c.Threads, 5)
	c.Tries = cmp.Or(c.Tries, 3)
	c.RetryWait = cmp.Or(c.RetryWait, 100*time.Millisecond)
	c.CheckEvery = cmp.Or(c.CheckEvery, 30*time.Second)
	c.CleanEvery = cmp.Or(c.CleanEvery, 30*time.Second)
	c.AgreeWithin = cmp.Or(c.AgreeWithin, 3*time.Minute)
	c.CacheBytes = cmp.Or(c.CacheBytes, 10<<30)
	c.MaxUnpackedBytes = cmp.Or(c.MaxUnpackedBytes, 8<<30)
	c.MaxUnpackedEntries = cmp.Or(c.MaxUnpackedEntries, 200_000)
	return c
}

// Request names what a slot needs.
type Request struct {
	TopologyID string
	// Owner is the topology's owner; the user blobs lie in the owner's directory.
	Owner string
	// Port is the slot.
	Port int
	// Changed is called for each Change while the slot holds the topology, from the localizer's goroutines or, for a change
	// already under way, at the end of Localize. It must not block. It may be nil: then the slot agrees to everything.
	Changed func(*Change)
	// Uses reports whether the slot's worker must restart for these changed conf keys, which concern only some kinds of worker. It is
	// called from the localizer's goroutines. If it is nil, the worker must.
	Uses func(keys []string) bool
}

// Localizer keeps blobs on disk. It is safe for use by several goroutines.
type Localizer struct {
	cfg    Config
	nimbus Nimbus
	log    *zap.Logger

	downloads chan struct{} // one element for each download under way
	updates   errgroup.Group
	stopped   chan struct{} // closed when Run ends, which abandons the updates

	recoverOnce sync.Once
	recoverErr  error

	mu    sync.Mutex // guards what follows; never held during a download
	holds map[hold]*holder
	blobs map[string]*blob // by the path that identifies a blob on disk
}

// hold identifies a slot's claim on a topology.
type hold struct {
	topologyID string
	port       int
}

// holder is a claim and the blobs that it keeps.
type holder struct {
	request Request
	blobs   map[*blob]bool // the value says whether a change of the blob restarts the holder's worker
}

// New returns a localizer. It touches neither disk nor network.
func New(cfg Config, nimbus Nimbus, logger *zap.Logger) *Localizer {
	cfg = cfg.withDefaults()
	return &Localizer{
		cfg:       cfg,
		nimbus:    nimbus,
		log:       logger.Named("localizer"),
		downloads: make(chan struct{}, cfg.Threads),
		stopped:   make(chan struct{}),
		holds:     map[hold]*holder{},
		blobs:     map[string]*blob{},
	}
}

// Run polls for new versions and removes unused blobs until ctx ends. It then waits for its goroutines and returns nil. The other methods also
// work without Run, but blobs are then not kept up to date.
func (l *Localizer) Run(ctx context.Context) error {
	if err := l.recover(); err != nil {
		return err
	}
	check, clean := time.NewTicker(l.cfg.CheckEvery), time.NewTicker(l.cfg.CleanEvery)
	defer check.Stop()
	defer clean.Stop()
	for {
		select {
		case <-ctx.Done():
			close(l.stopped)
			return l.updates.Wait()
		case <-check.C:
			l.Check(ctx)
		case <-clean.C:
			l.clean(ctx)
		}
	}
}

// Localize brings all files of a topology to disk, and keeps them there for the slot until Release. A slot that holds the topology may call it
// again to read the result of a change. It asks Nimbus only for blobs that are missing or that no other slot holds, and uses the files on disk
// if they are complete and Nimbus is unreachable. After an error the slot holds what it held before, and the caller should retry later.
func (l *Localizer) Localize(ctx context.Context, req Request) (*Topology, error) {
	return l.localize(ctx, req, (*Localizer).ensure)
}

// Adopt is Localize for a worker that is running already: it uses what is on disk and does not ask Nimbus. The error
// wraps ErrIncomplete if something is missing.
func (l *Localizer) Adopt(ctx context.Context, req Request) (*Topology, error) {
	return l.localize(ctx, req, (*Localizer).present)
}

// Release gives up what the slot holds of the topology. This counts as agreement to any pending change.
func (l *Localizer) Release(topologyID string, port int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	id := hold{topologyID, port}
	h, ok := l.holds[id]
	if !ok {
		return
	}
	delete(l.holds, id)
	for b := range h.blobs {
		l.drop(b, id)
	}
}

// Downloading reports whether a blob is being downloaded or unpacked.
func (l *Localizer) Downloading() bool { return len(l.downloads) > 0 }
