// SPDX-License-Identifier: Apache-2.0

// This file registers replica hosts, and holds the secret with which they authenticate each other.

package statestore

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"

	"github.com/go-zookeeper/zk"

	"github.com/gust-stream/gust/internal/znode"
)

const keySize = 32

// Host is the registration of a supervisor that accepts replicas.
type Host struct {
	Addr string `json:"addr"`           // host:port of its replication listener
	Full bool   `json:"full,omitempty"` // its disk has no room for more replicas
	// Domain is its failure domain. If it is empty, the domain is its machine.
	Domain string `json:"domain,omitempty"`
	// Version is the version of its replication protocol and image layout. Zero means 1.
	Version int `json:"version,omitempty"`
	// Surveys is false for older releases, which do not answer surveys. Survey is the term of the last survey that it answered.
	Surveys bool   `json:"surveys,omitempty"`
	Survey  uint64 `json:"survey,omitempty"`
	// Stages is false for older releases, which neither send nor open the replicas of staged states. See also replica.Candidate.Legacy.
	Stages bool `json:"stages,omitempty"`
	// Eligible is false for older releases, whose primaries do not wait for the hosts in replica.Config.Eligible.
	Eligible bool `json:"eligible,omitempty"`
	// Ages is false for older releases, which do not report the ages of their data; see replica.Holding.
	Ages bool `json:"ages,omitempty"`
}

// EnsureKey creates the secret with which supervisors authenticate each other, unless it exists.
func (s *Store) EnsureKey(ctx context.Context) error {
	key := make([]byte, keySize)
	_, _ = rand.Read(key) // never fails
	if err := s.nodes.Create(ctx, keyNode, key, 0); err != nil && !errors.Is(err, zk.ErrNodeExists) {
		return fmt.Errorf("create the replication key: %w", err)
	}
	return nil
}

// HasKey reports whether that secret exists.
func (s *Store) HasKey(ctx context.Context) (bool, error) {
	key, err := s.nodes.Get(ctx, keyNode)
	return key != nil, err
}

// WatchKey calls changed with that secret, at once and after each change, until ctx ends. The secret is nil until a Nimbus of gust has
// created it.
func (s *Store) WatchKey(ctx context.Context, changed func(key []byte)) error {
	return s.nodes.WatchData(ctx, keyNode, changed)
}

// SetHost registers a supervisor as a replica host for the lifetime of this session. It recreates the znode, so that WatchHosts also
// reports a changed registration.
func (s *Store) SetHost(ctx context.Context, supervisorID string, host Host) error {
	data, err := znode.PackJSON(host)
	if err != nil {
		return err
	}
	return s.changeHost(supervisorID, func(dir, name string) error { return s.nodes.RecreateEphemeral(ctx, dir, name, data) })
}

// changeHost changes the registration in the supervisor's home, if it has one, and then the one that is watched.
func (s *Store) changeHost(supervisorID string, change func(dir, name string) error) error {
	home, err := znode.Home(s.nodes, supervisorID)
	if home != "" {
		err = change(home, znode.EntryName(hostsDir))
	}
	if err != nil {
		return err
	}
	return change(hostsDir, supervisorID)
}

// RemoveHost withdraws a supervisor's registration.
func (s *Store) RemoveHost(ctx context.Context, supervisorID string) error {
	return s.changeHost(supervisorID, func(dir, name string) error { return s.nodes.RemoveChild(ctx, dir, name) })
}

// Host returns a supervisor's registration, and whether it has one.
func (s *Store) Host(ctx context.Context, supervisorID string) (Host, bool, error) {
	node, err := znode.Entry(ctx, s.nodes, hostsDir, supervisorID)
	if err != nil {
		return Host{}, false, err
	}
	host, changes, err := znode.ReadJSON[Host](ctx, s.nodes, node)
	return host, changes > 0, err
}

// Hosts returns all registrations by supervisor id.
func (s *Store) Hosts(ctx context.Context) (map[string]Host, error) {
	hosts := map[string]Host{}
	err := znode.EachEntry(ctx, s.nodes, hostsDir, func(id string, host Host) { hosts[id] = host })
	return hosts, err
}

// WatchHosts calls changed at once and whenever a registration is added or removed, until ctx ends.
func (s *Store) WatchHosts(ctx context.Context, changed func()) error {
	return s.nodes.WatchChildren(ctx, hostsDir, changed)
}
