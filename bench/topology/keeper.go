// SPDX-License-Identifier: Apache-2.0

// This file is a bolt with a large keyed state.

package main

import (
	"encoding/binary"
	"fmt"
	"math/rand/v2"

	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/stateapi/client"
)

const (
	// entryBytes is a key and its value together.
	entryBytes = 1024
	// commitEvery is how many tuples make a commit.
	commitEvery = 20
	// fillEvery is how many entries make a commit while the state is filled.
	fillEvery = 1000
)

// keeperBolt changes one entry of its state for each tuple, and acks after the commit. Its first life
// fills the state to bench.state.bytes.
type keeperBolt struct {
	*client.Task

	tally   *tally
	entries uint64
	value   []byte
}

func keyOf(entry uint64) []byte { return binary.BigEndian.AppendUint64(nil, entry) }

func (b *keeperBolt) Prepare(ctx *component.Context, out *component.Output) (err error) {
	size, _ := ctx.Conf["bench.state.bytes"].(int64)
	b.entries = uint64(max(size/entryBytes, 1))
	if b.Task, err = client.ForTask(ctx, out); err != nil {
		return err
	}
	_, filled, err := b.Get(nil, keyOf(b.entries-1))
	if err == nil && !filled {
		err = b.fill()
	}
	if err == nil {
		b.tally, err = newTally(ctx, false)
	}
	return err
}

func (b *keeperBolt) fill() error {
	random, value := rand.NewChaCha8([32]byte{}), make([]byte, entryBytes-8)
	for i := range b.entries {
		_, _ = random.Read(value) // it never fails
		err := b.Put(keyOf(i), value)
		if err == nil && i%fillEvery == 0 {
			err = b.CommitNow()
		}
		if err != nil {
			return err
		}
	}
	return b.CommitNow()
}

// change changes a random entry.
func (b *keeperBolt) change() error {
	key := keyOf(rand.Uint64N(b.entries))
	value, there, err := b.Get(b.value[:0], key)
	if err != nil {
		return err
	} else if !there {
		return fmt.Errorf("the state has lost key %x", key)
	}
	value[0]++
	b.value = value
	return b.Put(key, value)
}

func (b *keeperBolt) Execute(t *component.Tuple, _ *component.Output) error {
	if err := b.change(); err != nil {
		return err
	}
	b.tally.one()
	if b.Hold(t); b.Held() < commitEvery {
		return nil
	}
	return b.CommitAndAck()
}
