// SPDX-License-Identifier: Apache-2.0

package thriftauth_test

// This file tests gust's transport for Java against Nimbus's TLS port.

import (
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/runtimes/jars"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/pkitest"
)

func TestAJavaWorkerChecksTheNameOfNimbus(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	home := testbed.Need(t, testbed.Home)
	testbed.NeedProgram(t, "javac", "make setup")
	stores, err := pkitest.New(t).Issue("nimbus", time.Hour)
	testbed.Must(t, err)
	s := serve(t, config.Merge(stormTLS("nimbus", stores.Key, stores.Key, stores.Trust, stores.Trust), config.Conf{
		config.NimbusThriftTlsServerKeystorePassword: pkitest.Password, config.NimbusThriftTlsServerTruststorePassword: pkitest.Password,
	}), thriftauth.NimbusTLS)
	out, err := exec.CommandContext(t.Context(), "java", "-Xmx128m", "-XX:TieredStopAtLevel=1",
		"-Djdk.net.hosts.file="+file(t, "127.0.0.1 localhost other.example\n"), "-cp", home+"/lib-worker/*:"+file(t, string(jars.State())),
		"testdata/Connect.java", strings.TrimPrefix(s.addr, "localhost:"), stores.Key, stores.Trust, pkitest.Password).CombinedOutput()
	for _, want := range []string{"own name: accepted", "other name: No subject alternative DNS name matching", "unchecked: accepted"} {
		if !strings.Contains(string(out), want) {
			t.Errorf("%v; %q is not in:\n%s", err, want, out)
		}
	}
}
