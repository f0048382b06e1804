// SPDX-License-Identifier: Apache-2.0

// This file reads and writes the payload of gust's own znodes, which is compressed JSON in a versioned envelope.

package znode

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"sync"

	"github.com/go-zookeeper/zk"
	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"
)

const (
	// envelopeVersion is the only version that is written or read. A new field in a value does not change it.
	envelopeVersion = 1
	// maxReaders is the number of znodes that EachJSON reads in parallel.
	maxReaders = 16
)

// envelope is the JSON document in a znode.
type envelope[T any] struct {
	Version int `json:"version"`
	Value   T   `json:"value"`
}

// PackJSON encodes a value as the payload of a znode.
func PackJSON[T any](value T) ([]byte, error) {
	text, err := json.Marshal(envelope[T]{envelopeVersion, value})
	if err != nil {
		return nil, fmt.Errorf("encode %T: %w", value, err)
	}
	return Pack(text)
}

// UnpackJSON decodes a payload of PackJSON. Another envelope version is an error.
func UnpackJSON[T any](data []byte) (T, error) { return unpackJSON[T](data, nil) }

func unpackJSON[T any](data []byte, reserve *Reserve) (value T, err error) {
	text, err := UnpackText[T](data, reserve)
	if err != nil {
		return value, err
	}
	var v envelope[T]
	if err := json.Unmarshal(text, &v); err != nil {
		return value, fmt.Errorf("decode %T: %w", value, err)
	}
	if v.Version != envelopeVersion {
		return value, fmt.Errorf("decode %T: version %d, known is %d", value, v.Version, envelopeVersion)
	}
	return v.Value, nil
}

// ReadJSON reads a znode. changes is the number of writes to it, including its creation: the ZooKeeper version plus one, or 0 if the znode
// does not exist. An error with changes above 0 means that the znode was read but cannot be decoded.
func ReadJSON[T any](ctx context.Context, c Conn, node string) (value T, changes int32, err error) {
	return ReadListed[T](ctx, c, node, nil)
}

// ReadListed is ReadJSON for one of several znodes whose values are kept together.
func ReadListed[T any](ctx context.Context, c Conn, node string, reserve *Reserve) (value T, changes int32, err error) {
	var data []byte
	var stat *zk.Stat
	err = c.Read(ctx, func() (err error) {
		data, stat, err = c.ZK().Get(c.Root() + node)
		return err
	})
	if errors.Is(err, zk.ErrNoNode) {
		return value, 0, nil
	}
	if err == nil {
		changes = stat.Version + 1
		value, err = unpackJSON[T](data, reserve)
	}
	if err != nil {
		return value, changes, fmt.Errorf("read %s: %w", node, err)
	}
	return value, changes, nil
}

// EachJSON reads the children of a znode in parallel, and calls do for one at a time, in no particular order. It logs and skips a child
// that cannot be decoded.
func EachJSON[T any](ctx context.Context, c Conn, dir string, do func(name string, value T, changes int32)) error {
	names, err := c.SortedChildren(ctx, dir)
	if err != nil {
		return err
	}
	nodes := make([]string, len(names))
	for i, name := range names {
		nodes[i] = dir + "/" + name
	}
	return eachJSON(ctx, c, nodes, func(i int, value T, changes int32) { do(names[i], value, changes) })
}

// eachJSON passes do the index of each znode that exists.
func eachJSON[T any](ctx context.Context, c Conn, nodes []string, do func(i int, value T, changes int32)) error {
	var mu sync.Mutex
	reserve := NewReserve(MaxPayload)
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxReaders)
	for i, node := range nodes {
		group.Go(func() error {
			value, changes, err := ReadListed[T](ctx, c, node, reserve)
			switch {
			case err != nil && changes == 0:
				return err
			case err != nil:
				c.Log().Warn("skipping a znode that cannot be decoded", zap.Error(err))
			case changes > 0:
				mu.Lock()
				defer mu.Unlock()
				do(i, value, changes)
			}
			return nil
		})
	}
	return group.Wait()
}

// SetJSON writes a value to a znode, and creates the znode and its parents if necessary.
func SetJSON[T any](ctx context.Context, c Conn, node string, value T) error {
	data, err := PackJSON(value)
	if err != nil {
		return err
	}
	return c.Set(ctx, node, data)
}
