// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file follows a user from "go install" to a stateful JAR, with the real Maven.

package onebinary

import (
	"archive/zip"
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/compat-tests/internal/ledger"
	"github.com/gust-stream/gust/internal/testbed"
)

// goInstallScript commits the checkout's files to a new repository, installs from that by the module's path, and removes all source.
const goInstallScript = `
git init -q "$WORK/repository"
git ls-files -z --cached --others --exclude-standard | tar --null --ignore-failed-read -cT - | tar -xC "$WORK/repository"
cd "$WORK/repository"
git add -A && git -c user.name=test -c user.email=test@example.com commit -qm snapshot
cd "$WORK"
export GOPROXY="file://$(go env GOMODCACHE)/cache/download,$(go env GOPROXY)" GOSUMDB=off GOPRIVATE=github.com/gust-stream GOMODCACHE="$WORK/modules"
export GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0="url.file://$WORK/repository.insteadOf" GIT_CONFIG_VALUE_0=https://github.com/gust-stream/gust
GIT_ALLOW_PROTOCOL=file CGO_ENABLED=0 go install -trimpath -modcacherw github.com/gust-stream/gust/cmd/gust@latest
rm -rf "$WORK/repository" "$WORK/modules"
`

func TestGoInstallRunsAStatefulJar(t *testing.T) {
	gustcluster.Need(t, 2)
	u := newUser(t)
	root, err := testbed.Root()
	jar, noJar := harness.Jar()
	testbed.Must(t, err, noJar, exec.CommandContext(t.Context(), "install", "-m644", jar, filepath.Join(u.home, "app.jar")).Run())
	install := exec.CommandContext(t.Context(), "bash", "-euo", "pipefail", "-c", goInstallScript)
	install.Dir, install.Env = root, append(os.Environ(), "WORK="+t.TempDir(), "GOBIN="+u.path("gust/bin"))
	if said, err := install.CombinedOutput(); err != nil {
		t.Fatalf("go install: %v\n%s", err, said)
	}
	succeeds := func(says string, args ...string) {
		t.Helper()
		if status, said := u.run(args...); status != 0 || !strings.Contains(said, says) {
			t.Fatalf("%s: status %d, want 0 and %q:\n%s", args, status, says, said)
		}
	}
	if status, said := u.run("gust", "storm-home", "2.99.0"); status != 1 || !strings.Contains(said, "there is no Apache Storm 2.99.0") {
		t.Errorf("a version that does not exist: status %d:\n%s", status, said)
	}

	// The demo lays out the home, and a second installation waits for it.
	demo := u.start(append([]string{"gust", "demo", "--seconds", "3600"}, freePorts(t)...)...)
	u.await(demo, "files downloaded")
	second := u.start("gust", "storm-home")
	u.await(second, "Waiting for another process")
	u.await(demo, "The first tuple was acked")
	demo.Stop()
	if status, err := second.Wait(t.Context()); err != nil || status != 0 || !strings.Contains(second.Output(), "is already complete") {
		t.Errorf("the second installation: status %d, %v:\n%s", status, err, second.Output())
	}
	home := filepath.Join(u.home, ".local/share/gust/storm", testbed.Version)
	testbed.Must(t, os.Truncate(filepath.Join(home, "lib-worker/storm-shaded-deps-"+testbed.Version+".jar"), 1000))
	if status, said := u.run("storm", "jar", "app.jar", "Main"); status != 1 || !strings.Contains(said, `complete it with "gust storm-home`) {
		t.Errorf("a half-made home: status %d:\n%s", status, said)
	}
	succeeds("Completed Storm", "gust", "storm-home")
	succeeds("storm-server-"+testbed.Version+".jar", "ls", filepath.Join(home, "lib"))
	writeBrokenProvider(t, filepath.Join(home, "extlib", "gust-state.jar"))

	dev := u.start(slices.Concat([]string{"gust", "dev", "--dir", "dev", "-c", "gust.state.dir=" + u.path("tmp/state")}, freePorts(t),
		[]string{"-c", "topology.state.provider=io.github.guststream.state.KeyValueStateProvider"})...)
	u.await(dev, "gust ready")
	u.env = append(u.env, "STORM_CONF_DIR="+filepath.Join(u.home, "dev/conf"))
	succeeds("", "storm", "jar", "app.jar", "org.gust.compat.Stateful", "sums", "out", "compat.rows=400")
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	defer cancel()
	err = testbed.Await(ctx, "400 tuples to be acked after a commit", 50*time.Millisecond, func() (bool, error) {
		book, err := ledger.Read(filepath.Join(u.home, "out"))
		return len(book.Verb("words", "acked")) >= 400, err
	})
	if err != nil {
		t.Fatalf("%v\n%s", err, dev.Output())
	}
	succeeds("sums", "gust", "state", "ls")
}

// writeBrokenProvider stands in for the provider of an older gust. A worker that loaded its class would die.
func writeBrokenProvider(t *testing.T, path string) {
	t.Helper()
	file, err := os.Create(path)
	testbed.Must(t, err)
	jar := zip.NewWriter(file)
	_, err = jar.Create("io/github/guststream/state/KeyValueStateProvider.class")
	testbed.Must(t, err, jar.Close(), file.Close())
}
