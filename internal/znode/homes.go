// SPDX-License-Identifier: Apache-2.0

// This file finds the entries that supervisors have written about themselves.
//
// Supervisors that share a login can replace each other's children of a directory, because ZooKeeper checks a deletion only against the
// parent's ACL. Where they have such a login, each therefore gets a home: a permanent znode below which only it and the daemons may write.
// It writes each entry there, and then into the entry's directory. Readers believe the home. The copy in the directory triggers their
// watches, serves older releases, and counts only for a supervisor that has no home.

package znode

import (
	"context"
	"path"
)

// HomesDir has a child for each supervisor's id. No supervisor may delete one, so the first to use an id keeps it.
const HomesDir = "/gust-homes"

func hasHomes(c Conn) bool {
	homed, ok := c.(interface{ HasHomes() bool })
	return ok && homed.HasHomes()
}

// Home returns the home of a supervisor, or "" if the cluster has none.
func Home(c Conn, id string) (string, error) {
	if !hasHomes(c) {
		return "", nil
	}
	return Child(HomesDir, id)
}

// EntryName returns the name that a supervisor's entry of dir has in its home.
func EntryName(dir string) string { return path.Base(dir) }

// Entry returns the znode that counts as a supervisor's entry of dir. It need not exist.
func Entry(ctx context.Context, c Conn, dir, id string) (string, error) {
	home, err := Home(c, id)
	if err != nil {
		return "", err
	}
	if home != "" {
		mark, err := c.Get(ctx, home)
		if err != nil || mark != nil {
			return home + "/" + EntryName(dir), err
		}
	}
	return Child(dir, id)
}

// Entries returns the ids of the supervisors that may have an entry of dir, and the result of Entry for each.
func Entries(ctx context.Context, c Conn, dir string) (ids, nodes []string, err error) {
	listed, err := c.Children(ctx, dir)
	if err != nil {
		return nil, nil, err
	}
	if hasHomes(c) {
		if ids, err = c.Children(ctx, HomesDir); err != nil {
			return nil, nil, err
		}
	}
	hasHome := make(map[string]bool, len(ids))
	for _, id := range ids {
		hasHome[id] = true
		nodes = append(nodes, HomesDir+"/"+id+"/"+EntryName(dir))
	}
	for _, id := range listed {
		if !hasHome[id] {
			ids = append(ids, id)
			nodes = append(nodes, dir+"/"+id)
		}
	}
	return ids, nodes, nil
}

// EachEntry is like EachJSON for the entries of dir.
func EachEntry[T any](ctx context.Context, c Conn, dir string, do func(id string, value T)) error {
	ids, nodes, err := Entries(ctx, c, dir)
	if err != nil {
		return err
	}
	return eachJSON(ctx, c, nodes, func(i int, value T, _ int32) { do(ids[i], value) })
}
