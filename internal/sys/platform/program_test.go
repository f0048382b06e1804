// SPDX-License-Identifier: Apache-2.0

package platform

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSystemOf(t *testing.T) {
	t.Parallel()
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	if got := SystemOf(self); got != ThisSystem() {
		t.Errorf("this program is for %q, want %q", got, ThisSystem())
	}
	zeros := strings.Repeat("\x00", 14)
	for head, want := range map[string]string{
		"\x7fELF" + zeros + "\xb7\x00":             "linux/arm64",
		"\xcf\xfa\xed\xfe\x0c\x00\x00\x01" + zeros: "darwin/arm64",
		"\xcf\xfa\xed\xfe\x07\x00\x00\x01" + zeros: "darwin/amd64",
		"MZ" + zeros + zeros:                       "windows",
		"#!/bin/sh\nexec python3 topology.py\n":    "",
		"\x7fELF":                                  "",
	} {
		path := filepath.Join(t.TempDir(), "program")
		if err := os.WriteFile(path, []byte(head), 0o600); err != nil {
			t.Fatal(err)
		}
		if got := SystemOf(path); got != want {
			t.Errorf("%q is for %q, want %q", head, got, want)
		}
	}
}
