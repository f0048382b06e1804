// SPDX-License-Identifier: Apache-2.0

// This file loads a catalog, and keeps it in step with the checkpoints.

package catalog

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/gust-stream/gust/stateapi"
)

const (
	prefix  = "\x00catalog"
	version = 1
	// HeadBytes is how much of each listed value a catalog has. That is enough for two varints.
	HeadBytes = 2 * binary.MaxVarintLen64
	// chunkEntries is the capacity of a chunk. Entries of one period share a chunk, so a checkpoint rewrites few.
	chunkEntries = 256
	// maxChunks bounds what a stored catalog may announce.
	maxChunks = 1 << 18
)

var errMalformed = errors.New("the catalog of the state is malformed")

// Reader reads committed entries.
type Reader interface {
	Get(dst, key []byte) ([]byte, bool, error)
}

// Catalog is the catalog of one task. It is not safe for concurrent use.
type Catalog struct {
	listed  func(key []byte) bool
	chunks  []map[string]string // the encoded size and head of each key
	chunkOf map[string]int
	dirty   map[int]bool
	// roomy is the first chunk that may not be full.
	roomy int
}

// New returns an empty catalog of the keys that listed accepts.
func New(listed func(key []byte) bool) *Catalog {
	return &Catalog{listed: listed, chunkOf: map[string]int{}, dirty: map[int]bool{}}
}

// Owns reports whether a key is one of a catalog's own.
func Owns(key []byte) bool { return bytes.HasPrefix(key, []byte(prefix)) }

func chunkKey(number int) []byte {
	return binary.BigEndian.AppendUint32([]byte(prefix), uint32(number))
}

// Load visits the listed entries with the heads and the lengths of their values. It returns false if the state has no catalog with the stamp.
// The caller must then Add all entries, and the next checkpoint replaces whatever catalog there is.
func (c *Catalog) Load(state Reader, stamp []byte, visit func(key, head []byte, size int) error) (valid bool, _ error) {
	root, found, err := state.Get(nil, []byte(prefix))
	if err != nil || !found {
		return false, err
	}
	if len(root) == 0 || root[0] != version {
		return false, nil
	}
	count, n := binary.Uvarint(root[1:])
	if n <= 0 || count > maxChunks {
		return false, errMalformed
	}
	valid = bytes.Equal(root[1+n:], stamp)
	for number := range int(count) {
		c.chunks = append(c.chunks, map[string]string{})
		if !valid {
			c.dirty[number] = true
		} else if err := c.loadChunk(state, number, visit); err != nil {
			return false, err
		}
	}
	return valid, nil
}

func (c *Catalog) loadChunk(state Reader, number int, visit func(key, head []byte, size int) error) error {
	chunk, found, err := state.Get(nil, chunkKey(number))
	if err != nil || !found {
		return err
	}
	return stateapi.Operations(chunk, func(_ byte, key, line []byte) error {
		size, n := binary.Uvarint(line)
		if n <= 0 || len(key) == 0 || size > math.MaxInt32 || uint64(len(line)-n) != min(size, HeadBytes) {
			return fmt.Errorf("chunk %d: %w", number, errMalformed)
		}
		c.chunks[number][string(key)] = string(line)
		c.chunkOf[string(key)] = number
		return visit(key, line[n:], int(size))
	})
}

// Add notes an entry of the state, if it is listed.
func (c *Catalog) Add(key, value []byte) {
	if !c.listed(key) {
		return
	}
	number, known := c.chunkOf[string(key)]
	if !known {
		number = c.chunkWithRoom()
		c.chunkOf[string(key)] = number
	}
	line := append(binary.AppendUvarint(nil, uint64(len(value))), value[:min(len(value), HeadBytes)]...)
	c.chunks[number][string(key)] = string(line)
	c.dirty[number] = true
}

func (c *Catalog) chunkWithRoom() int {
	for c.roomy < len(c.chunks) && len(c.chunks[c.roomy]) >= chunkEntries {
		c.roomy++
	}
	if c.roomy == len(c.chunks) {
		c.chunks = append(c.chunks, map[string]string{})
	}
	return c.roomy
}

func (c *Catalog) remove(key []byte) {
	number, known := c.chunkOf[string(key)]
	if !known {
		return
	}
	delete(c.chunkOf, string(key))
	delete(c.chunks[number], string(key))
	c.dirty[number] = true
	c.roomy = min(c.roomy, number)
}

// Follow notes the changes of a checkpoint, and adds its own to them.
func (c *Catalog) Follow(changes *stateapi.Batch, stamp []byte) error {
	err := stateapi.Operations(changes.Bytes(), func(op byte, key, value []byte) error {
		if op == stateapi.OpPut {
			c.Add(key, value)
		} else if c.listed(key) {
			c.remove(key)
		}
		return nil
	})
	if err != nil {
		return err
	}
	for _, number := range slices.Sorted(maps.Keys(c.dirty)) {
		c.write(changes, number)
	}
	clear(c.dirty)
	for len(c.chunks) > 0 && len(c.chunks[len(c.chunks)-1]) == 0 {
		c.chunks = c.chunks[:len(c.chunks)-1]
	}
	c.roomy = min(c.roomy, len(c.chunks))
	changes.Put([]byte(prefix), append(binary.AppendUvarint([]byte{version}, uint64(len(c.chunks))), stamp...))
	return nil
}

func (c *Catalog) write(changes *stateapi.Batch, number int) {
	lines := c.chunks[number]
	if len(lines) == 0 {
		changes.Delete(chunkKey(number))
		return
	}
	var chunk stateapi.Batch
	for _, key := range slices.Sorted(maps.Keys(lines)) {
		chunk.Put([]byte(key), []byte(lines[key]))
	}
	changes.Put(chunkKey(number), chunk.Bytes())
}
