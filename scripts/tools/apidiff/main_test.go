// SPDX-License-Identifier: Apache-2.0

package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// writeModule makes a module with the packages a and b, from their declarations.
func writeModule(t *testing.T, a, b string) string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range map[string]string{"go.mod": "module m\ngo 1.27\n", "a/a.go": "package a\n" + a, "b/b.go": "package b\n" + b} {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	return dir
}

func TestMovedTypes(t *testing.T) {
	t.Parallel()
	const (
		method  = "type T struct{ F int }; func (T) M() {};"
		generic = "type G[K, V any] struct{ K K; V V };"
		user    = "func New() T { return T{} };"
		aliases = `import "m/b"; type T = b.T; type G[K, V any] = b.G[K, V];`
	)
	old := writeModule(t, method+generic+user, "")
	for name, c := range map[string]struct{ a, b, breaks string }{
		"unchanged":            {a: method + generic + user},
		"moved":                {a: aliases + user, b: method + generic},
		"a function is lost":   {a: aliases, b: method + generic, breaks: "New: removed"},
		"a method is lost":     {a: aliases + user, b: "type T struct{ F int };" + generic, breaks: "T.M: removed"},
		"a field has changed":  {a: aliases + user, b: strings.Replace(method, "int", "string", 1) + generic, breaks: "T.F: changed"},
		"parameters reordered": {a: strings.Replace(aliases, "b.G[K, V]", "b.G[V, K]", 1) + user, b: method + generic, breaks: "G"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			err := compare(old, writeModule(t, c.a, c.b))
			if (err != nil) != (c.breaks != "") || err != nil && !strings.Contains(err.Error(), c.breaks) {
				t.Errorf("got %v, want %q", err, c.breaks)
			}
		})
	}
}

func TestRenamedTypes(t *testing.T) {
	t.Parallel()
	const user = `import "m/a"; func New() a.T { return a.T{} }`
	old := writeModule(t, "type T struct{ F int }", user)
	if err := compare(old, writeModule(t, "type U struct{ F int }; type T = U", user)); err != nil {
		t.Errorf("a rename that keeps an alias: %v", err)
	}
	err := compare(old, writeModule(t, "type U struct{ G int }; type T = U", user))
	if err == nil || !strings.Contains(err.Error(), ".F: removed") {
		t.Errorf("a renamed type that has lost a field: got %v", err)
	}
}

func TestAnUnexportedTypeMovesWithItsUser(t *testing.T) {
	t.Parallel()
	const types = "type key struct{ N int }; type M map[key]int"
	if err := compare(writeModule(t, types, ""), writeModule(t, `import "m/b"; type M = b.M`, types)); err != nil {
		t.Error(err)
	}
}
