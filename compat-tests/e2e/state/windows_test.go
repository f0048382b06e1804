// SPDX-License-Identifier: Apache-2.0

// This file interrupts the checkpoints of Storm's persistent windows.

package state

import (
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"testing"
)

func TestWindowsAfterACrashAtEachStepOfACheckpoint(t *testing.T) {
	classes := compile(t, "java")
	t.Run("gust's encoding", func(t *testing.T) { crashWindows(t, "-cp", classes) })
	t.Run("Kryo", func(t *testing.T) {
		options := []string{"-cp", classes, "-Dkryo=true"}
		for _, name := range []string{"java.util", "java.util.concurrent", "java.util.concurrent.atomic"} {
			options = append(options, "--add-opens=java.base/"+name+"=ALL-UNNAMED")
		}
		crashWindows(t, options...)
	})
}

func crashWindows(t *testing.T, options ...string) {
	t.Helper()
	b := newServed(t, nil, false)
	options = append(options, "-Xmx128m", "-XX:+UseSerialGC", "-Dorg.apache.logging.log4j.level=OFF")
	cmd := exec.Command("java", append(options, "io.github.guststream.state.Windows", b.socket)...)
	var errs strings.Builder
	cmd.Stderr = &errs
	out, err := cmd.Output()
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	if err != nil || len(lines) != 24 {
		t.Fatalf("%v\n%s%s", err, out, errs.String())
	}
	var windows strings.Builder
	for first := 1; first < 50; first += 10 {
		fmt.Fprintf(&windows, "[%d", first)
		for n := first + 1; n < first+10; n++ {
			fmt.Fprintf(&windows, ", %d", n)
		}
		windows.WriteString("]")
	}
	// The worker ends once more only if the bolt's own state and a state of the window were both prepared, and are rolled back.
	stale := regexp.MustCompile(`^rollback-calls-[456]-`)
	for _, line := range lines {
		exits := 0
		if stale.MatchString(line) {
			exits = 1
		}
		if !strings.HasSuffix(line, fmt.Sprintf(": %d exits, %s", exits, windows.String())) {
			t.Error(line)
		}
	}
}
