// SPDX-License-Identifier: Apache-2.0

// This file stages the states of a load. A staged state is an ordinary namespace under a name that no topology can have, so it is durable
// before it takes effect, and takes effect by a rename. internal/state/relay/load.go describes the protocol.

package shard

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/table"
)

// stagedPrefix begins the topology's name in a staged state's name. The load's id, a slash and the real name follow.
const stagedPrefix = "/load/"

// Staged is a state that waits for its load to be committed.
type Staged struct {
	// Definition has the name that the state is to get.
	stateapi.Definition
	Load string
	// Used is the last sign of life of the load's client, or the start of this process.
	Used time.Time
}

// StagedAs returns the definition under which a load stages a state. The load's id must not contain a slash.
func StagedAs(load string, def stateapi.Definition) stateapi.Definition {
	def.Topology = stagedPrefix + load + "/" + def.Topology
	return def
}

// ParseStaged is the inverse of StagedAs. It returns false for the definition of a state that is not staged.
func ParseStaged(def stateapi.Definition) (Staged, bool) {
	rest, staged := strings.CutPrefix(def.Topology, stagedPrefix)
	one := Staged{Definition: def}
	one.Load, one.Topology, _ = strings.Cut(rest, "/")
	return one, staged
}

func isStaged(name stateapi.Name) bool { return strings.HasPrefix(name.Topology, stagedPrefix) }

// InstallIn adds the keys of an image whose hashes begin with the first depth bits of prefix. It is for a state that Stage finishes,
// and must not be combined with Install or Clear.
func (a *Adopting) InstallIn(image []byte, prefix uint64, depth uint8) error {
	a.n.mu.Lock()
	defer a.n.mu.Unlock()
	if err := a.beforeInstall(prefix, len(image)); err != nil {
		return err
	}
	return a.n.table.InstallIn(image, prefix, depth)
}

// Stage finishes the adoption of a definition from StagedAs, and returns when the state is on disk.
func (a *Adopting) Stage(ctx context.Context, f Finish) error {
	if f.Prepared {
		if err := table.Check(f.Pending); err != nil {
			return fmt.Errorf("the prepared batch: %w", err)
		}
	}
	name := a.n.saved.Def.Name
	f.Commit = max(f.Commit, 1) // A state without commits counts as never used.
	a.n.saved.Session = newID() // No client has it, but snapshots skip a namespace without one.
	a.n.saved.Used = time.Now()
	if err := a.completeEarly(); err != nil {
		return err
	}
	if file := a.early.file; file != nil {
		defer a.store.retained.Delete(file.number)
	}
	if err := a.Finish(ctx, f); err != nil {
		return err
	}
	err := a.store.Snapshot(ctx)
	if err == nil {
		err = a.n.info().Damage // The snapshot skips a table in which it finds damage.
	}
	if err == nil {
		return nil
	}
	if failed := a.store.remove(context.WithoutCancel(ctx), name); failed != nil {
		return errors.Join(err, failed) // The namespace remains, and so must its images.
	}
	a.discardEarly()
	return err
}

// Staged lists the staged states.
func (s *Store) Staged() (all []Staged) {
	var found []*namespace
	s.mu.Lock()
	for name, n := range s.names {
		if isStaged(name) {
			found = append(found, n)
		}
	}
	s.mu.Unlock()
	for _, n := range found {
		n.mu.Lock()
		one, staged := ParseStaged(n.saved.Def) // it may just have been renamed
		one.Used = n.saved.Used
		n.mu.Unlock()
		if one.Used.Before(s.began) {
			one.Used = s.began
		}
		if staged {
			all = append(all, one)
		}
	}
	return all
}

// StagedProgress returns the transaction ids and the prepared batch of a staged state. It returns false if there is no such state.
func (s *Store) StagedProgress(load string, def stateapi.Definition) (Finish, bool) {
	n := s.find(StagedAs(load, def).Name)
	if n == nil {
		return Finish{}, false
	}
	return n.progress(), true
}

func (n *namespace) progress() Finish {
	n.mu.Lock()
	defer n.mu.Unlock()
	return Finish{Prepared: n.saved.Prepared, TxID: n.saved.TxID, Pending: n.saved.Batch, CommittedTx: n.saved.LastTx, HasCommitted: n.saved.HasLast}
}

// KeepStaged records a sign of life of a staged state's client.
func (s *Store) KeepStaged(one Staged) {
	if n := s.find(StagedAs(one.Load, one.Definition).Name); n != nil {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.saved.Used = time.Now()
	}
}

// DropStaged deletes staged states. Their images stay on disk until the next snapshot, which an idle store may never take, so it asks for
// one. Otherwise a load that has failed for lack of room would leave the disk full.
func (s *Store) DropStaged(ctx context.Context, all []Staged) (err error) {
	if len(all) == 0 {
		return nil
	}
	for _, one := range all {
		err = errors.Join(err, s.Evict(ctx, StagedAs(one.Load, one.Definition).Name))
	}
	select {
	case s.snapshotDue <- struct{}{}:
	default: // one is due already
	}
	return err
}

// Activate gives a staged state its real name, in place of any state of that name. It does nothing if the load has staged no such state
// here. mark returns the replication mark for the state's transaction ids.
//
// The rename is one journal record. After a crash before it, the state is still staged and the call can be repeated.
func (s *Store) Activate(ctx context.Context, load string, def stateapi.Definition, mark func(Finish) ([]byte, error)) error {
	staged := StagedAs(load, def).Name
	n := s.find(staged)
	if n == nil {
		return nil
	}
	if err := n.lockChanges(ctx); err != nil {
		return err
	}
	defer n.unlockChanges()
	if s.find(staged) != n {
		return nil
	}
	r := record{Kind: kindOpen, ID: n.id, Def: &def, Session: newID(), Time: time.Now()}
	var err error
	if r.Mark, err = mark(n.progress()); err != nil {
		return err
	}
	if err := s.remove(ctx, def.Name); err != nil {
		return fmt.Errorf("remove the local state that a loaded one replaces: %w", err)
	}
	if err := s.write(ctx, n, r, nil); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.names, staged)
	s.names[def.Name] = n
	return nil
}
