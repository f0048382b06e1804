// SPDX-License-Identifier: Apache-2.0

// This file holds the keys that sign worker tokens. Storm keeps them in /secretkeys/SERVICE/TOPOLOGY/VERSION.

package cluster

import (
	"context"
	"errors"
	"slices"
	"strconv"

	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/thrift/storm"
)

func tokenServiceDir(service storm.WorkerTokenServiceType) string {
	return secretsDir + "/" + service.String()
}

// TokenKey returns a key, or nil. Before it reports a key as missing, it lets its server catch up with the ensemble, because a worker
// may have read its token from another server.
func (s *State) TokenKey(ctx context.Context, service storm.WorkerTokenServiceType, topologyID string, version int64) (*storm.PrivateWorkerKey, error) {
	dir, err := znode.Child(tokenServiceDir(service), topologyID)
	if err != nil {
		return nil, err
	}
	name := strconv.FormatInt(version, 10)
	if key, err := read(ctx, s, dir, name, storm.NewPrivateWorkerKey()); key != nil || err != nil {
		return key, err
	}
	if err := s.Sync(ctx); err != nil {
		return nil, err
	}
	return read(ctx, s, dir, name, storm.NewPrivateWorkerKey())
}

// TokenKeyVersions returns the versions of a topology's keys for a service, in ascending order.
func (s *State) TokenKeyVersions(ctx context.Context, service storm.WorkerTokenServiceType, topologyID string) ([]int64, error) {
	dir, err := znode.Child(tokenServiceDir(service), topologyID)
	if err != nil {
		return nil, err
	}
	names, err := s.children(ctx, dir)
	var versions []int64
	for _, name := range names {
		if version, err := strconv.ParseInt(name, 10, 64); err == nil {
			versions = append(versions, version)
		}
	}
	slices.Sort(versions)
	return versions, err
}

// TokenKeyTopologies returns the ids of the topologies that have keys for a service, dead ones included.
func (s *State) TokenKeyTopologies(ctx context.Context, service storm.WorkerTokenServiceType) ([]string, error) {
	return s.children(ctx, tokenServiceDir(service))
}

// RemoveTokenKeys removes all keys of a topology for a service.
func (s *State) RemoveTokenKeys(ctx context.Context, service storm.WorkerTokenServiceType, topologyID string) error {
	return s.drop(ctx, tokenServiceDir(service), topologyID)
}

// WatchStorms calls changed at once and whenever a topology is added or removed, until ctx ends. The watch survives a lost session.
func (s *State) WatchStorms(ctx context.Context, changed func()) error {
	return s.watchChildren(ctx, stormsDir, changed)
}

// AddTokenKey adds the write of a key.
func (b *Batch) AddTokenKey(ctx context.Context, service storm.WorkerTokenServiceType, topologyID string, version int64, key *storm.PrivateWorkerKey) {
	b.add(tokenServiceDir(service), topologyID, write{data: nodeMark(), keep: true})
	b.put(ctx, tokenServiceDir(service)+"/"+topologyID, strconv.FormatInt(version, 10), key)
}

// RemoveTokenKey adds the removal of a key.
func (b *Batch) RemoveTokenKey(service storm.WorkerTokenServiceType, topologyID string, version int64) {
	dir, err := znode.Child(tokenServiceDir(service), topologyID)
	b.err = errors.Join(b.err, err)
	b.remove(dir, strconv.FormatInt(version, 10))
}
