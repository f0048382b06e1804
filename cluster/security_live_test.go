// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file tests TLS and logins with Apache ZooKeeper's server and client, and with a real KDC.

package cluster_test

import (
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/identity/kerberos"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kdctest"
	"github.com/gust-stream/gust/internal/testbed/zktest"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/zookeeper/server"
)

const kerberosSection = `%s { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true storeKey=true keyTab=%q principal="%s@GUST.TEST"; };`

// allowMD5 lets ZooKeeper's Java client use DIGEST-MD5, which it refuses by default since 3.9.4.
const allowMD5 = "-Dzookeeper.fips-mode=false"

func startApache(t *testing.T, o zktest.Options) *zktest.Server {
	t.Helper()
	zktest.Need(t)
	s, err := zktest.StartServer(t.Context(), t.TempDir(), o)
	succeed(t, err)
	t.Cleanup(s.Stop)
	return s
}

func rootAt(root string) config.Conf { return config.Conf{config.StormZookeeperRoot: root} }

func TestApacheServerWithTLSAndDigests(t *testing.T) {
	stores := zktest.NewStores(t)
	s := startApache(t, zktest.Options{
		Stores: &stores, JAAS: writeJAAS(t, `Server { org.apache.zookeeper.server.auth.DigestLoginModule required user_storm="sesame"; };`),
	})
	sasl := saslConf(writeJAAS(t, digestClient, "sesame"))
	checkTopologiesAreSeparate(t, confAt(s.Port, rootAt("/digest"), digestConf("daemons:sesame")))
	checkTopologiesAreSeparate(t, confAt(s.Port, rootAt("/sasl"), sasl))
	checkTopologiesAreSeparate(t, confAt(s.TLSPort, rootAt("/tls-digest"), tlsConf(stores), digestConf("daemons:sesame")))
	checkTopologiesAreSeparate(t, confAt(s.TLSPort, rootAt("/tls-sasl"), tlsConf(stores), sasl))
	rejected(t, confAt(s.Port, saslConf(writeJAAS(t, digestClient, "hush"))), "log in with DIGEST-MD5")
	rejected(t, confAt(s.Port, rootAt("/digest"), digestConf("daemons:hush")), "ACL does not admit this client")
	rejected(t, confAt(s.TLSPort, tlsConf(stores), config.Conf{config.StormZookeeperSslKeystorePath: zktest.NewStores(t).Client}), "remote error: tls")
}

func TestApacheServerKeepsSupervisorsSeparate(t *testing.T) {
	s := startApache(t, zktest.Options{})
	checkSupervisorsAreSeparate(t, s.Port, func() {
		s.Stop()
		succeed(t, s.Start(t.Context()))
	})
}

func TestApacheServerWithoutSASL(t *testing.T) {
	s := startApache(t, zktest.Options{})
	rejected(t, confAt(s.Port, saslConf(writeJAAS(t, digestClient, "sesame"))), "does not offer SASL")
}

func TestApacheServerWithKerberos(t *testing.T) {
	kdc := kdctest.Start(t)
	s := startApache(t, zktest.Options{
		JAAS: writeJAAS(t, kerberosSection, "Server", kdc.Keytab(t, "zookeeper/localhost"), "zookeeper/localhost"), Krb5Conf: kdc.Conf,
		Properties: []string{"-Dzookeeper.kerberos.removeHostFromPrincipal=true", "-Dzookeeper.kerberos.removeRealmFromPrincipal=true"},
	})
	keytab := kdc.Keytab(t, "storm/localhost")
	jaas, krb5 := writeJAAS(t, kerberosSection, "Client", keytab, "storm/localhost"), "-Djava.security.krb5.conf="+kdc.Conf
	conf := confAt(s.Port, saslConf(jaas, krb5))
	checkTopologiesAreSeparate(t, conf)
	rejected(t, confAt(s.Port, saslConf(jaas, krb5, "-Dzookeeper.sasl.client.username=absent")), "get a Kerberos ticket for absent/localhost")

	nimbus := session(t, cluster.ConfigFrom(conf))
	s.Stop()
	succeed(t, s.Start(t.Context()))
	testbed.Until(t, "a write after the reconnect", func() bool { return nimbus.SetStorm(t.Context(), "ann-1", &storm.StormBase{}) == nil })
	kdc.Stop()
	succeed(t, nimbus.SetStorm(t.Context(), "ann-1", &storm.StormBase{}))
	_, err := cluster.Dial(t.Context(), cluster.ConfigFrom(config.Merge(conf, config.Conf{config.StormZookeeperConnectionTimeout: int64(5000)})))
	if err == nil || !strings.Contains(err.Error(), "no KDC") {
		t.Errorf("a new client without a KDC gets %v", err)
	}
	kdc.Restart(t)
	kdc.Rotate(t, keytab, "storm/localhost")
	session(t, cluster.ConfigFrom(conf))
}

func TestApacheClientOfTheEmbeddedServer(t *testing.T) {
	zktest.Need(t)
	kdc, stores, port := kdctest.Start(t), zktest.NewStores(t), testbed.Port(t)
	acceptor, err := kerberos.NewAcceptor(kdc.Keytab(t, "zookeeper/localhost"), "zookeeper/localhost@GUST.TEST")
	java, err2 := zktest.Java()
	succeed(t, err, err2)
	logins := &server.Logins{
		Required: true, Admins: []string{"sasl:storm"}, Users: []string{cluster.ConfigFrom(digestConf("ann:secret")).DigestID()},
		Topologies: "/storm/storms", DigestMD5: digestMD5, GSSAPI: acceptor.GSSAPI, ShortNamesOf: kdc.Realm,
	}
	serve(t, serverTLS(t, server.Config{Addr: loopback(port), Dir: t.TempDir(), Logins: logins}, stores))
	const option = "-Djava.security.auth.login.config="
	krb5 := "-Djava.security.krb5.conf=" + kdc.Conf
	storm := writeJAAS(t, kerberosSection, "Client", kdc.Keytab(t, "storm/localhost"), "storm/localhost")
	for _, c := range []struct {
		options, logins []string
		want            string
	}{
		{[]string{krb5, option + storm}, nil, "created as sasl:storm\n"},
		{[]string{krb5, option + writeJAAS(t, kerberosSection, "Client", kdc.Keytab(t, "eve"), "eve")}, nil, "refused with SESSIONCLOSEDREQUIRESASLAUTH"},
		{[]string{option + writeJAAS(t, digestClient, "sesame")}, nil, "created as sasl:storm\n"},
		{[]string{option + writeJAAS(t, digestClient, "wrong")}, nil, "refused with AUTHFAILED"},
		{nil, []string{"ann:secret"}, "created as digest:ann:"},
		{nil, []string{"ann:wrong"}, "refused with AUTHFAILED"},
	} {
		argv := slices.Concat(java, stores.ClientOptions(), c.options, []string{allowMD5, "testdata/Login.java", fmt.Sprint("localhost:", port)}, c.logins)
		if out, err := exec.CommandContext(t.Context(), argv[0], argv[1:]...).CombinedOutput(); err != nil || !strings.Contains(string(out), c.want) {
			t.Errorf("%v %v: want %q, got %v:\n%s", c.options, c.logins, c.want, err, out)
		}
	}
	checkTopologiesAreSeparate(t, confAt(port, tlsConf(stores), saslConf(storm, krb5)))
}
