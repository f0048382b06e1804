// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file tests the Java provider's table of classes on a real state server.

package state

import (
	"os/exec"
	"testing"
)

func TestTheTableOfClassesOutlivesRollbacksAndExpiry(t *testing.T) {
	b := newServed(t, nil, false)
	cmd := exec.Command("java", "-Xmx64m", "-XX:+UseSerialGC", "-cp", compile(t, "java"), "io.github.guststream.state.StoredClasses", b.socket)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}
