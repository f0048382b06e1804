// SPDX-License-Identifier: Apache-2.0

package codec

// This file tests which memory Prefetch reads.

import "testing"

func TestPrefetchReadsOnlyWhatAValueHas(t *testing.T) {
	type inner struct {
		N    int64
		P    *byte
		None *struct{}
	}
	type value struct {
		Text  string
		Inner inner
		Bytes []byte
	}
	c, err := For[value]()
	if err != nil {
		t.Fatal(err)
	}
	for want, v := range map[byte]value{
		0: {},
		1: {Text: "\x01\x10", Bytes: []byte{32}[:0]},
		6: {Text: "\x40"[:0], Inner: inner{8, new(byte(2)), &struct{}{}}, Bytes: []byte{4, 16}},
	} {
		if got := c.Prefetch(&v); got != want {
			t.Errorf("%+v: got %d, want %d", v, got, want)
		}
	}
}
