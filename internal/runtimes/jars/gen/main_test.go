// SPDX-License-Identifier: Apache-2.0

package main

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"
)

// TestJarsAreCurrent needs no JDK, so it also holds where "make gen" has another compiler.
func TestJarsAreCurrent(t *testing.T) {
	t.Parallel()
	const root = "../../../.."
	for jar, project := range projects() {
		want, err := sourceHash(filepath.Join(root, project))
		if got := recordedHash(filepath.Join(root, jar)); err != nil || got != want {
			t.Errorf("%s was built from %q, and %s has %q (%v); run make gen", jar, got, project, want, err)
		}
	}
}

func TestPackIgnoresTimesAndModes(t *testing.T) {
	t.Parallel()
	var jars [][]byte
	for i, mode := range []os.FileMode{0o600, 0o755} {
		dir := t.TempDir()
		class, when := filepath.Join(dir, "A.class"), time.Unix(int64(i)*1e9, 0)
		err := errors.Join(os.WriteFile(class, []byte("code"), mode), os.Chtimes(class, when, when))
		jar, unpacked := pack(dir, "sum")
		if err := errors.Join(err, unpacked); err != nil {
			t.Fatal(err)
		}
		jars = append(jars, jar)
	}
	if !bytes.Equal(jars[0], jars[1]) || !bytes.Contains(jars[0], []byte("A.classcode")) {
		t.Errorf("the JARs differ, or lack the class:\n%q\n%q", jars[0], jars[1])
	}
}
