// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

// TestPythonBoltPage does what docs/develop/python.md says, with the files that it shows.
func TestPythonBoltPage(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	root, err := filepath.Abs(filepath.Join("..", ".."))
	if err != nil {
		t.Fatal(err)
	}
	page, err := os.ReadFile(filepath.Join(root, "docs", "develop", "python.md"))
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	write := func(name string, text []byte) {
		if err := os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o750); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(dir, name), text, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	shown := regexp.MustCompile("(?s)`([a-z_/]+\\.(?:py|yaml))`:\n```[a-z]+\n(.*?)```\n").FindAllSubmatch(page, -1)
	if len(shown) != 5 {
		t.Fatalf("the page shows %d files", len(shown))
	}
	for _, file := range shown {
		write(string(file[1]), file[2])
	}
	if lines := bytes.Count(shown[0][2], []byte("\n")) + bytes.Count(shown[1][2], []byte("\n")); lines >= 40 {
		t.Errorf("a bolt and its test take %d lines", lines)
	}
	for _, name := range []string{"gust", "gust_state"} {
		if err := os.CopyFS(filepath.Join(dir, "resources", name), os.DirFS(filepath.Join(root, "python", name))); err != nil {
			t.Fatal(err)
		}
	}

	testbed.NeedPython(t)
	unit := exec.CommandContext(t.Context(), "python3", "-m", "unittest", "test_split")
	unit.Dir = filepath.Join(dir, "resources")
	if out, err := unit.CombinedOutput(); err != nil {
		t.Errorf("the bolt's test: %v\n%s", err, out)
	}
	cmd := newGust()
	var out bytes.Buffer
	cmd.SetOut(&out)
	cmd.SetArgs([]string{"run", filepath.Join(dir, "words.yaml"), "--for", "8s", "--json", "--log-level", "error"})
	if err := cmd.ExecuteContext(t.Context()); err != nil {
		t.Fatal(err)
	}
	var done struct {
		Components []struct{ Acked, Failed, Errors int64 }
	}
	if err := json.Unmarshal(out.Bytes(), &done); err != nil {
		t.Fatal(err)
	}
	for _, c := range done.Components {
		if c.Acked == 0 || c.Failed > 0 || c.Errors > 0 {
			t.Errorf("%+v", c)
		}
	}
	if len(done.Components) != 3 {
		t.Errorf("ran %+v", done.Components)
	}
}

// TestGoBoltPage compiles the files that docs/develop/go.md shows and runs their test.
func TestGoBoltPage(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	page, err := os.ReadFile(filepath.Join("..", "..", "docs", "develop", "go.md"))
	if err != nil {
		t.Fatal(err)
	}
	shown := regexp.MustCompile("(?s)`([a-z_]+\\.go)`:\n```go\n(.*?)```\n").FindAllSubmatch(page, -1)
	if len(shown) != 3 {
		t.Fatalf("the page shows %d files", len(shown))
	}
	if lines := bytes.Count(shown[0][2], []byte("\n")) + bytes.Count(shown[1][2], []byte("\n")); lines >= 40 {
		t.Errorf("a bolt and its test take %d lines", lines)
	}
	test := exec.CommandContext(t.Context(), "go", "test", "-trimpath", "-vet=off")
	test.Env = append(os.Environ(), "CGO_ENABLED=0") // as make build has it, whose packages are in the cache
	dir := t.TempDir()
	for _, file := range shown {
		path := filepath.Join(dir, string(file[1]))
		if err := os.WriteFile(path, file[2], 0o600); err != nil {
			t.Fatal(err)
		}
		test.Args = append(test.Args, path)
	}
	if out, err := test.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}
