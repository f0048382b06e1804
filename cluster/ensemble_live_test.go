// SPDX-License-Identifier: Apache-2.0

//go:build live

package cluster_test

import (
	"os"
	"os/exec"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/zktest"
)

// TestOnAnEnsemble runs all other tests of this package again, on three servers of Apache ZooKeeper.
func TestOnAnEnsemble(t *testing.T) {
	zktest.Need(t)
	testbed.JVMs(t, zktest.Members)
	cmd := exec.CommandContext(t.Context(), must(os.Executable())(t), "-test.skip", t.Name(), "-test.timeout", "10m")
	cmd.Env = append(os.Environ(), ensembleEnv+"="+t.TempDir())
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
}
