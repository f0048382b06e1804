// SPDX-License-Identifier: Apache-2.0

// This file tests that a get finds a key as a scan has shown it.

package entrytext

import (
	"slices"
	"testing"
)

func TestAShownKeyIsFound(t *testing.T) {
	for _, c := range []struct {
		format     Format
		key, shown string
	}{
		{JSON, "\"a\u2028b\"", `"a\u2028b"`},
		{JSON, "[\"\u2029\",7]", `["\u2029",7]`},
		{JSON, `"a\\u2028b"`, `"a\\u2028b"`},
		{JSON, `[1, 2]`, "0x5b312c20325d"},
		{Auto, `[1,2]`, `[1,2]`},
		{Auto, `{"a": 1}`, `"{\"a\": 1}"`},
		{Auto, "[\"\u200b\"]", `"[\"\u200b\"]"`},
		{Auto, "\xff\xfe", "0xfffe"},
	} {
		codec := Codec{Format: c.format}
		shown := DecodeKey([]byte(c.key), codec).String()
		if found := slices.ContainsFunc(Keys(shown, codec), func(key []byte) bool { return string(key) == c.key }); !found || shown != c.shown {
			t.Errorf("%q is shown as %s and not %s, or is not found (%t)", c.key, shown, c.shown, found)
		}
	}
}
