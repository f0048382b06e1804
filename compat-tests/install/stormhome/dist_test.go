// SPDX-License-Identifier: Apache-2.0

// This file tests the choice of formats in scripts/dist.

package stormhome

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

func runDist(t *testing.T, args ...string) (string, error) {
	t.Helper()
	testbed.NeedProgram(t, "git", "install git")
	const script = "../../../scripts/dist"
	testbed.Input(script)
	said, err := exec.CommandContext(t.Context(), script, args...).CombinedOutput()
	return string(said), err
}

func TestDistReplacesOnlyTheChosenFormat(t *testing.T) {
	t.Parallel()
	out := t.TempDir()
	for _, earlier := range []string{"gust-chart-0.0.1.tgz", "gust_0.0.1_amd64.deb"} {
		if err := os.WriteFile(filepath.Join(out, earlier), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if said, err := runDist(t, "--out="+out, "--format=chart"); err != nil {
		t.Fatalf("%v:\n%s", err, said)
	}
	sums, err := os.ReadFile(filepath.Join(out, "SHA256SUMS"))
	if err != nil {
		t.Fatal(err)
	}
	listed := regexp.MustCompile(`\S+\n`).FindAllString(string(sums), -1)
	if len(listed) != 2 {
		t.Errorf("SHA256SUMS lists %q, want the new chart and the earlier .deb", listed)
	}
	for name, want := range map[string]bool{"gust-chart-": true, "gust-chart-0.0.1.tgz": false, "gust_0.0.1_amd64.deb": true} {
		if got := strings.Contains(string(sums), name); got != want {
			t.Errorf("SHA256SUMS lists %s: got %t, want %t", name, got, want)
		}
	}
}

func TestDistRefusesAFormatThatItCannotBuild(t *testing.T) {
	t.Parallel()
	for args, want := range map[string]string{
		"--format=zip":              "unknown format zip",
		"--format=deb darwin/arm64": "the format deb needs a Linux target",
	} {
		said, err := runDist(t, append(strings.Fields(args), "--out="+t.TempDir())...)
		if err == nil || !strings.Contains(said, want) {
			t.Errorf("%s: got %v, want a failure with %q:\n%s", args, err, want, said)
		}
	}
}
