// SPDX-License-Identifier: Apache-2.0

package tokens

import (
	"path/filepath"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/pkitest"
	"github.com/gust-stream/gust/internal/testbed/plugintest"
)

// gustTransport is the one that "gust secure" sets.
const gustTransport = "io.github.guststream.security.TlsTransportPlugin"

// TestWorkersOfStorm2LogIn is CI's test of security on Storm 2.8 with Java 17.
func TestWorkersOfStorm2LogIn(t *testing.T) {
	testbed.UseStorm2(t)
	tokensWithoutKerberos(t, gustTransport)
}

// tokensWithoutKerberos runs both kinds of workers in a cluster that has certificates, but no JAAS file and no plain port on
// Nimbus. A token names "alice", whereas her certificate names "CN=alice".
func tokensWithoutKerberos(t *testing.T, transport string) {
	t.Helper()
	authority, home := pkitest.New(t), plugintest.NewHome(t)
	alice := authority.Must(t, "alice", time.Hour)
	r := newRig(t, config.Merge(authority.Must(t, "daemon", time.Hour).Machine(config.GustSupervisorThriftTls), config.Conf{
		config.NimbusThriftTlsServerOnly: true, config.NimbusThriftClientUseTls: true,
		config.SupervisorThriftTransport: transport,
		config.StormPrincipalTolocal:     authPackage + "X509CertPrincipalToLocal", "x509.cert.principal.to.local.regex": "^(.+)$",
		config.NimbusAuthorizer: authPackage + "authorizer.SimpleACLAuthorizer", config.NimbusAdmins: []any{"daemon"},
		config.NimbusSupervisorUsers: []any{"daemon"}, config.SupervisorAuthorizer: plugintest.Authorizer, config.GustPluginsChildopts: home.Childopts,
	}))
	r.env = append(r.env, "STORM_EXT_CLASSPATH_DAEMON="+home.Jar, "STORM_JAR_JVM_OPTS=-XX:TieredStopAtLevel=1")
	r.startZooKeeper()
	r.start("nimbus", config.NimbusThriftTlsPort)
	r.start("supervisor", config.SupervisorThriftPort)

	asAlice := []string{
		"-c", config.NimbusThriftTlsClientKeystorePath + "=" + alice.Key, "-c", config.NimbusThriftTlsClientKeystorePassword + "=" + pkitest.Password,
		"-c", config.NimbusThriftTlsClientTruststorePath + "=" + alice.Trust, "-c", config.NimbusThriftTlsClientTruststorePassword + "=" + pkitest.Password,
	}
	jar := testbed.Need(t, harness.Jar)
	r.run(append([]string{"submit", "testdata/idle/idle.yaml"}, asAlice...)...)
	r.run(append([]string{"storm", "jar", jar, "org.gust.compat.Steady", "steady", filepath.Join(r.dir, "out"), "topology.workers=1"}, asAlice...)...)
	for _, name := range []string{"idle", "steady"} {
		// A Java worker sends its first heartbeat from the main thread, and the others from a timer.
		r.await("the worker of "+name+" to log in", func() bool { return home.Calls("permit alice sendSupervisorWorkerHeartbeat "+name) > 2 })
	}
}
