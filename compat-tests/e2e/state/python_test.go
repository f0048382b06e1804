// SPDX-License-Identifier: Apache-2.0

// This file runs the Python client's own tests, which play the contract's cases on a real server.

package state

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

func TestPython(t *testing.T) {
	testbed.NeedPython(t)
	testbed.Input("../../../stateapi/python")
	binary := testbed.Gust(t)
	root, err := testbed.Root()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("python3", "-m", "unittest", "discover", "--verbose")
	cmd.Dir = filepath.Join(root, "stateapi", "python")
	cmd.Env = append(os.Environ(), "GUST="+binary, "PYTHONDONTWRITEBYTECODE=1")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, test := range []string{"test_in_place", "test_through_the_server", "test_fixed"} {
		if !strings.Contains(string(out), test+" ") {
			t.Errorf("%s did not run:\n%s", test, out)
		}
	}
}
