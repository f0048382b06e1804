// SPDX-License-Identifier: Apache-2.0

// This file removes letters about keyed states that nobody collects.

package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/go-zookeeper/zk"
)

// DropStateLetters removes the letters and folders of the supervisors among before that take in no copies now. It returns the other
// absent ones, which are before of the next call. A supervisor reads the words on its states after each SetStatePeer, so it misses nothing.
func (s *State) DropStateLetters(ctx context.Context, before []string) (absent []string, err error) {
	ids, err := s.sorted(ctx, stateLettersDir)
	if err != nil {
		return nil, err
	}
	for _, id := range ids {
		dir := stateLettersDir + "/" + id
		letters, err := s.sorted(ctx, dir) // first: a letter that is written after the supervisor's return must stay
		if err != nil {
			return nil, err
		}
		_, there, err := s.StatePeer(ctx, id)
		switch {
		case there:
			continue
		case err != nil:
			return nil, err
		case !slices.Contains(before, id):
			absent = append(absent, id)
			continue
		}
		for _, name := range letters {
			if err := s.remove(ctx, dir+"/"+name); err != nil {
				return nil, err
			}
		}
		err = s.call(ctx, func() error { return s.conn.Delete(s.root+dir, -1) })
		if err != nil && !errors.Is(err, zk.ErrNotEmpty) && !errors.Is(err, zk.ErrNoNode) {
			return nil, fmt.Errorf("remove %s: %w", dir, err)
		}
	}
	return absent, nil
}
