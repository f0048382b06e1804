// SPDX-License-Identifier: Apache-2.0

package scaffold

import (
	"go/parser"
	"go/token"
	"os"
	"path"
	"path/filepath"
	"strings"
	"testing"
)

func TestTheGoSDKIsComplete(t *testing.T) {
	t.Parallel()
	p, err := New("go", "words")
	if err != nil {
		t.Fatal(err)
	}
	has := map[string]bool{}
	for name := range p.files {
		has[path.Dir(name)] = true
		if strings.HasPrefix(name, sdkDir) && strings.HasSuffix(name, "_test.go") {
			t.Errorf("the test %s is embedded", name)
		}
	}
	for name, data := range p.files {
		if path.Ext(name) != ".go" {
			continue
		}
		file, err := parser.ParseFile(token.NewFileSet(), name, data, parser.ImportsOnly)
		if err != nil {
			t.Fatal(err)
		}
		for _, spec := range file.Imports {
			if pkg, own := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), "github.com/gust-stream/gust/"); own && !has[sdkDir+"/"+pkg] {
				t.Errorf("%s imports %s: run go run ./scripts/sdkfiles", name, pkg)
			}
		}
	}
}

func TestBadNames(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"", ".", "../up", "a/b", "two words", "a.b", "-x", "1st", `a"b`, "a\n", strings.Repeat("a", 65)} {
		if _, err := New("python", name); err == nil {
			t.Errorf("%q is accepted", name)
		}
	}
	if _, err := New("rust", "words"); err == nil || !strings.Contains(err.Error(), "python, go or dataflow") {
		t.Errorf("an unknown language gives %v", err)
	}
}

func TestNothingIsOverwritten(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	p, err := New("python", "words")
	if err == nil {
		err = p.Write(dir)
	}
	if err != nil {
		t.Fatal(err)
	}
	file := filepath.Join(dir, "words", "topology.yaml")
	if err := os.WriteFile(file, []byte("mine"), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := p.Write(dir); err == nil || !strings.Contains(err.Error(), "already exists") {
		t.Errorf("the second write gives %v", err)
	}
	if text, err := os.ReadFile(file); string(text) != "mine" {
		t.Errorf("the file holds %q, %v", text, err)
	}
}

func TestTheDataflowTutorialShowsTheProject(t *testing.T) {
	t.Parallel()
	page, unread := os.ReadFile("../../../../docs/develop/dataflow.md")
	p, err := New("dataflow", "views")
	if err != nil || unread != nil {
		t.Fatal(err, unread)
	}
	for _, name := range []string{"main.go", "main_test.go", "ads.csv"} {
		if text := string(p.files[name]); text == "" || !strings.Contains(string(page), text) {
			t.Errorf("the tutorial shows another %s", name)
		}
	}
}
