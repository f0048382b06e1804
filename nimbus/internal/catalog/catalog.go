// SPDX-License-Identifier: Apache-2.0

// The Catalog: its settings, its collaborators and its state.

package catalog

import (
	"context"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/nimbus/blobstore"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

// Config holds the settings of a Catalog. The fields of nimbus.Config describe them.
type Config struct {
	MonitorEvery time.Duration
}

// Deps holds the collaborators of a Catalog. They must be set before any method is called.
type Deps struct {
	Model *model.Model
	Store Store
	Blobs *blobstore.Store
	Log   *zap.Logger

	// Self returns the address of this Nimbus, under which its blobs are registered.
	Self func() cluster.NimbusID
	// Unregistered is called with a blob that Publish has changed but could not register.
	Unregistered func(key string)
}

// Store is the part of the cluster state that this package uses.
type Store interface {
	AddBlobDeletion(ctx context.Context, deletion cluster.BlobDeletion) error
	Blob(ctx context.Context, key string) (*cluster.Blob, error)
	BlobDeletions(ctx context.Context) ([]cluster.BlobDeletion, error)
	BlobKeys(ctx context.Context) ([]string, error)
	CheckFence(ctx context.Context) error
	NoteBlobChange(ctx context.Context) error
	PublishBlob(ctx context.Context, key string, id cluster.NimbusID, content *cluster.BlobContent) error
	RemoveBlob(ctx context.Context, key string) error
}

// Catalog keeps the local blob store and the cluster state's list of blobs consistent. It is safe for concurrent use, except for
// Reconcile.
type Catalog struct {
	Deps
	cfg Config

	// changing is held from the change of a local blob until its registration, and for a deletion; see Exclusive.
	changing sync.Mutex
	// reconciled is true once Reconcile has succeeded. Only the election's goroutine uses it.
	reconciled bool
}

// New returns a Catalog. It starts nothing.
func New(cfg Config) *Catalog { return &Catalog{cfg: cfg} }
