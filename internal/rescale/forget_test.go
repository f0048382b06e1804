// SPDX-License-Identifier: Apache-2.0

// This file tests what a removal leaves of a task's field state.

package rescale

import (
	"encoding/hex"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
)

func TestARemovalLeavesTheRest(t *testing.T) {
	t.Parallel()
	const snapshot = "a\t0\t\tsnapshot\nb\t0\t\tsnapshot\n"
	const maps = "m\t1\t\tmap\nn\t2\t\tmap\n"
	keys := []string{"\xff\x00", "\xff\x01", "\xff\x07p", "\xff\x03\x01", "\xff\x03\x02", "\x01k", "\x01kk", "\x02k"}
	read := func(yield func(key, value []byte) error) ([]byte, error) {
		for _, key := range keys {
			_ = yield([]byte(key), []byte(snapshot+maps))
		}
		return nil, nil
	}
	k := [][]byte{[]byte("k")}
	for _, c := range []struct {
		removal Removal
		want    string
	}{
		{Removal{Fields: []string{"m"}, Keys: k}, "1 removed, a b m n: ff00 ff01 ff0770 ff0302 016b6b 026b"},
		{Removal{Fields: []string{"m"}}, "2 removed, a b n: ff00 ff01 ff0770 ff0302 026b"},
		{Removal{Fields: []string{"a", "b"}}, "1 removed, m n: ff00 ff0301 ff0302 016b 016b6b 026b"},
		{Removal{Fields: []string{"a"}}, "--field a --field b"},
		{Removal{Fields: []string{"a", "b"}, Keys: k}, "give no key"},
		{Removal{Fields: []string{"x"}}, "the kept fields are: a, b, m, n"},
	} {
		e, err := c.removal.readEdit(read)
		got := fmt.Sprint(err)
		if err == nil {
			var removed atomic.Uint64
			var paths, left []string
			_, _ = e.apply(read, &removed)(func(key, value []byte) error {
				for line := range strings.Lines(string(value)) {
					if left == nil {
						paths = append(paths, line[:1])
					}
				}
				left = append(left, hex.EncodeToString(key))
				return nil
			})
			got = fmt.Sprintf("%d removed, %s: %s", removed.Load(), strings.Join(paths, " "), strings.Join(left, " "))
		}
		if !strings.HasSuffix(got, c.want) && (err == nil || !strings.Contains(got, c.want)) {
			t.Errorf("%+v: got %q, want %q", c.removal, got, c.want)
		}
	}
}
