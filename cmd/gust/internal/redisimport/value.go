// SPDX-License-Identifier: Apache-2.0

// This file removes the wrapping that Storm's DefaultStateEncoder puts around each value.
//
// A value is a java.util.Optional of the value's bytes, written by a Kryo of its own, and a deletion is an empty Optional. Kryo 3 and 4 give
// that class another number than Kryo 5 does, and put a byte before each object that says whether it has occurred before.

package redisimport

import (
	"encoding/binary"
	"errors"
)

// wrapping is how one version of Kryo begins an Optional, and the byte[] in it.
type wrapping struct{ optional, array string }

// wrappingOf returns the wrapping of a major version of Kryo.
func wrappingOf(kryo string) wrapping {
	if kryo == "5" {
		return wrapping{"\x0b", "\x01\x00[\xc2"}
	}
	return wrapping{"\x0c\x01", "\x01\x00[\xc2\x01"}
}

var errWrapping = errors.New("its value is not in the format of Storm's Redis state")

// unwrap returns the bytes that the topology's serializer has written, or false for a deletion.
func (w wrapping) unwrap(wrapped []byte) (value []byte, present bool, _ error) {
	head, start := len(w.optional), len(w.optional)+len(w.array)
	switch {
	case len(wrapped) <= head || string(wrapped[:head]) != w.optional:
		return nil, false, errWrapping
	case len(wrapped) == head+1 && wrapped[head] == 0:
		return nil, false, nil
	case len(wrapped) <= start || string(wrapped[head:start]) != w.array:
		return nil, false, errWrapping
	}
	length, n := binary.Uvarint(wrapped[start:])
	if n <= 0 || length != uint64(len(wrapped)-start-n)+1 {
		return nil, false, errWrapping
	}
	return wrapped[start+n:], true, nil
}
