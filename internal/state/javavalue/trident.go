// SPDX-License-Identifier: Apache-2.0

// This file has the framing that Trident state puts around values.

package javavalue

import "encoding/binary"

// severalFields begins a key of Trident that is not a single value. It is not a tag.
const severalFields = 0x7f

// DecodeKey is like Decode, and also reads a key of Trident with several fields, as a list.
func DecodeKey(key []byte, classes Classes) (any, error) {
	if len(key) == 0 || key[0] != severalFields {
		return Decode(key, classes)
	}
	d, list := decoder{rest: key[1:]}, &Node{Kind: List}
	for len(d.rest) > 0 {
		field, err := Decode(d.take(d.unsigned()), classes)
		if err != nil {
			return nil, err
		}
		list.Items = append(list.Items, field)
	}
	return list, nil
}

func tridentKey(fields [][]byte) []byte {
	key := []byte{severalFields}
	for _, field := range fields {
		key = append(binary.AppendUvarint(key, uint64(len(field))), field...)
	}
	return key
}

// TridentValue returns the current value in an entry of Trident state, with its whole length. stored may be only the beginning of an entry
// with the length total.
func TridentValue(stored []byte, total int) (value []byte, length int, ok bool) {
	d := decoder{rest: stored}
	d.unsigned() // the epoch
	d.unsigned() // the txid
	n := d.unsigned()
	if d.err != nil || n > uint64(total) {
		return nil, 0, false
	}
	return d.rest[:min(int(n), len(d.rest))], int(n), true
}

// IsNull reports whether data is the value null.
func IsNull(data []byte) bool { return len(data) == 1 && data[0] == tagNull }
