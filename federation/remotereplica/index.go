// SPDX-License-Identifier: Apache-2.0

// This file stores the index of a Store's replicas. The index is one line of JSON, followed by a line with its CRC-32C in hex.

package remotereplica

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/localstate"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

const (
	indexFile    = "index.json"
	indexVersion = 1
)

type index struct {
	Version int
	Entries []*entry
}

// entryOf returns a copy of the entry of a replica, or the zero entry if there is none.
func (d *Store) entryOf(k replicaKey) entry {
	d.mu.Lock()
	defer d.mu.Unlock()
	if e := d.entries[k]; e != nil {
		return *e
	}
	return entry{}
}

func checksum(text []byte) []byte {
	return fmt.Appendf(nil, "%08x\n", crc32.Checksum(text, crc32.MakeTable(crc32.Castagnoli)))
}

// readIndex loads the entries. It fails on an index that it cannot read, because with an empty index removeLeftovers would
// delete every replica.
func (d *Store) readIndex() error {
	if err := os.MkdirAll(d.cfg.Dir, 0o700); err != nil {
		return err
	}
	path := filepath.Join(d.cfg.Dir, indexFile)
	data, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		d.unindexed = true
		return nil
	} else if err != nil {
		return err
	}
	var x index
	text, sum, _ := bytes.Cut(data, []byte("\n"))
	if !bytes.Equal(sum, checksum(text)) || json.Unmarshal(text, &x) != nil || x.Version != indexVersion || slices.Contains(x.Entries, nil) {
		return fmt.Errorf("%s is damaged or of a newer gust; run that release, or move its directory aside and keep it, "+
			"because only reachable sites send their states again", path)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, e := range x.Entries {
		if e.Stamp == (replica.Stamp{}) { // written by a release without history identities
			e.Stamp = e.Hello.stamp()
		}
		d.entries[e.Hello.key()] = e
	}
	return nil
}

// writeIndex replaces the index atomically, and returns when it is durable. The caller holds mu.
func (d *Store) writeIndex() error {
	d.version++
	text, err := json.Marshal(index{indexVersion, slices.Collect(maps.Values(d.entries))})
	if err != nil {
		return err
	}
	if err := localstate.WriteFile(filepath.Join(d.cfg.Dir, indexFile), slices.Concat(text, []byte("\n"), checksum(text)), 0o600); err != nil {
		return err
	}
	d.progressed = time.Time{}
	d.syncMirrors()
	return nil
}

// beginIndex writes the index of a new store. It fails if there are keys without an index, which would all seem to be leftovers. The caller
// holds mu.
func (d *Store) beginIndex() error {
	if !d.unindexed {
		return nil
	}
	if len(d.store.Namespaces()) > 0 {
		return fmt.Errorf("%s is missing, but its directory has replicas; restore it, or move the directory aside and keep it, "+
			"because only reachable sites send their states again", filepath.Join(d.cfg.Dir, indexFile))
	}
	if err := d.writeIndex(); err != nil { // A store must open on a full disk, which takes no keys either.
		d.log.Warn("cannot create the index of the remote replicas", zap.Error(err))
	}
	return nil
}

// removeLeftovers deletes the temporary files and the unindexed or damaged namespaces that an earlier process left behind. It
// marks an entry as incomplete if its namespace is missing or damaged, unless a standby has a mirror of it.
func (d *Store) removeLeftovers(ctx context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if err := d.beginIndex(); err != nil {
		return err
	}
	unindexed, intact := map[stateapi.Name]bool{}, map[stateapi.Name]bool{}
	for _, n := range d.store.Namespaces() {
		unindexed[n.Name], intact[n.Name] = true, !errors.Is(n.Damage, stateapi.ErrCorrupt)
	}
	for _, e := range d.entries {
		if e.complete() && !intact[e.Whole.Name] && e.Mirrors != nil && d.cfg.Ledger != nil {
			e.Elsewhere = d.cfg.Ledger.Self() // The replica still exists, so that nothing starts empty and replaces the mirror.
			d.log.Error("a remote replica is damaged, but a standby gateway has its mirror; "+
				"if the task's site cannot send it again, stop this gateway until the standby has taken over",
				zap.String("topology_id", e.Hello.Topology), zap.Int32("task", e.Hello.Task))
		}
		if !e.isElsewhere() {
			e.Mirrors = nil
		}
		if !intact[e.Whole.Name] {
			e.Whole = stateapi.Definition{}
		}
		delete(unindexed, e.Whole.Name)
	}
	tempFiles, err := filepath.Glob(filepath.Join(d.cfg.Dir, localstate.TempPrefix+indexFile+".*"))
	for _, path := range tempFiles {
		err = errors.Join(err, os.Remove(path))
	}
	for name := range unindexed {
		err = errors.Join(err, d.store.Evict(ctx, name))
	}
	return err
}
