// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file has Storm's own client speak TLS with the Nimbus.

package client

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/testbed"
)

// password is that of all key stores here.
const password = "sesame"

// TestTLS does what storm list and storm jar do, over TLS alone, with key stores of both of Java's kinds.
func TestTLS(t *testing.T) {
	testbed.Need(t, testbed.Stock)
	gustcluster.Need(t, testbed.JVMBudget)
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	dir := t.TempDir()
	nimbus, user, stranger := keys(ctx, t, dir, "nimbus.jks"), keys(ctx, t, dir, "user.p12"), keys(ctx, t, dir, "stranger.p12")
	usersTrust, nimbusTrust := trust(ctx, t, dir, "users-trust.p12", nimbus), trust(ctx, t, dir, "nimbus-trust.jks", user)
	ports, err := testbed.Ports(1)
	if err != nil {
		t.Fatal(err)
	}
	cluster := gustcluster.NewDev(t,
		fmt.Sprintf("nimbus.thrift.tls.port: %d", ports[0]),
		"nimbus.thrift.tls.server.keystore.path: "+nimbus, "nimbus.thrift.tls.server.keystore.password: "+password,
		"nimbus.thrift.tls.server.truststore.path: "+nimbusTrust, "nimbus.thrift.tls.server.truststore.password: "+password)
	if err := cluster.Start(ctx); err != nil {
		t.Fatal(err)
	}
	stock := testbed.Need(t, testbed.Stock)
	commands := filepath.Join(stock, "lib", "storm-core-"+harness.Version+".jar")
	conf := func(keys string) map[string]string {
		return map[string]string{
			"nimbus.thrift.client.use.tls":                 "true",
			"nimbus.thrift.port":                           "1", // nobody is there
			"nimbus.thrift.tls.client.keystore.path":       keys,
			"nimbus.thrift.tls.client.keystore.password":   password,
			"nimbus.thrift.tls.client.truststore.path":     usersTrust,
			"nimbus.thrift.tls.client.truststore.password": password,
			"storm.nimbus.retry.times":                     "0",
		}
	}
	run := func(keys, main string, args ...string) (string, error) {
		path := "" // the topologies' JAR
		if strings.HasPrefix(main, "org.apache.storm.command.") {
			path = commands
		}
		return harness.Submit(ctx, cluster.Dir, harness.Submission{Main: main, Args: args, Path: path, Conf: conf(keys)})
	}
	if said, err := run(user, "org.apache.storm.command.ListTopologies"); err != nil || !strings.Contains(said, "No topologies running") {
		t.Fatalf("list: %v\n%s", err, said)
	}
	results := filepath.Join(dir, "results")
	if _, err := run(user, "org.gust.compat.WordCount", "words", results, "compat.rows=60000", "compat.pause.ms=5"); err != nil {
		t.Fatal(err)
	}
	if err := awaitAck(ctx, results); err != nil {
		t.Fatal(err)
	}
	if said, err := run(user, "org.apache.storm.command.ListTopologies"); err != nil || !strings.Contains(said, "words") {
		t.Errorf("list: %v\n%s", err, said)
	}
	// gust's own commands do the same.
	ours := []string{"--config", filepath.Join(cluster.ClientConf(), "storm.yaml")}
	for key, value := range conf(user) {
		ours = append(ours, "-c", key+"="+value)
	}
	if said, err := storm(ctx, t, append([]string{"list"}, ours...)...); err != nil || !strings.Contains(said, "words") {
		t.Errorf("gust's list: %v\n%s", err, said)
	}
	if said, err := storm(ctx, t, append([]string{"kill", "words", "-w", "0"}, ours...)...); err != nil {
		t.Errorf("gust's kill: %v\n%s", err, said)
	}
	if said, err := run(stranger, "org.apache.storm.command.ListTopologies"); err == nil {
		t.Errorf("a client that Nimbus does not know was served:\n%s", said)
	}
}

// keys makes a store with a private key and a certificate for this machine.
func keys(ctx context.Context, t *testing.T, dir, name string) string {
	t.Helper()
	store := filepath.Join(dir, name)
	keytool(ctx, t, store, "-genkeypair", "-alias", "own", "-keyalg", "RSA", "-keysize", "2048", "-dname", "CN="+name,
		"-ext", "san=dns:localhost,ip:127.0.0.1", "-keypass", password)
	return store
}

// trust makes a store that trusts the certificate in another.
func trust(ctx context.Context, t *testing.T, dir, name, in string) string {
	t.Helper()
	store, certificate := filepath.Join(dir, name), in+".pem"
	keytool(ctx, t, in, "-exportcert", "-rfc", "-alias", "own", "-file", certificate)
	keytool(ctx, t, store, "-importcert", "-noprompt", "-alias", "other", "-file", certificate)
	return store
}

// keytool runs Java's tool on a store of the kind that its name tells.
func keytool(ctx context.Context, t *testing.T, store string, args ...string) {
	t.Helper()
	kind := "PKCS12"
	if filepath.Ext(store) == ".jks" {
		kind = "JKS"
	}
	args = append(args, "-keystore", store, "-storetype", kind, "-storepass", password)
	if out, err := exec.CommandContext(ctx, "keytool", args...).CombinedOutput(); err != nil {
		t.Fatalf("keytool %v: %v\n%s", args, err, out)
	}
}
