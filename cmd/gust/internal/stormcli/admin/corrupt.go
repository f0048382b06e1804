// SPDX-License-Identifier: Apache-2.0

// This file finds and removes topologies whose blobs are lost.

package admin

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/disk/dirlock"
	"github.com/gust-stream/gust/nimbus/blobstore"
	"github.com/gust-stream/gust/thrift/storm"
)

// Corrupt is a topology that lacks blobs.
type Corrupt struct {
	ID      string   `json:"id"`
	Missing []string `json:"missing"`
	// Lost is true if all its blobs are missing. As in Storm, only such a topology is removed.
	Lost    bool `json:"lost"`
	Removed bool `json:"removed"`
}

// Repair removes the topologies whose blobs are lost.
type Repair struct {
	State *cluster.State
	// DryRun only reports them.
	DryRun bool
}

// ThroughNimbus asks the leading Nimbus for the blobs and has it kill the topologies, so that it stays the only writer of their state.
func (r Repair) ThroughNimbus(ctx context.Context, nimbus storm.Nimbus) ([]Corrupt, error) {
	has := func(key string) (bool, error) {
		_, err := nimbus.GetBlobMeta(ctx, key)
		if _, missing := errors.AsType[*storm.KeyNotFoundException](err); missing {
			return false, nil
		}
		if _, denied := errors.AsType[*storm.AuthorizationException](err); denied {
			return true, nil
		}
		return true, err
	}
	return r.run(ctx, has, func(id string) error {
		base, err := r.State.Storm(ctx, id)
		if err != nil || base == nil {
			return err
		}
		return nimbus.KillTopologyWithOpts(ctx, base.Name, &storm.KillOptions{WaitSecs: new(int32(0))})
	})
}

// Directly is for a cluster without a leader. It reads the blob store on this machine, and keeps a Nimbus from starting meanwhile.
func (r Repair) Directly(ctx context.Context, localDir, blobDir string) (found []Corrupt, err error) {
	// On another machine, or with another conf, every topology would seem lost.
	info, err := os.Stat(blobDir)
	if err != nil {
		return nil, fmt.Errorf("no Nimbus leads, and this machine has no blob store; run the command on the Nimbus host, with its conf: %w", err)
	}
	// Opening the store may write to it.
	if stat, ok := info.Sys().(*syscall.Stat_t); ok && int(stat.Uid) != os.Geteuid() {
		return nil, fmt.Errorf("%s belongs to the user with id %d; run the command as that user", blobDir, stat.Uid)
	}
	held, err := dirlock.Try(filepath.Join(localDir, "nimbus"))
	if err != nil {
		return nil, fmt.Errorf("a Nimbus runs here but does not lead; stop it first: %w", err)
	}
	defer func() { err = errors.Join(err, held.Release()) }()
	store := blobstore.New(blobDir, zap.NewNop())
	if err := store.Load(); err != nil {
		return nil, err
	}
	has := func(key string) (bool, error) { return store.Has(key), nil }
	return r.run(ctx, has, func(id string) error {
		if err := r.State.RemoveProfileRequests(ctx, id); err != nil {
			return err
		}
		batch := r.State.Batch()
		batch.RemoveAssignment(id)
		batch.RemoveCredentials(id)
		batch.RemoveLogConfig(id)
		sitestore.RemoveTopology(batch, id)
		batch.RemoveStorm(id)
		return batch.Commit(ctx)
	})
}

// run returns what it has found so far even if it fails.
func (r Repair) run(ctx context.Context, has func(key string) (bool, error), remove func(id string) error) ([]Corrupt, error) {
	ids, err := r.State.Storms(ctx)
	if err != nil {
		return nil, err
	}
	found := []Corrupt{}
	for _, id := range ids {
		c, keys := Corrupt{ID: id}, []string{id + "-stormjar.jar", id + "-stormcode.ser", id + "-stormconf.ser"}
		for _, key := range keys {
			if exists, err := has(key); err != nil {
				return found, err
			} else if !exists {
				c.Missing = append(c.Missing, key)
			}
		}
		if c.Lost = len(c.Missing) == len(keys); c.Lost && !r.DryRun {
			if err := remove(id); err != nil {
				return found, fmt.Errorf("remove topology %s: %w", id, err)
			}
			c.Removed = true
		}
		if len(c.Missing) > 0 {
			found = append(found, c)
		}
	}
	return found, nil
}

// String says what is wrong with the topology and what was done.
func (c Corrupt) String() string {
	switch {
	case c.Removed:
		return "Removed topology " + c.ID + ", whose blobs are lost."
	case c.Lost:
		return "Would remove topology " + c.ID + ", whose blobs are lost."
	}
	return fmt.Sprintf(`Kept topology %s, which lacks only %v; restore that, or remove the topology with "storm kill".`, c.ID, c.Missing)
}
