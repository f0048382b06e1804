// SPDX-License-Identifier: Apache-2.0

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

// Two packages have the same name, so there are two batches. The second has a package that does not compile.
func TestEachJobOfABatchRunsItsOwnBinary(t *testing.T) {
	testbed.Long(t)
	t.Chdir(t.TempDir())
	testbed.Must(t, os.WriteFile("go.mod", []byte("module "+modulePath), 0o600))
	binaries := t.TempDir()
	var jobs []job
	for _, dir := range []string{"a/one", "a/two", "b/one", "b/two"} {
		body := fmt.Sprintf("t.Log(%q)", "this is "+dir)
		if dir == "b/two" {
			body = "missing()"
		}
		source := "package p\nimport \"testing\"\nfunc TestP(t *testing.T) { " + body + " }\n"
		testbed.Must(t, os.MkdirAll(dir, 0o700), os.WriteFile(filepath.Join(dir, "p_test.go"), []byte(source), 0o600))
		p := goPackage{module: ".", dir: dir, quick: map[string]bool{}}
		p.addTests(source)
		jobs = append(jobs, p.testJobs(tierQuick, binaries)...)
	}
	formBatches(jobs, binaries)
	for _, j := range jobs {
		r := j.run(t.Context(), t.TempDir())
		log, err := os.ReadFile(r.log)
		testbed.Must(t, err)
		broken := j.name == "b/two"
		want := "this is " + j.name
		if broken {
			want = "undefined: missing"
		}
		if (r.err != nil) != broken || !strings.Contains(string(log), want) {
			t.Errorf("%s ends with %v, and prints:\n%s", j.name, r.err, log)
		}
		if j.name == "a/two" && r.buildCPU != 0 {
			t.Errorf("%s was built again, in %v", j.name, r.buildCPU)
		}
	}
}
