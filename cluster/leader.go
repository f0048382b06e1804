// SPDX-License-Identifier: Apache-2.0

// This file holds the znodes that a Nimbus registers: its summary, its entry in the election, and its blobs.

package cluster

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/go-zookeeper/zk"
	"github.com/google/uuid"

	"github.com/gust-stream/gust/internal/znode"
	"github.com/gust-stream/gust/thrift/storm"
)

// NimbusID identifies a Nimbus. The cluster state stores it as host:port:tlsPort.
type NimbusID struct {
	Host    string
	Port    int
	TLSPort int
}

// String returns host:port:tlsPort.
func (n NimbusID) String() string { return fmt.Sprintf("%s:%d:%d", n.Host, n.Port, n.TLSPort) }

// Nimbuses returns the summaries of all Nimbuses that are up, by host.
func (s *State) Nimbuses(ctx context.Context) ([]*storm.NimbusSummary, error) {
	return readAll(ctx, s, nimbusesDir, storm.NewNimbusSummary)
}

// SetNimbus writes a Nimbus's own summary under its host name; it lives as long as this session.
func (s *State) SetNimbus(ctx context.Context, summary *storm.NimbusSummary) error {
	node, err := znode.Child(nimbusesDir, summary.Host)
	if err != nil {
		return err
	}
	data, err := Encode(ctx, summary)
	if err != nil {
		return err
	}
	return s.setEphemeral(ctx, node, data)
}

// JoinElection enters this Nimbus into the leader election, in the format of Curator's LeaderLatch, and returns its znode. It removes
// earlier entries with the same address, whose process must be gone because this one holds the port.
func (s *State) JoinElection(ctx context.Context, id NimbusID) (string, error) {
	names, err := s.children(ctx, leaderLockDir)
	if err != nil {
		return "", err
	}
	for _, name := range names {
		data, err := s.get(ctx, leaderLockDir+"/"+name)
		if err != nil {
			return "", err
		}
		if string(data) == id.String() {
			if err := s.remove(ctx, leaderLockDir+"/"+name); err != nil {
				return "", err
			}
		}
	}
	if err := s.mkdir(ctx, leaderLockDir); err != nil {
		return "", err
	}
	dir, prefix := s.root+leaderLockDir, "_c_"+uuid.NewString()+"-latch-"
	var made string
	sent := false
	err = s.change(ctx, func() (err error) {
		if sent { // the first attempt may have created an entry, which would rank ahead of a second one
			if made, err = s.findChild(dir, prefix); made != "" || err != nil {
				return err
			}
		}
		sent = true
		made, err = s.conn.Create(dir+"/"+prefix, []byte(id.String()), zk.FlagEphemeral|zk.FlagSequence, s.acl)
		return err
	})
	if err != nil {
		return "", fmt.Errorf("join the election: %w", err)
	}
	return made[strings.LastIndexByte(made, '/')+1:], nil
}

// findChild returns the child of a node that begins with a prefix, or "". It is part of a request, so it blocks and takes a full path.
func (s *State) findChild(dir, prefix string) (string, error) {
	if _, err := s.conn.Sync(dir); err != nil {
		return "", err
	}
	names, _, err := s.conn.Children(dir)
	for _, name := range names {
		if strings.HasPrefix(name, prefix) {
			return name, nil
		}
	}
	return "", err
}

// Leader returns the Nimbus with the oldest election entry, and that entry's znode. Both are "" if there is no candidate.
func (s *State) Leader(ctx context.Context) (id, node string, err error) {
	names, err := s.children(ctx, leaderLockDir)
	if err != nil {
		return "", "", err
	}
	sequence := func(name string) string { return name[strings.LastIndexByte(name, '-')+1:] }
	slices.SortFunc(names, func(a, b string) int { return cmp.Compare(sequence(a), sequence(b)) })
	for _, name := range names {
		data, err := s.get(ctx, leaderLockDir+"/"+name)
		if err != nil {
			return "", "", err
		}
		if data != nil {
			return string(data), name, nil
		}
	}
	return "", "", nil
}

// WatchElection calls changed after each change of the election's entries, until ctx ends. The first call comes at once.
func (s *State) WatchElection(ctx context.Context, changed func()) error {
	return s.watchChildren(ctx, leaderLockDir, changed)
}

// BlobKeys returns the keys of all blobs that some Nimbus holds, sorted.
func (s *State) BlobKeys(ctx context.Context) ([]string, error) { return s.sorted(ctx, blobstoreDir) }

// AddBlob registers a Nimbus as a holder of a blob. sequence starts at 1 and grows with each change of the content.
func (s *State) AddBlob(ctx context.Context, key string, id NimbusID, sequence int32) error {
	batch := s.Batch()
	batch.AddBlob(key, id, sequence)
	return batch.Commit(ctx)
}

// RemoveBlob unregisters a blob.
func (s *State) RemoveBlob(ctx context.Context, key string) error {
	return errors.Join(s.drop(ctx, blobstoreDir, key), s.drop(ctx, blobSequencesDir, key))
}

// BlobSequence returns the highest sequence number of a blob's content, 0 when it has none.
func (s *State) BlobSequence(ctx context.Context, key string) (int32, error) {
	node, err := znode.Child(blobSequencesDir, key)
	if err != nil {
		return 0, err
	}
	data, err := s.get(ctx, node)
	if err != nil || data == nil {
		return 0, err
	}
	if len(data) != 4 {
		return 0, fmt.Errorf("read %s: a sequence number has 4 bytes, not %d", node, len(data))
	}
	return int32(binary.BigEndian.Uint32(data)), nil
}
