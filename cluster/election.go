// SPDX-License-Identifier: Apache-2.0

// This file holds the entries of the leader election, in the format of Curator's LeaderLatch, which Storm uses.

package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/go-zookeeper/zk"
	"github.com/google/uuid"
)

// An entry is named _c_UUID-latch-SEQUENCE. Curator makes UUIDs of version 4. A Nimbus that fences its writes makes them of version 8,
// which is reserved for custom uses, and keeps their first half for its lifetime.
const (
	protectedPrefix = "_c_"
	latchSuffix     = "-latch-"
	fencedVersion   = "8"
	uuidVersionAt   = 14
	uuidHalf        = 18
)

// Candidate is an entry in the election.
type Candidate struct {
	// Entry is the name of its znode.
	Entry string
	// ID is the Nimbus as it has named itself: host:port:tlsPort, or host:port in older releases of Storm.
	ID string
}

// Addr returns the address of the candidate's Thrift port, or "" if its ID is malformed.
func (c Candidate) Addr() string { return addrOf(c.ID) }

// Fenced reports whether the candidate fences its writes. Storm's Nimbus does not, and neither does that of gust's first release.
func (c Candidate) Fenced() bool {
	id, ok := strings.CutPrefix(c.Entry, protectedPrefix)
	return ok && len(id) > uuidVersionAt && strings.HasPrefix(id[uuidVersionAt:], fencedVersion)
}

// Term returns a positive number that is higher for each later entry.
func (c Candidate) Term() int64 {
	sequence, _ := strconv.ParseInt(c.Entry[strings.LastIndexByte(c.Entry, '-')+1:], 10, 64) // Curator has no other names
	return sequence + 1
}

// Candidates returns the entries of the election, oldest first. The first is the leader.
func (s *State) Candidates(ctx context.Context) ([]Candidate, error) {
	names, err := s.children(ctx, leaderLockDir)
	if err != nil {
		return nil, err
	}
	var candidates []Candidate
	for _, name := range names {
		data, err := s.get(ctx, leaderLockDir+"/"+name)
		if err != nil {
			return nil, err
		}
		if data != nil {
			candidates = append(candidates, Candidate{Entry: name, ID: string(data)})
		}
	}
	slices.SortFunc(candidates, func(a, b Candidate) int { return cmp.Compare(a.Term(), b.Term()) })
	return candidates, nil
}

// Leader returns the Nimbus with the oldest election entry, and that entry's znode. Both are "" if there is no candidate.
func (s *State) Leader(ctx context.Context) (id, node string, err error) {
	candidates, err := s.Candidates(ctx)
	if len(candidates) == 0 {
		return "", "", err
	}
	return candidates[0].ID, candidates[0].Entry, nil
}

// WatchElection calls changed after each change of the election's entries, until ctx ends. The first call comes at once.
func (s *State) WatchElection(ctx context.Context, changed func()) error {
	return s.watchChildren(ctx, leaderLockDir, changed)
}

// JoinElection enters this Nimbus at the end of the leader election, and returns its znode. It is not fenced.
//
// It removes earlier entries with the same address, whose process must be gone because this one holds the port. A fenced State does
// that only the first time, and later removes only its own entries. Otherwise two machines with one name would depose each other forever.
func (s *State) JoinElection(ctx context.Context, id NimbusID) (string, error) {
	candidates, err := s.Candidates(ctx)
	if err != nil {
		return "", err
	}
	prefix := protectedPrefix + uuid.NewString() + latchSuffix
	replaced := func(c Candidate) bool { return c.ID == id.String() }
	if f := s.fence; f != nil {
		prefix = f.owner + prefix[len(f.owner):]
		if f.entered.Load() {
			replaced = func(c Candidate) bool { return strings.HasPrefix(c.Entry, f.owner) }
		}
	}
	for _, c := range candidates {
		if !replaced(c) {
			continue
		}
		if err := s.unfenced().remove(ctx, leaderLockDir+"/"+c.Entry); err != nil {
			return "", err
		}
	}
	if s.fence != nil {
		s.fence.entered.Store(true)
	}
	return s.unfenced().createEntry(ctx, prefix, id)
}

// createEntry creates an election entry whose name begins with a unique prefix.
func (s *State) createEntry(ctx context.Context, prefix string, id NimbusID) (string, error) {
	if err := s.mkdir(ctx, leaderLockDir); err != nil {
		return "", err
	}
	dir := s.root + leaderLockDir
	var made string
	sent := false
	err := s.change(ctx, func() (err error) {
		if sent { // the first attempt may have created an entry, which would rank ahead of a second one
			if made, err = s.findChild(dir, prefix); made != "" || err != nil {
				return err
			}
		}
		sent = true
		result, err := s.apply(s.creation(dir+"/"+prefix, []byte(id.String()), zk.FlagEphemeral|zk.FlagSequence))
		made = result.String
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

// Evict removes another Nimbus from the election and from the list of Nimbuses before its session has expired. It is not fenced.
// It refuses a candidate that does not fence its writes, because that one would go on acting as the leader if it were alive.
func (s *State) Evict(ctx context.Context, c Candidate) error {
	if !c.Fenced() {
		return fmt.Errorf("evict Nimbus %s: it does not fence its writes", c.ID)
	}
	entry := leaderLockDir + "/" + c.Entry
	_, stat, err := s.getStat(ctx, entry)
	if err != nil || stat == nil {
		return err
	}
	names, err := s.children(ctx, nimbusesDir)
	if err != nil {
		return err
	}
	for _, name := range names { // This comes first, so that the next leader does not wait for replicas on this Nimbus.
		_, summary, err := s.getStat(ctx, nimbusesDir+"/"+name)
		if summary != nil && summary.EphemeralOwner == stat.EphemeralOwner {
			err = s.unfenced().remove(ctx, nimbusesDir+"/"+name)
		}
		if err != nil && !errors.Is(err, zk.ErrNoAuth) {
			return err
		}
	}
	return s.unfenced().remove(ctx, entry)
}
