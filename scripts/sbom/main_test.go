// SPDX-License-Identifier: Apache-2.0

// This file lists the components of a real Storm home, of the web page and of the test's own binary.

package main

import (
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

func TestTheBillHasEachKindOfComponent(t *testing.T) {
	t.Parallel()
	files, _ := filepath.Glob(filepath.Join(testbed.Need(t, testbed.Home), "lib-worker", "*.jar")) // The pattern is well-formed.
	var out strings.Builder
	if err := write(&out, "1.2.3", append(files, os.Args[0], "../../ui/web/package-lock.json")); err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]bool{
		"pkg:maven/org.apache.storm/storm-client@" + testbed.Version: true, "pkg:maven/org.apache.zookeeper/zookeeper@3.": true,
		`"name": "bcprov-jdk18on"`: true, "pkg:golang/stdlib@" + strings.TrimPrefix(runtime.Version(), "go"): true,
		"pkg:npm/%40dagrejs/dagre@": true, "pkg:npm/prettier@": false,
	} {
		if strings.Contains(out.String(), text) != want {
			t.Errorf("the bill has %s: %t", text, !want)
		}
	}
	if err := write(&out, "1.2.3", []string{"main.go"}); err == nil {
		t.Error("a file of no known kind is accepted")
	}
}
