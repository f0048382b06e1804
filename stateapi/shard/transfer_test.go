// SPDX-License-Identifier: Apache-2.0

package shard

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"testing"

	"github.com/gust-stream/gust/stateapi"
)

// changer makes random changes of all kinds to a namespace.
type changer struct {
	t       *testing.T
	store   *Store
	session uint64
	random  *rand.Rand
	keys    int
	drops   bool
	txid    int64
	pending bool
}

func (c *changer) batch(operations int) []byte {
	var b stateapi.Batch
	for range operations {
		if key := fillingKey(c.random.IntN(c.keys)); c.random.IntN(4) == 0 {
			b.Delete(key)
		} else {
			b.Put(key, fmt.Appendf(nil, "%0*d", 1+c.random.IntN(2000), c.random.Uint32()))
		}
	}
	return b.Bytes()
}

func (c *changer) change() (err error) {
	ctx := c.t.Context()
	switch kind := c.random.IntN(10); {
	case kind == 0:
		c.pending = false
		return c.store.Rollback(ctx, c.session)
	case kind == 1 && c.drops:
		c.pending = false
		return c.store.Drop(ctx, c.session)
	case kind < 5:
		_, err = c.store.Write(ctx, c.session, c.batch(50))
	case c.pending:
		c.pending = false
		_, err = c.store.Commit(ctx, c.session, c.txid)
	default:
		c.txid, c.pending = c.txid+1, true
		err = c.store.Prepare(ctx, c.session, c.txid, c.batch(50))
	}
	return err
}

// contents opens a namespace and returns its entries.
func contents(t *testing.T, s *Store, def stateapi.Definition) (Opened, map[string]string) {
	t.Helper()
	o, err := s.Open(t.Context(), def, 0)
	all := map[string]string{}
	for cursor, first := uint64(0), true; err == nil && (first || cursor != 0); first = false {
		var entries []Entry
		entries, cursor, err = s.Iterate(t.Context(), o.Session, cursor, 1<<20)
		for _, e := range entries {
			all[string(e.Key)] = string(e.Value)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return o, all
}

// TestTransferWhileChanging changes a namespace while each of its images is in transit, and while the mirror is being saved.
func TestTransferWhileChanging(t *testing.T) {
	t.Parallel()
	for i, c := range []struct {
		shards int32
		keys   int
		drops  bool
	}{{1, 3000, false}, {4, 3000, false}, {32, 100, false}, {32, 3000, true}} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			t.Parallel()
			disk := folders(t)
			disk.Dir = folders(t).ArenaDir // in memory, because the test makes many commits
			source := start(t, disk)
			defer source.end(t)
			def := definition("count")
			def.Shards = c.shards
			o, _ := contents(t, source.Store, def)
			writer := &changer{t: t, store: source.Store, session: o.Session, random: rand.New(rand.NewPCG(uint64(i), 0)), keys: c.keys, drops: c.drops}
			_, err := source.Write(t.Context(), o.Session, writer.batch(c.keys))
			writer.pending = true
			if err := errors.Join(err, source.Prepare(t.Context(), o.Session, 0, writer.batch(50))); err != nil {
				t.Fatal(err)
			}
			disk = folders(t)
			target := start(t, disk)
			err = migrate(writer, def, target.Store)
			target.end(t)
			if err := errors.Join(err, os.RemoveAll(disk.ArenaDir)); err != nil {
				t.Fatal(err)
			}
			target = start(t, disk)
			defer target.end(t)
			want, wanted := contents(t, source.Store, def)
			got, found := contents(t, target.Store, def)
			if !maps.Equal(wanted, found) {
				t.Errorf("the %d entries of the target differ from the source's %d", len(found), len(wanted))
			}
			if got.Commit != want.Commit || got.Prepared != want.Prepared || got.TxID != want.TxID || !bytes.Equal(got.Batch, want.Batch) {
				t.Errorf("the target is at commit %d and txid %d, the source at %d and %d", got.Commit, got.TxID, want.Commit, want.TxID)
			}
		})
	}
}

func migrate(writer *changer, def stateapi.Definition, target *Store) error {
	ctx := writer.t.Context()
	feed, base, _, err := writer.store.Feed(def.Name, "test")
	if err != nil {
		return err
	}
	defer feed.Close()
	adopting, err := target.BeginAdoption(def)
	if err != nil {
		return err
	}
	defer adopting.Cancel()
	base, unmarked, err := writer.store.Transfer(ctx, feed, base, Receiver{
		Image: func(shard int, image []byte) error {
			if queued := feed.Queued(); queued > 0 {
				return fmt.Errorf("%d bytes of changes are left from earlier images", queued)
			}
			return errors.Join(writer.change(), writer.change(), adopting.Install(shard, image))
		},
		Batch: adopting.Apply,
		Clear: func() (err error) {
			for shard := range int(def.Shards) {
				err = errors.Join(err, adopting.Clear(shard))
			}
			return err
		},
	})
	if err != nil {
		return err
	}
	mirror, err := adopting.Follow(ctx, base, unmarked)
	if err != nil {
		return err
	}
	saved := make(chan error, 1)
	go func() { saved <- mirror.Save(ctx) }()
	writer.drops = false // it would hide a wrong transfer
	for i := 0; i < 4 && err == nil; i++ {
		var tail Tail
		if err = writer.change(); err == nil {
			tail, err = feed.Take(ctx, false)
		}
		if err == nil {
			err = mirror.Apply(ctx, tail)
		}
	}
	return errors.Join(err, <-saved)
}
