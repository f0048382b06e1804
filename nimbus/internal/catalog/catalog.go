// SPDX-License-Identifier: Apache-2.0

// The Catalog: its settings, its collaborators and its state.

package catalog

import (
	"context"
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
}

// Store is the part of the cluster state that this package uses.
type Store interface {
	AddBlob(ctx context.Context, key string, id cluster.NimbusID, sequence int32) error
	BlobKeys(ctx context.Context) ([]string, error)
	BlobSequence(ctx context.Context, key string) (int32, error)
	RemoveBlob(ctx context.Context, key string) error
}

// Catalog keeps the local blob store and the cluster state's list of blobs consistent. It is safe for concurrent use, except for
// Reconcile.
type Catalog struct {
	Deps
	cfg Config

	// reconciled is true once Reconcile has succeeded. Only the election's goroutine uses it.
	reconciled bool
}

// New returns a Catalog. It starts nothing.
func New(cfg Config) *Catalog { return &Catalog{cfg: cfg} }
