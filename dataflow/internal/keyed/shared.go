// SPDX-License-Identifier: Apache-2.0

package keyed

// This file notices when the call for one key changes the state of another, through a map, a slice or a pointer that both have. A
// checkpoint stores each key's state separately, so such a job would have other results after a restart.

import (
	"bytes"
	"fmt"

	"go.uber.org/zap"
)

// Each comparison costs two encodings, so only sampledKeys calls after a sampled checkpoint are compared, and only states up to probedBytes.
const probedBytes = 64 << 10

// sharing compares a key's state after its own call with the same state after the next call.
type sharing[K comparable, S any] struct {
	// encode is nil if the states cannot be compared. left is the number of calls that remain to be looked at.
	encode func(dst []byte, state *S) ([]byte, error)
	left   int

	// state is a shallow copy of that of key, and encoded is its encoding at that time. It is nil if no state is watched.
	key     K
	state   S
	encoded []byte
	// found describes the first change that was noticed.
	found string
}

// arm begins a new sample.
func (s *sharing[K, S]) arm() {
	if s.encode != nil && s.found == "" {
		s.left = sampledKeys
	}
}

// after is called when the call for e has returned, while left is above 0.
func (s *sharing[K, S]) after(e *entry[K, S], log *zap.Logger) {
	if s.encoded != nil && s.key != e.key {
		if now, err := s.encode(nil, &s.state); err == nil && !bytes.Equal(now, s.encoded) {
			s.found = fmt.Sprintf("the call for the key %.100s has changed the state of the key %.100s, because they share an object. "+
				"After a restart each has its own copy, so the results would differ; give each key its own", fmt.Sprint(e.key), fmt.Sprint(s.key))
			s.left = 0
			log.Warn(s.found)
		}
	}
	var none S
	s.state, s.encoded = none, nil
	if s.left = max(0, s.left-1); s.left > 0 && !e.empty && e.size.bytes <= probedBytes {
		if encoded, err := s.encode(nil, &e.state); err == nil && len(encoded) > 0 {
			s.key, s.state, s.encoded = e.key, e.state, encoded
		}
	}
}
