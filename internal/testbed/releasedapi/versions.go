// SPDX-License-Identifier: Apache-2.0

// This file names the releases, and provides their sources and binaries.

package releasedapi

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

// First is the version of the first release. It has no dataflows, no error codes and no ZooKeeper logins for topologies.
const First = "0.1.0"

// Versions returns the versions of all releases, the oldest first.
func Versions(tb testing.TB) []string {
	tb.Helper()
	versions := List(tb, "releases")
	for i, line := range versions {
		versions[i], _, _ = strings.Cut(line, " ")
	}
	return versions
}

// Source returns the directory with a release's source.
func Source(tb testing.TB, version string) string {
	tb.Helper()
	return filepath.Join(provide(tb, version, "--source"), "src")
}

// Binary returns a release's binary. The first call in a checkout compiles it, so only tests that are tagged "live" should use it.
// Other tests take the last release from testbed.Released.
func Binary(tb testing.TB, version string) string {
	tb.Helper()
	return filepath.Join(provide(tb, version), "gust")
}

// provide runs scripts/released, and returns the directory that it has filled.
func provide(tb testing.TB, version string, flags ...string) string {
	tb.Helper()
	out, err := exec.CommandContext(tb.Context(), "git", "rev-parse", "--show-toplevel").Output()
	if err != nil {
		testbed.Missing(tb, "the releases come from a clone's history, and git finds no clone: "+err.Error())
	}
	root := strings.TrimSpace(string(out))
	for _, release := range List(tb, "releases") {
		commit, isWanted := strings.CutPrefix(release, version+" ")
		if isWanted && exec.CommandContext(tb.Context(), "git", "cat-file", "-e", commit).Run() != nil {
			testbed.Missing(tb, "this clone lacks the commit of release "+version+" (git fetch --unshallow gets it)")
		}
	}
	dir := filepath.Join(root, "build", "released", version)
	script := exec.CommandContext(tb.Context(), filepath.Join(root, "scripts", "released"), append(flags, dir, version)...)
	if out, err := script.CombinedOutput(); err != nil {
		tb.Fatalf("provide release %s: %v\n%s", version, err, out)
	}
	return dir
}
