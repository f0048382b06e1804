// SPDX-License-Identifier: Apache-2.0

// This file reads many znodes without waiting for each answer in turn.

package cluster

import (
	"context"

	"golang.org/x/sync/errgroup"
)

// One more reader is started for every perReader znodes, up to maxReaders.
const perReader, maxReaders = 16, 32

// getAll returns the data of the named children of dir, with nil for those that do not exist.
func (s *State) getAll(ctx context.Context, dir string, names []string) ([][]byte, error) {
	data, readers := make([][]byte, len(names)), min(1+len(names)/perReader, maxReaders)
	read := func(first int) (err error) {
		for i := first; i < len(names) && err == nil; i += readers {
			data[i], err = s.get(ctx, dir+"/"+names[i])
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
