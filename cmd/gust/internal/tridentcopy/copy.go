// SPDX-License-Identifier: Apache-2.0

// This file runs the steps of a copy.

package tridentcopy

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/go-zookeeper/zk"
)

// Store is a location with an open session.
type Store struct {
	Location
	Conn *zk.Conn
}

// Options say what a copy does.
type Options struct {
	// IDs are the spouts whose state is copied. None means all.
	IDs []string
	// Force allows replacing another state that the target has under the same id.
	Force bool
	// DryRun makes all checks and writes nothing.
	DryRun bool
	// Wait is called between the first two readings of the source, and gives a running topology the time to change its state.
	Wait func(context.Context) error
	// Done is called for each spout after its state has been written and checked.
	Done func(Result)
}

// Result describes the copy of one spout's state.
type Result struct {
	ID    string `json:"id"`
	Nodes int    `json:"nodes"`
	// Action is "copied", "replaced", or "unchanged" if the target had the state already.
	Action string `json:"action"`
}

// spout is the state of one id in the source and in the target.
type spout struct {
	id             string
	source, target tree
}

// Copy follows the steps in the package's comment.
func Copy(ctx context.Context, from, to Store, o Options) error {
	spouts, err := from.readAll(ctx, o.IDs)
	if err != nil {
		return err
	}
	if err := o.Wait(ctx); err != nil {
		return err
	}
	for i := range spouts {
		s := &spouts[i]
		if err := from.check(ctx, s.id, s.source); err != nil {
			return err
		}
		if s.target, err = to.read(ctx, s.id); err != nil {
			return err
		}
		if lost := s.source.firstLoss(s.target); lost != "" && !o.Force {
			return fmt.Errorf("%s already has another state for %q, which differs at %s; nothing was copied, and --force would replace it", to.Location, s.id, lost)
		}
	}
	for _, s := range spouts {
		if !o.DryRun {
			err := to.write(ctx, s)
			if err == nil {
				err = errors.Join(from.check(ctx, s.id, s.source), to.check(ctx, s.id, s.source))
			}
			if err != nil {
				return err
			}
		}
		o.Done(s.result())
	}
	return nil
}

func (s spout) result() Result {
	r := Result{ID: s.id, Nodes: len(s.source), Action: "copied"}
	switch {
	case s.source.equal(s.target):
		r.Action = "unchanged"
	case s.source.firstLoss(s.target) != "":
		r.Action = "replaced"
	}
	return r
}

func (s Store) readAll(ctx context.Context, ids []string) ([]spout, error) {
	known, _, err := s.Conn.Children(s.Root)
	if errors.Is(err, zk.ErrNoNode) || err == nil && len(known) == 0 {
		return nil, fmt.Errorf("%s holds no state; check --from, or transactional.zookeeper.root and the servers in storm.yaml", s.Location)
	}
	if err != nil {
		return nil, fmt.Errorf("list %s: %w", s.Location, err)
	}
	slices.Sort(known)
	if len(ids) == 0 {
		ids = known
	}
	var spouts []spout
	for _, id := range slices.Compact(slices.Sorted(slices.Values(ids))) {
		if !slices.Contains(known, id) {
			return nil, fmt.Errorf("%s has no state for %q, only for: %s", s.Location, id, strings.Join(known, ", "))
		}
		t, err := s.read(ctx, id)
		if err != nil {
			return nil, err
		}
		spouts = append(spouts, spout{id: id, source: t})
	}
	return spouts, nil
}

func (s Store) read(ctx context.Context, id string) (tree, error) {
	t, err := read(ctx, s.Conn, path.Join(s.Root, id))
	if err != nil {
		return nil, fmt.Errorf("the state of %q at %s: %w", id, s.Location, err)
	}
	return t, nil
}

// check fails unless the store's state of an id equals want.
func (s Store) check(ctx context.Context, id string, want tree) error {
	got, err := s.read(ctx, id)
	if err == nil && !got.equal(want) {
		err = fmt.Errorf("the state of %q at %s: %w", id, s.Location, errInUse)
	}
	return err
}

func (s Store) write(ctx context.Context, sp spout) error {
	// The root is open to all, as when Trident creates it, because topologies with different logins share it.
	root := "/"
	for name := range strings.FieldsFuncSeq(s.Root, func(r rune) bool { return r == '/' }) {
		root = path.Join(root, name)
		exists, _, err := s.Conn.Exists(root)
		if err == nil && !exists {
			_, err = s.Conn.Create(root, nil, 0, zk.WorldACL(zk.PermAll))
		}
		if err != nil && !errors.Is(err, zk.ErrNodeExists) {
			return fmt.Errorf("create the root %s: %w", s.Location, err)
		}
	}
	for _, requests := range sp.source.transactions(path.Join(s.Root, sp.id), sp.target) {
		err := ctx.Err()
		if err == nil {
			_, err = s.Conn.Multi(requests...)
		}
		if err != nil {
			return fmt.Errorf("write the state of %q to %s: %w; run the command again before you submit its topology", sp.id, s.Location, err)
		}
	}
	return nil
}
