// SPDX-License-Identifier: Apache-2.0

// This file bounds the memory to which entries expand.
//
// A limit for each entry does not bound their sum, because a thousand entries of 1 kB may each expand to 1 MB. So the limit of an entry
// also follows its stored size. Entries whose content may rightly be that repetitive draw on the reserve of the listing that reads them.

package znode

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"sync"
)

const (
	// UsualRatio is far above the factor by which real entries expand. The assignment of 50,000 executors has about 15.
	UsualRatio = 128
	// anyEntry is the size in bytes to which every entry may expand.
	anyEntry = 32 << 10
	// maxFlat bounds an entry that has no list and no map, in bytes.
	maxFlat = 1 << 20
	// valueCost and objectCost estimate the bytes that a decoded JSON value takes, and that an object takes in addition.
	valueCost  = 32
	objectCost = 96
)

// Limit bounds one kind of entry.
type Limit struct {
	// Most is in bytes.
	Most int
	// Ratio is the factor by which an entry may expand. Zero allows any.
	Ratio int
}

// For returns the bytes to which an entry of a stored size may expand.
func (l Limit) For(stored int) int {
	if l.Ratio == 0 {
		return l.Most
	}
	return min(l.Most, max(anyEntry, l.Ratio*stored))
}

// Reserve is the memory that the entries of one listing share, if they expand by more than UsualRatio. Others never depend on it, so
// bad entries cannot displace them. It is safe for concurrent use. A nil Reserve leaves each entry to its own limit.
type Reserve struct {
	mu   sync.Mutex // held while an unusual entry is decoded
	left int
}

// NewReserve returns a reserve of so many bytes.
func NewReserve(size int) *Reserve { return &Reserve{left: size} }

// Decode calls decode with the limit for an entry, and perhaps again with a higher one. decode returns the bytes that it has used, or
// ErrExpands.
func (r *Reserve) Decode(stored int, kind Limit, decode func(limit int) (int, error)) error {
	most := kind.For(stored)
	usual := Limit{Most: most, Ratio: UsualRatio}.For(stored)
	if r == nil || usual == most {
		_, err := decode(most)
		return err
	}
	_, err := decode(usual)
	if !errors.Is(err, ErrExpands) {
		return err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.left <= usual {
		return fmt.Errorf("%w, and other entries have expanded as well", err)
	}
	limit := min(most, r.left)
	used, err := decode(limit)
	if err != nil {
		used = limit // The attempt has taken time and memory too.
	}
	r.left -= used
	return err
}

// UnpackText decompresses the JSON of a T. Its values count towards the limit too, because three bytes of text can be a whole struct.
func UnpackText[T any](data []byte, reserve *Reserve) (text []byte, err error) {
	kind := Limit{Most: MaxPayload}
	if isFlat(reflect.TypeFor[T]()) {
		kind.Most = maxFlat
	}
	err = reserve.Decode(len(data), kind, func(limit int) (int, error) {
		var err error
		if text, err = UnpackLimit(data, limit); err != nil {
			return 0, err
		}
		objects := bytes.Count(text, []byte("{")) + bytes.Count(text, []byte("null"))
		size := len(text) + valueCost*bytes.Count(text, []byte(",")) + objectCost*objects
		if size > limit {
			return 0, fmt.Errorf("unpack: %w %d bytes", ErrExpands, limit)
		}
		return size, nil
	})
	if err != nil {
		return nil, err
	}
	return text, nil
}

// isFlat reports whether all values of a type have the same number of parts.
func isFlat(t reflect.Type) bool {
	switch t.Kind() {
	case reflect.Slice, reflect.Array, reflect.Map, reflect.Pointer, reflect.Interface:
		return false
	case reflect.Struct:
		for field := range t.Fields() {
			if !isFlat(field.Type) {
				return false
			}
		}
		return true
	default:
		return true
	}
}
