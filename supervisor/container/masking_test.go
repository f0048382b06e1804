// SPDX-License-Identifier: Apache-2.0

package container

// This file tests that Storm masks passwords when it runs with a worker's class path.

import (
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestAJavaWorkerLogsNoPassword(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	s := newSite(t, "exit 9")
	cmd := s.command()
	cmd.Host.StormHome = testbed.Need(t, testbed.Home)
	testbed.NeedProgram(t, "javac", "make setup")
	cmd.Host.Conf[config.StormMessagingNettyTlsKeystorePassword] = "sesame"
	_, invocation, _, err := s.resolve(&cmd)
	testbed.Must(t, err)
	args := []string{"-Xmx128m", "-XX:TieredStopAtLevel=1", "-cp", invocation.Args[slices.Index(invocation.Args, "-cp")+1], "testdata/LogConf.java"}
	for _, key := range regexp.MustCompile(`= "([\w.]+\.(?:password|secret|payload))"`).FindAllStringSubmatch(content(t, "../../config", "keys_gen.go"), -1) {
		args = append(args, key[1])
	}
	out, err := exec.CommandContext(t.Context(), "java", args...).CombinedOutput()
	if said := string(out); err != nil || strings.Contains(said, "sesame") || !strings.Contains(said, config.StormMessagingNettyTlsKeystorePassword+"=*****") {
		t.Errorf("%v: %s", err, said)
	}
}
