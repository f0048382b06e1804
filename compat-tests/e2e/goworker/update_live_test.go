// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file updates topologies on Go workers to versions that are broken.

package goworker

import (
	"archive/zip"
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

const pythonWords = `name: words
spouts:
  - {id: sentences, command: python3 sentences.py, fields: [sentence]}
bolts:
  - {id: split, command: python3 %s, fields: [word], inputs: [{from: sentences}]}
`

// TestBrokenVersionsAreRolledBack updates to a Python bolt that cannot start, and to a Go program whose components fail.
func TestBrokenVersionsAreRolledBack(t *testing.T) {
	r, _ := newSiteRig(t)
	dir := t.TempDir()
	jar, err := resourceJar(map[string]string{"sentences.py": "testdata/sentences.py", "split.py": "testdata/split.py"})
	testbed.Must(t, err)
	files, err := zip.NewReader(bytes.NewReader(jar), int64(len(jar)))
	testbed.Must(t, err)
	testbed.Must(t, os.CopyFS(dir, files))
	testbed.Must(t, os.WriteFile(filepath.Join(dir, "resources", "broken.py"), []byte("import no_such_module\n"), 0o600))
	file := func(script string) string {
		path := filepath.Join(dir, script+".yaml")
		testbed.Must(t, os.WriteFile(path, fmt.Appendf(nil, pythonWords, script), 0o600))
		return path
	}
	r.expect(true, "", r.submitArgs(file("split.py"))...)
	r.goesOn()
	r.expect(false, "version 2 has failed and was rolled back to version 1", r.submitArgs(file("broken.py"), "--update")...)
	r.goesOn()
	r.expect(true, "no_such_module", "history", name)
	r.expect(false, "version 4 has failed and was rolled back to version 3", r.submitArgs(buildProgram(t, "counting"), "--update", "-c", "test.out=/no/such/folder")...)
	r.goesOn()
}
