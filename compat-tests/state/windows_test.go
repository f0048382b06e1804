// SPDX-License-Identifier: Apache-2.0

// This file interrupts the checkpoints of Storm's persistent windows.

package state

import (
	"os/exec"
	"strings"
	"testing"
)

func TestWindowsAfterACrashAtEachStepOfACheckpoint(t *testing.T) {
	b := newServed(t, nil, false)
	args := []string{"-Xmx128m", "-XX:+UseSerialGC", "-Dorg.apache.logging.log4j.level=OFF"}
	for _, name := range []string{"java.util", "java.util.concurrent", "java.util.concurrent.atomic"} {
		args = append(args, "--add-opens=java.base/"+name+"=ALL-UNNAMED")
	}
	cmd := exec.Command("java", append(args, "-cp", compile(t, "java"), "io.github.guststream.state.Windows", b.socket)...)
	var errs strings.Builder
	cmd.Stderr = &errs
	out, err := cmd.Output()
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	if err != nil || len(lines) != 18 {
		t.Fatalf("%v\n%s%s", err, out, errs.String())
	}
	for _, line := range lines {
		if !strings.HasSuffix(line, ": sizes [10], missing []") {
			t.Error(line)
		}
	}
}
