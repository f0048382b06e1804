// SPDX-License-Identifier: Apache-2.0

// This file tests what "make demo" installs on a bare machine.

package stormhome

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/internal/testbed"
)

func TestMakeDemoInstallsOnlyJavaAndMaven(t *testing.T) {
	t.Parallel()
	testbed.NeedProgram(t, "make", "make setup")
	testbed.Input("../../../Makefile")
	root, err := testbed.Root()
	if err != nil {
		t.Fatal(err)
	}
	plan, err := exec.CommandContext(t.Context(), "make", "-C", root, "--dry-run", "demo").Output()
	if err != nil {
		t.Fatal(err)
	}
	path, calls := machine(t, map[string]string{"apt-get": fakeApt, "apt-cache": fakeCache}), filepath.Join(t.TempDir(), "calls")
	for _, line := range regexp.MustCompile(`(?m)^scripts/setup.*`).FindAllString(string(plan), -1) {
		cmd := exec.CommandContext(t.Context(), "bash", "-c", line)
		cmd.Dir, cmd.Env = root, []string{"PATH=" + path, "APT_CALLS=" + calls, "HAS=openjdk-17-jdk-headless"}
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", line, err, out)
		}
	}
	asked, err := os.ReadFile(calls)
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff("update\ninstall -y --no-install-recommends maven openjdk-17-jdk-headless\n", string(asked)); diff != "" {
		t.Errorf("asked for (-want +got):\n%s", diff)
	}
}
