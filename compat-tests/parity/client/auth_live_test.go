// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file has Storm's clients and daemons log in to gust's, and gust's to Storm's.

package client

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/certtest"
	"github.com/gust-stream/gust/internal/testbed/kdctest"
)

const simpleTransport = "storm.thrift.transport=org.apache.storm.security.auth.SimpleTransportPlugin"

// secured holds the entries of storm.yaml for one transport, and the JAAS file of a user who must be refused.
type secured struct {
	yaml     []string
	intruder string
}

func writeFile(t *testing.T, name, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

// withEachTransport runs a test with digest and with Kerberos.
func withEachTransport(t *testing.T, test func(*testing.T, secured)) {
	t.Helper()
	gustcluster.Need(t, testbed.JVMBudget)
	entries := func(t *testing.T, class, jaas string) []string {
		t.Helper()
		return []string{"storm.thrift.transport: org.apache.storm.security.auth." + class, "java.security.auth.login.config: " + writeFile(t, "jaas.conf", jaas)}
	}
	t.Run("digest", func(t *testing.T) {
		const module = " { org.apache.storm.shade.org.apache.zookeeper.server.auth.DigestLoginModule required "
		client := func(password string) string {
			return "StormClient" + module + `username="ann" password="` + password + `"; };`
		}
		test(t, secured{
			yaml:     entries(t, "digest.DigestSaslTransportPlugin", "StormServer"+module+`user_ann="sésame"; };`+client("sésame")),
			intruder: writeFile(t, "jaas.conf", client("guess")),
		})
	})
	t.Run("kerberos", func(t *testing.T) {
		kdc := kdctest.Start(t)
		t.Setenv("KRB5_CONFIG", kdc.Conf)
		section := func(name, principal, service string) string {
			return fmt.Sprintf("%s { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true keyTab=%q principal=%q serviceName=%s; };\n",
				name, kdc.Keytab(t, principal), principal+"@"+kdc.Realm, service)
		}
		kdc.Keytab(t, "other/localhost")
		test(t, secured{
			yaml: append(entries(t, "kerberos.KerberosSaslTransportPlugin", section("StormServer", "storm/localhost", "storm")+section("StormClient", "ann", "storm")),
				"topology.worker.childopts: -Djava.security.krb5.conf="+kdc.Conf),
			intruder: writeFile(t, "jaas.conf", section("StormClient", "eve", "other")),
		})
	})
}

// operator runs commands with a cluster's storm.yaml.
type operator struct {
	*testing.T
	cluster *gustcluster.Site
}

func (o operator) must(err error) {
	o.Helper()
	if err != nil {
		o.Fatal(err)
	}
}

// storm checks whether a command succeeds, and that its output holds want.
func (o operator) storm(succeeds bool, want string, args ...string) {
	o.Helper()
	ctx, cancel := context.WithTimeout(o.Context(), limit)
	defer cancel()
	said, err := storm(ctx, o.T, append(args, "--config", filepath.Join(o.cluster.ClientConf(), "storm.yaml"))...)
	if (err == nil) != succeeds || !strings.Contains(said, want) {
		o.Fatalf("storm %v: %v; want %q in:\n%s", args, err, want, said)
	}
}

// logs waits until gust dev or one of its workers has logged a text.
func (o operator) logs(text string) {
	o.Helper()
	ctx, cancel := context.WithTimeout(o.Context(), limit)
	defer cancel()
	if err := testbed.Await(ctx, text, 50*time.Millisecond, func() (bool, error) { return strings.Contains(o.logged(), text), nil }); err != nil {
		o.Fatalf("%v\n%s", err, o.logged())
	}
}

func (o operator) logged() string {
	var all strings.Builder
	o.must(filepath.WalkDir(o.cluster.Dir, func(path string, _ os.DirEntry, _ error) error {
		if strings.HasSuffix(path, ".log") || strings.HasSuffix(path, ".out") {
			text, _ := os.ReadFile(path) // it may have been removed
			all.Write(text)
		}
		return nil
	}))
	return all.String()
}

// TestJavaLogsInToGust has Storm's client submit a topology whose Java worker logs in to its supervisor.
func TestJavaLogsInToGust(t *testing.T) {
	withEachTransport(t, func(t *testing.T, s secured) {
		t.Helper()
		cluster := gustcluster.NewDev(t, append(s.yaml, gustcluster.StormWorkers)...)
		o := operator{t, cluster}
		o.must(cluster.Start(t.Context()))
		jar, err := harness.Jar()
		o.must(err)
		results := filepath.Join(t.TempDir(), "results")
		submit := func(more ...string) []string {
			return append([]string{"jar", jar, "org.gust.compat.WordCount", "words", results, "compat.rows=60000", "compat.pause.ms=5", "-c", "storm.nimbus.retry.times=0"}, more...)
		}
		o.storm(false, "requires a SASL login", submit("-c", simpleTransport)...)
		o.storm(false, "Peer indicated failure", submit("-c", "java.security.auth.login.config="+s.intruder)...)
		refusals := strings.Count(o.logged(), "login refused")
		o.storm(true, "", submit("-c", "topology.workers=1")...)
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		defer cancel()
		o.must(awaitAck(ctx, results))
		o.logs("assignments were pushed")
		o.storm(true, "words", "list")
		if all := o.logged(); refusals == 0 || strings.Count(all, "login refused") != refusals || strings.Contains(all, "Exception when send heartbeat") {
			t.Errorf("%d logins were refused before the submit; the logs are:\n%s", refusals, all)
		}
	})
}

func TestGustLogsInToStock(t *testing.T) {
	withEachTransport(t, func(t *testing.T, s secured) {
		t.Helper()
		if conf := os.Getenv("KRB5_CONFIG"); conf != "" {
			t.Setenv("JAVA_TOOL_OPTIONS", "-Djava.security.krb5.conf="+conf)
		}
		cluster := gustcluster.NewStock(t, s.yaml...)
		o := operator{t, cluster}
		o.must(cluster.StartDaemon(t.Context(), gustcluster.ZooKeeper))
		o.must(cluster.StartDaemon(t.Context(), gustcluster.Nimbus))
		o.logs("gained leadership")
		o.storm(true, "No topologies running", "list")
		o.storm(true, "No topologies running", "list", "-c", "storm.doAsUser=bob")
		o.storm(false, "login failed", "list", "-c", "java.security.auth.login.config="+s.intruder)
	})
}

// TestClusterWithOnlyTLS runs a Go worker on a cluster whose Nimbus and supervisor accept nothing but certificates.
func TestClusterWithOnlyTLS(t *testing.T) {
	gustcluster.Need(t, testbed.JVMBudget)
	ca := certtest.New(t)
	yaml := []string{
		fmt.Sprint("nimbus.thrift.tls.port: ", testbed.Port(t)), "nimbus.thrift.tls.server.only: true", "topology.worker.nimbus.thrift.client.use.tls: true",
		"storm.thrift.transport: org.apache.storm.security.auth.tls.TlsTransportPlugin", "supervisor.thrift.tls.client.auth.required: true",
	}
	for _, daemon := range []string{"nimbus", "supervisor"} {
		yaml = append(yaml, daemon+".thrift.client.use.tls: true")
		for _, side := range []string{"server", "client"} {
			keys := daemon + ".thrift.tls." + side
			yaml = append(yaml, keys+".keystore.path: "+ca.Issue(t, side, time.Hour, "localhost", "127.0.0.1"), keys+".truststore.path: "+ca.Trust)
		}
	}
	cluster := gustcluster.NewDev(t, yaml...)
	o := operator{t, cluster}
	o.must(cluster.Start(t.Context()))
	if conn, err := new(net.Dialer).DialContext(t.Context(), "tcp", fmt.Sprint("localhost:", cluster.NimbusPort)); err == nil {
		t.Errorf("the non-TLS port is open (%v)", conn.Close())
	}
	binary, err := testbed.Binary()
	o.must(err)
	words := writeFile(t, "words.yaml", "name: words\nspouts:\n  - {id: words, command: sleep 600, fields: [word]}\n")
	submit, err := testbed.Start(testbed.Command{Name: "submit", Log: filepath.Join(t.TempDir(), "submit.out"), Argv: []string{
		binary, "submit", words, "--config", filepath.Join(cluster.ClientConf(), "storm.yaml"),
	}})
	o.must(err)
	if status, err := submit.Wait(t.Context()); status != 0 || err != nil {
		t.Fatalf("submit: %d, %v\n%s", status, err, submit.Output())
	}
	o.logs("assignments were pushed")
	o.logs("worker runs")
	o.storm(true, "words", "list")
	if all := o.logged(); strings.Contains(all, "handshake refused") || strings.Contains(all, "could not be sent") {
		t.Errorf("a connection failed:\n%s", all)
	}
	o.storm(false, "expired certificate", "list", "-c", "nimbus.thrift.tls.client.keystore.path="+ca.Issue(t, "ann", -time.Hour))
	o.logs("certificate has expired")
}
