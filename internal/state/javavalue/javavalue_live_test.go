// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file compares the package with today's Java library, on generated keys too.

package javavalue

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

func TestValuesThatJavaWrites(t *testing.T) {
	testbed.NeedJava(t)
	library := filepath.Join("..", "..", "runtimes", "jars", "gust-state.jar")
	testbed.Input(library)
	path := library + ":" + filepath.Join(testbed.Need(t, testbed.Home), "lib-worker", "*")
	java := exec.CommandContext(t.Context(), "java", "-XX:TieredStopAtLevel=1", "-cp", path, "testdata/Samples.java", "500")
	java.Stderr = t.Output()
	output, err := java.Output()
	for _, s := range parseSamples(t, output, err) {
		s.check(t)
	}
	if before, err := os.ReadFile("testdata/samples.txt"); err != nil || !bytes.HasPrefix(output, before) {
		t.Errorf("the library no longer writes the bytes in samples.txt: %v", err)
	}
}
