// SPDX-License-Identifier: Apache-2.0

// This file builds the gust binary that tests run.

package testbed

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"golang.org/x/sys/unix"
)

// Workspace is the value of GOWORK, from the root of the checkout, with which the other modules share compiled packages with the main one.
const Workspace = "scripts/tests.work"

var built = sync.OnceValues(buildBinary) //nolint:gochecknoglobals // one build serves all tests of a process

// Gust returns the path of a gust binary that is built from the working tree.
func Gust(tb testing.TB) string {
	tb.Helper()
	path, err := Binary()
	if err != nil {
		tb.Fatal(err)
	}
	return path
}

// Binary is [Gust] for code that has no test to fail. It builds build/test/bin/gust, with a link named storm beside it, unless
// $GUST_BINARY names a binary: scripts/testrun builds one for all its jobs.
func Binary() (string, error) {
	if os.Getenv("GUST_BINARY") != "" {
		return Find("GUST_BINARY", "the gust binary", "", "make build")
	}
	return built()
}

func buildBinary() (string, error) {
	root, err := Root()
	if err != nil {
		return "", err
	}
	dir := filepath.Join(root, "build", "test", "bin")
	lock, err := lockDir(dir, unix.LOCK_EX)
	if err != nil {
		return "", fmt.Errorf("build gust: %w", err)
	}
	defer unlock(lock)
	// Without the commit in it, the binary changes only when its source does, and Go links it only then.
	binary := filepath.Join(dir, "gust")
	if _, err := runGo(root, "build", "-trimpath", "-buildvcs=false", "-o", binary, "./cmd/gust"); err != nil {
		return "", err
	}
	// The second link lets the binary find the checkout's Storm home, as bin/gust does.
	for link, target := range map[string]string{"storm": "gust", "../storm-home": "../storm-home/" + Version} {
		link = filepath.Join(dir, link)
		if have, _ := os.Readlink(link); have == target {
			continue
		}
		_ = os.Remove(link) // It may be missing, or lead to the release of another run.
		if err := os.Symlink(target, link); err != nil {
			return "", err
		}
	}
	return binary, statSources(root)
}

// statSources looks at each source file of the binary, so that "go test" discards a cached pass when one changes.
func statSources(root string) error {
	const format = `{{if and .Module .Module.Main}}{{println .Dir}}{{range .GoFiles}}{{$.Dir}}/{{println .}}{{end}}` +
		`{{range .EmbedFiles}}{{$.Dir}}/{{println .}}{{end}}{{end}}`
	files, err := runGo(root, "list", "-buildvcs=false", "-deps", "-f", format, "./cmd/gust")
	if err != nil {
		return err
	}
	here, err := os.Getwd()
	if err != nil {
		return err
	}
	for file := range strings.Lines(files) {
		// Go heeds only paths that begin with the test's own module, so this one is not cleaned.
		if relative, err := filepath.Rel(here, strings.TrimSpace(file)); err == nil {
			_, _ = os.Stat(here + "/" + relative) // only the call matters
		}
	}
	return nil
}

func runGo(dir string, args ...string) (string, error) {
	cmd := exec.CommandContext(context.Background(), "go", args...)
	cmd.Dir = dir
	cmd.Env = append(cmd.Environ(), "CGO_ENABLED=0")
	out, err := cmd.CombinedOutput()
	if err != nil {
		return "", fmt.Errorf("go %s: %w\n%s", args[0], err, out)
	}
	return string(out), nil
}
