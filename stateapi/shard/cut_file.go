// SPDX-License-Identifier: Apache-2.0

// This file keeps the old values of a Cut on disk once its memory is used up, because reading a large state takes long enough for many of
// its keys to change.
//
// The values are appended by hash range, and a range is loaded just before the Cut reads it. A key that changes again is appended again,
// and its first value counts. The file has no name and is never synced, because a cut does not outlive its process.

package shard

import (
	"errors"
	"fmt"
	"os"

	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/segment"
)

const (
	// rangeBits is the number of hash bits that select a range of a cutFile.
	rangeBits = 8
	// extentBytes is the size from which the values of a range are written.
	extentBytes = 16 << 10
)

var errTooManyChanges = fmt.Errorf("too many keys have changed while it was read; read it faster or at a quieter time: %w", stateapi.ErrNoRoom)

// cutFile holds old values as batches, in which a delete stands for a key that did not exist. The namespace's mu guards it.
type cutFile struct {
	file        *os.File
	size, limit int64
	loaded      int // the number of ranges that have been loaded
	ranges      [1 << rangeBits]cutRange
}

type cutRange struct {
	extents []extent
	rest    stateapi.Batch // the values after the extents
}

type extent struct{ offset, length int64 }

// newCutFile limits the file to twice the state's size, so that a slow reader of a busy state cannot fill the disk.
func newCutFile(dir string, stateBytes uint64) (*cutFile, error) {
	f, err := regularfile.Nameless(dir)
	if err != nil {
		return nil, errors.Join(errTooManyChanges, err)
	}
	return &cutFile{file: f, limit: 2 * int64(stateBytes)}, nil
}

// takes reports whether the value of a hash belongs into the file. f may be nil.
func (f *cutFile) takes(hash uint64) bool { return f != nil && int(hash>>(64-rangeBits)) >= f.loaded }

func (f *cutFile) add(hash uint64, key, value []byte, found bool) error {
	r := &f.ranges[hash>>(64-rangeBits)]
	if found {
		r.rest.Put(key, value)
	} else {
		r.rest.Delete(key)
	}
	data := r.rest.Bytes()
	if len(data) < extentBytes {
		return nil
	}
	if f.size > f.limit {
		return errTooManyChanges
	}
	if _, err := f.file.WriteAt(data, f.size); err != nil {
		return errors.Join(errTooManyChanges, err)
	}
	r.extents = append(r.extents, extent{f.size, int64(len(data))})
	f.size += int64(len(data))
	r.rest = stateapi.Batch{}
	return nil
}

// loadOld moves the old values of all hashes up to last into the Cut's memory.
func (c *Cut) loadOld(last uint64) error {
	keep := func(op byte, key, value []byte) error {
		if hash := segment.Hash(key); c.lacks(hash, key) {
			c.keep(hash, key, value, op == stateapi.OpPut)
		}
		return nil
	}
	for f := c.file; f.takes(last); f.loaded++ {
		r := f.ranges[f.loaded]
		f.ranges[f.loaded] = cutRange{}
		for _, e := range r.extents {
			data := make([]byte, e.length)
			if _, err := f.file.ReadAt(data, e.offset); err != nil {
				return fmt.Errorf("read its old values: %w", err)
			}
			if err := stateapi.Operations(data, keep); err != nil {
				return err
			}
		}
		if err := stateapi.Operations(r.rest.Bytes(), keep); err != nil {
			return err
		}
	}
	return nil
}
