// SPDX-License-Identifier: Apache-2.0

// This file reads the entries of an image without a table.

package table

import (
	"errors"
	"fmt"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/segment"
)

// EachOfImage verifies the checksums of an image, and yields the entries that InstallIn would add. The key and the value are valid only
// during the call. It returns the first error of yield.
func EachOfImage(image []byte, prefix uint64, depth uint8, yield func(key, value []byte) error) error {
	s, _, err := checkImage(image, true)
	if err != nil {
		return err
	}
	whole := s.Depth >= depth && within(s.Prefix, prefix, depth)
	var values *inflater
	var plain []byte
	var stopped error
	err = segment.Each(image[:segment.Length(image)], func(key []byte, v segment.Value) bool {
		if !whole && !within(segment.Hash(key), prefix, depth) {
			return true
		}
		value := v.Bytes
		if v.Flags&segment.Outside != 0 {
			var r run
			copy(r[:], value)
			if r.offset() > uint64(len(image)) || r.length() > uint64(len(image))-r.offset() {
				stopped = fmt.Errorf("image: a value is outside it: %w", stateapi.ErrCorrupt)
				return false
			}
			value = image[r.offset() : r.offset()+r.length()]
		}
		if v.Flags&segment.Deflated != 0 {
			if values == nil {
				values = newInflater()
			}
			if plain, stopped = values.append(plain[:0], value); stopped != nil {
				return false
			}
			value = plain
		}
		stopped = yield(key, value)
		return stopped == nil
	})
	return errors.Join(err, stopped)
}
