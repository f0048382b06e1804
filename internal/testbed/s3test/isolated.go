// SPDX-License-Identifier: Apache-2.0

// This file keeps the AWS SDK away from the machine's credentials and network.

package s3test

import (
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

const isolatedVariable = "GUST_TEST_ISOLATED"

// Isolated runs a top-level test again in a network namespace that has only loopback, with no AWS settings and with the metadata service
// switched off. It reports whether this is that second run; otherwise the test must return.
func Isolated(t *testing.T) bool {
	t.Helper()
	if os.Getenv(isolatedVariable) != "" {
		return true
	}
	under := []string{"--net", "sh", "-c", `PATH=$PATH:/usr/sbin:/sbin ip link set lo up && exec "$@"`, "-"}
	if os.Geteuid() != 0 {
		under = slices.Insert(under, 0, "--map-root-user")
	}
	if exec.CommandContext(t.Context(), "unshare", slices.Concat(under, []string{"true"})...).Run() != nil {
		testbed.Missing(t, "needs the programs unshare and ip, and root or user namespaces")
	}
	cmd := exec.CommandContext(t.Context(), "unshare", slices.Concat(under, []string{os.Args[0], "-test.v", "-test.run=^" + t.Name() + "$"})...)
	cmd.Env = slices.DeleteFunc(os.Environ(), func(entry string) bool { return strings.HasPrefix(entry, "AWS_") })
	cmd.Env = append(cmd.Env, isolatedVariable+"=1", "AWS_EC2_METADATA_DISABLED=true", "AWS_CONFIG_FILE="+os.DevNull, "AWS_SHARED_CREDENTIALS_FILE="+os.DevNull)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	} else if strings.Contains(string(out), testbed.LeftOut) {
		t.Skipf("%s", out)
	}
	return false
}
