// SPDX-License-Identifier: Apache-2.0

// This file reads many znodes without waiting for each answer in turn.

package cluster

import (
	"context"

	"golang.org/x/sync/errgroup"
)

// One more reader is started for every perReader znodes, up to maxReaders.
const perReader, maxReaders = 16, 32

// getEach returns the data of znodes, with nil for those that do not exist.
func (s *State) getEach(ctx context.Context, nodes []string) ([][]byte, error) {
	data := make([][]byte, len(nodes))
	readers := min(1+len(nodes)/perReader, maxReaders)
	read := func(first int) (err error) {
		for i := first; i < len(nodes) && err == nil; i += readers {
			data[i], err = s.get(ctx, nodes[i])
		}
		return err
	}
	if readers == 1 {
		return data, read(0)
	}
	var group errgroup.Group
	for first := range readers {
		group.Go(func() error { return read(first) })
	}
	return data, group.Wait()
}
