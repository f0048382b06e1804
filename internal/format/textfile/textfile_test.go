// SPDX-License-Identifier: Apache-2.0

package textfile

import "testing"

func TestUTF8(t *testing.T) {
	t.Parallel()
	for data, want := range map[string]string{
		"": "", "\uFEFFaé": "aé", "a\xe9": "a\xe9", "\xff\xfea\x00\xe9\x00": "aé", "\xfe\xff\x00a\x00\xe9": "aé", "#\x00\x00\x4e": "#一",
		"\x00a\x00\xe9": "aé", "\xff\xfe\x00\x00a\x00\x00\x00": "a", "\xff\xfe\x00\xd8": "\uFFFD", "a\x00bcd": "a\x00bcd",
	} {
		if got := string(UTF8([]byte(data))); got != want {
			t.Errorf("%q gives %q, want %q", data, got, want)
		}
	}
}
