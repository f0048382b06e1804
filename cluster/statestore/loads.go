// SPDX-License-Identifier: Apache-2.0

// This file holds the loads that are committed, but whose replica-set records have not all been written yet.

package statestore

import (
	"context"
	"fmt"
	"strings"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

const (
	loadsDir = rootDir + "/loads" // a child for each such load
	// recordReaders limits how many records RecordsOf reads at once.
	recordReaders = 16
)

// Load is Nimbus's decision to replace states of a topology by staged ones. internal/state/relay/load.go describes the protocol.
type Load struct {
	ID       string      `json:"id"`
	Topology string      `json:"topology"`
	States   []LoadState `json:"states"`
	// Remove lists the existing states that have no successor in States.
	Remove []stateapi.Name `json:"remove,omitempty"`
	// Routings has the SetRecord.Routing of the states, by their component.
	Routings map[string]string `json:"routings,omitempty"`
	// Bases is the same for SetRecord.Basis.
	Bases map[string]string `json:"bases,omitempty"`
	// UsedSince is the SetRecord.UsedSince of the states. It is 0 for an import.
	UsedSince int64 `json:"usedSince,omitempty"`
	// Gaps has the SetRecord.Gaps of the states, by their component.
	Gaps map[string][]replica.InputGap `json:"gaps,omitempty"`
	// Force is set if existing histories are to be discarded.
	Force bool `json:"force,omitempty"`
	// Redundancy is that of the states which the load replaces. It is nil if there are none.
	Redundancy *replica.Redundancy `json:"redundancy,omitempty"`
	// Replicas is empty, or has an entry for each of States; see ReplicasOf.
	Replicas [][][]replica.Peer `json:"replicas,omitempty"`
}

// ReplicasOf returns, by shard, the hosts on which replicas of the state with an index are staged. It is nil if there are none.
func (l Load) ReplicasOf(state int) [][]replica.Peer {
	if state >= len(l.Replicas) {
		return nil
	}
	return l.Replicas[state]
}

// LoadState is a staged state with the supervisor that has it.
type LoadState struct {
	Def     stateapi.Definition `json:"def"`
	Primary replica.Peer        `json:"primary"`
}

// SetLoad commits a load.
func (s *Store) SetLoad(ctx context.Context, load Load) error {
	node, err := znode.Child(loadsDir, load.ID)
	if err != nil {
		return err
	}
	return znode.SetJSON(ctx, s.nodes, node, load)
}

// Loads returns the committed loads. It syncs first, so it also sees what was just written through another server of an ensemble.
func (s *Store) Loads(ctx context.Context) (loads []Load, err error) {
	if err := s.sync(ctx, loadsDir); err != nil {
		return nil, err
	}
	err = znode.EachJSON(ctx, s.nodes, loadsDir, func(_ string, load Load, _ int32) { loads = append(loads, load) })
	return loads, err
}

// RemoveLoad removes a load whose records have been written.
func (s *Store) RemoveLoad(ctx context.Context, id string) error {
	return s.nodes.RemoveChild(ctx, loadsDir, id)
}

// RecordsOf returns the replica-set records of one topology. Unlike Records, it fails if one of them cannot be decoded.
func (s *Store) RecordsOf(ctx context.Context, topology, owner string) (records []replica.SetRecord, err error) {
	names, err := s.nodes.Children(ctx, recordsDir)
	if err != nil {
		return nil, err
	}
	prefix := strings.TrimSuffix(stateapi.Name{Topology: topology, Owner: owner}.Key(), "&0")
	var mu sync.Mutex
	reserve := znode.NewReserve(znode.MaxPayload)
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(recordReaders)
	for _, name := range names {
		if !strings.HasPrefix(name, prefix) {
			continue
		}
		group.Go(func() error {
			record, _, err := znode.ReadListed[replica.SetRecord](ctx, s.nodes, recordsDir+"/"+name, reserve)
			if err == nil && record.Exists() {
				mu.Lock()
				defer mu.Unlock()
				records = append(records, record)
			}
			return err
		})
	}
	err = group.Wait()
	return records, err
}

// Key returns the secret with which supervisors authenticate each other and Nimbus, or nil if there is none.
func (s *Store) Key(ctx context.Context) ([]byte, error) { return s.nodes.Get(ctx, keyNode) }

func (s *Store) sync(ctx context.Context, node string) error {
	err := s.nodes.Read(ctx, func() error {
		_, err := s.nodes.ZK().Sync(s.nodes.Root() + node)
		return err
	})
	if err != nil {
		return fmt.Errorf("read %s: %w", node, err)
	}
	return nil
}
