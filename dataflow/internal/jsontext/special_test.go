// SPDX-License-Identifier: Apache-2.0

package jsontext

// This file compares the searches with their definition.

import (
	"bytes"
	"testing"
)

func TestEachByteInEachPlace(t *testing.T) {
	for length := range 36 {
		data := bytes.Repeat([]byte{'a'}, length+16)[:length] // a search that passed the end would go on
		for at := range length + 1 {
			for c := range 256 {
				special := at < length && (c < ' ' || c >= 0x80 || c == '"' || c == '\\')
				if at < length {
					data[at] = byte(c)
				}
				for from := range length + 1 {
					want := length
					if special && from <= at {
						want = at
					}
					if got, inWords := Special(data, from), specialInWords(data, from); got != want || inWords != want {
						t.Fatalf("%q from %d: got %d and %d, want %d", data, from, got, inWords, want)
					}
				}
			}
			if at < length {
				data[at] = 'a'
			}
		}
	}
}
