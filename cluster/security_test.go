// SPDX-License-Identifier: Apache-2.0

// This file tests TLS and logins against the embedded server.

package cluster_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	gozk "github.com/go-zookeeper/zk"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/identity/keystore"
	"github.com/gust-stream/gust/internal/identity/sasl"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/zktest"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/zookeeper/server"
)

func succeed(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// serve runs an embedded server until stop is called or the test ends.
func serve(t *testing.T, cfg server.Config) (stop func()) {
	t.Helper()
	cfg.HandshakeTimeout = limit
	s, err := server.New(cfg, zap.NewNop())
	succeed(t, err)
	_, err = s.Listen()
	succeed(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { _ = s.Run(ctx) }) // the clients notice a failure
	stop = func() { cancel(); running.Wait() }
	t.Cleanup(stop)
	return stop
}

// confAt returns the conf of a client of the server on a port of this machine.
func confAt(port int, more ...config.Conf) config.Conf {
	conf := config.Conf{
		config.StormZookeeperServers: []any{"localhost"}, config.StormZookeeperPort: int64(port),
		config.StormZookeeperConnectionTimeout: limit.Milliseconds(), config.StormZookeeperSessionTimeout: int64(40_000),
	}
	for _, m := range more {
		conf = config.Merge(conf, m)
	}
	return conf
}

func loopback(port int) string { return net.JoinHostPort("127.0.0.1", strconv.Itoa(port)) }

func digestConf(login string) config.Conf {
	return config.Conf{config.StormZookeeperAuthScheme: "digest", config.StormZookeeperAuthPayload: login}
}

func tlsConf(s zktest.Stores) config.Conf {
	return config.Conf{
		config.StormZookeeperSslEnable: true, config.StormZookeeperSslHostnameVerification: true,
		config.StormZookeeperSslKeystorePath: s.Client, config.StormZookeeperSslKeystorePassword: zktest.Password,
		config.StormZookeeperSslTruststorePath: s.Trust, config.StormZookeeperSslTruststorePassword: zktest.Password,
	}
}

func writeJAAS(t *testing.T, format string, args ...any) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "jaas.conf")
	succeed(t, os.WriteFile(path, fmt.Appendf(nil, format, args...), 0o600))
	return path
}

func saslConf(jaas string, options ...string) config.Conf {
	return config.Conf{
		config.NimbusChildopts:        "-Xmx1g -Djava.security.auth.login.config=" + jaas + " " + strings.Join(options, " "),
		config.StormZookeeperSuperACL: "sasl:storm",
	}
}

const digestClient = `Client { org.apache.zookeeper.server.auth.DigestLoginModule required username="storm" password=%q; };`

func digestMD5() sasl.Server {
	return sasl.DigestServer("zookeeper", "zk-sasl-md5", func(user string) (string, string, error) { return "sesame", user, nil })
}

func serverTLS(t *testing.T, cfg server.Config, s zktest.Stores) server.Config {
	t.Helper()
	var err error
	cfg.TLS, err = keystore.Server(keystore.File{Path: s.Server, Password: zktest.Password}, keystore.File{Path: s.Trust, Password: zktest.Password})
	succeed(t, err)
	return cfg
}

func session(t *testing.T, cfg cluster.Config) *cluster.State {
	t.Helper()
	s, err := cluster.Connect(t.Context(), cfg, zap.NewNop())
	succeed(t, err)
	t.Cleanup(s.Close)
	return s
}

// rejected checks that a client is told why it cannot connect, instead of running into its timeout.
func rejected(t *testing.T, conf config.Conf, text string) {
	t.Helper()
	s, err := cluster.Connect(t.Context(), cluster.ConfigFrom(conf), zap.NewNop())
	if err == nil {
		s.Close()
	}
	if err == nil || errors.Is(err, cluster.ErrUnreachable) || !strings.Contains(err.Error(), text) || strings.Contains(err.Error(), "hush") {
		t.Errorf("got %v, want an error that says %q", err, text)
	}
}

func TestRejectedClientsAreToldWhy(t *testing.T) {
	t.Parallel()
	port, stores, foreign := testbed.Port(t), zktest.NewStores(t), zktest.NewStores(t)
	good := confAt(port, tlsConf(stores))
	logins := &server.Logins{Required: true, Admins: []string{"sasl:storm"}, DigestMD5: digestMD5}
	serve(t, serverTLS(t, server.Config{Addr: loopback(port), Dir: t.TempDir(), Logins: logins}, stores))
	for text, conf := range map[string]config.Conf{
		"the server requires a login":              nil,
		"log in with the scheme digest":            digestConf("stranger:hush"),
		"log in with DIGEST-MD5":                   saslConf(writeJAAS(t, digestClient, "hush")),
		"add a section Client":                     saslConf(writeJAAS(t, "StormClient { a.Module required; };")),
		"read the daemons' ZooKeeper login":        saslConf(filepath.Join(t.TempDir(), "absent")),
		"storm-cluster-auth.yaml":                  digestConf(""),
		"remote error: tls":                        {config.StormZookeeperSslKeystorePath: foreign.Client},
		"check the server's certificate":           {config.StormZookeeperSslTruststorePath: foreign.Trust},
		"certificate is valid for":                 {config.StormZookeeperServers: []any{"127.0.0.1"}},
		"set up TLS for ZooKeeper: read key store": {config.StormZookeeperSslKeystorePassword: "hush"},
	} {
		rejected(t, config.Merge(good, conf), text)
	}
	good = config.Merge(good, saslConf(writeJAAS(t, digestClient, "sesame")))
	session(t, cluster.ConfigFrom(good))
	good[config.StormZookeeperServers], good[config.StormZookeeperSslHostnameVerification] = []any{"127.0.0.1"}, false
	session(t, cluster.ConfigFrom(good))

	plain := testbed.Port(t)
	serve(t, server.Config{Addr: loopback(plain), Dir: t.TempDir()})
	rejected(t, confAt(plain, saslConf(writeJAAS(t, digestClient, "sesame"))), "does not offer SASL")
}

// The server is replaced by one with another authority. The client must report that, read its renewed stores, and log in again.
func TestRenewedStoresAreUsedOnReconnect(t *testing.T) {
	t.Parallel()
	port, stores, renewed := testbed.Port(t), zktest.NewStores(t), zktest.NewStores(t)
	cfg := server.Config{Addr: loopback(port), Dir: t.TempDir(), Logins: &server.Logins{Required: true, Admins: []string{"sasl:storm"}, DigestMD5: digestMD5}}
	stop := serve(t, serverTLS(t, cfg, stores))
	options := saslConf(writeJAAS(t, digestClient, "sesame"), stores.ClientOptions()...)
	core, logs := observer.New(zap.ErrorLevel)
	s, err := cluster.Connect(t.Context(), cluster.ConfigFrom(confAt(port, options)), zap.New(core))
	succeed(t, err)
	defer s.Close()
	stop()

	serve(t, serverTLS(t, cfg, renewed))
	testbed.Until(t, "the failed handshake is logged", func() bool { return logs.FilterMessageSnippet("cannot authenticate").Len() > 0 })
	succeed(t, os.Rename(renewed.Client, stores.Client), os.Remove(stores.Trust), os.Link(renewed.Trust, stores.Trust))
	testbed.Until(t, "a write on a new connection", func() bool { return s.SetStorm(t.Context(), "t-1", &storm.StormBase{}) == nil })
}

func TestCertificatesInACLs(t *testing.T) {
	t.Parallel()
	port, stores := testbed.Port(t), zktest.NewStores(t)
	serve(t, serverTLS(t, server.Config{Addr: loopback(port), Dir: t.TempDir()}, stores))
	dial := func(more config.Conf) *gozk.Conn {
		conn, err := cluster.Dial(t.Context(), cluster.ConfigFrom(confAt(port, tlsConf(stores), more)))
		succeed(t, err)
		t.Cleanup(conn.Close)
		return conn
	}
	worker, daemon, machine := dial(nil), dial(digestConf("a:b")), dial(config.Conf{config.StormZookeeperSslKeystorePath: stores.Server})
	_, err := worker.Create("/certificate", nil, 0, gozk.AuthACL(gozk.PermAll))
	_, err2 := daemon.Create("/login", nil, 0, gozk.AuthACL(gozk.PermAll))
	acl, _, err3 := daemon.GetACL("/certificate")
	if succeed(t, err, err2, err3); len(acl) != 1 || acl[0].Scheme != "x509" || acl[0].ID != "CN=worker,O=gust" {
		t.Errorf("the ACL is %v", acl)
	}
	if _, _, err := machine.Get("/certificate"); !errors.Is(err, gozk.ErrNoAuth) {
		t.Errorf("another certificate reads the znode: %v", err)
	}
	if _, _, err := worker.Get("/login"); !errors.Is(err, gozk.ErrNoAuth) {
		t.Errorf("the shared certificate opens the znode of a login: %v", err)
	}
}

func TestWhenDaemonsLogIn(t *testing.T) {
	t.Parallel()
	const option = "-Djava.security.auth.login.config="
	nimbus := config.Conf{config.NimbusChildopts: option + "/n"}
	for _, c := range []struct {
		conf            config.Conf
		childopts, jaas string
	}{
		{config.Conf{"java.security.auth.login.config": "/key"}, config.NimbusChildopts, ""},
		{config.Conf{config.SupervisorChildopts: option + "/s"}, config.NimbusChildopts, ""},
		{nimbus, config.NimbusChildopts, "/n"},
		{nimbus, config.UiChildopts, "/n"},
		{config.Merge(nimbus, config.Conf{config.SupervisorChildopts: `-Xmx1g "` + option + `/s"`}), config.SupervisorChildopts, "/s"},
		{config.Merge(nimbus, config.Conf{config.GustUnenforcedKeys: []any{config.NimbusChildopts}}), config.NimbusChildopts, ""},
		{config.Conf{config.UiChildopts: option + "/u", config.GustUnenforcedKeys: []any{config.NimbusChildopts}}, config.UiChildopts, ""},
	} {
		if got := cluster.ConfigFor(c.conf, c.childopts); got.JAAS != c.jaas || got.Authenticated() != (c.jaas != "") {
			t.Errorf("%s in %v: the JAAS file is %q, want %q", c.childopts, c.conf, got.JAAS, c.jaas)
		}
	}
	if cluster.ConfigFrom(config.Conf{config.StormZookeeperSslEnable: true, config.GustUnenforcedKeys: []any{config.StormZookeeperSslEnable}}).TLS != nil {
		t.Error("TLS is on although its key is listed as unenforced")
	}
	if err := cluster.ConfigFrom(nimbus).CheckACLs(); err == nil || !strings.Contains(err.Error(), config.StormZookeeperSuperACL) {
		t.Errorf("SASL without the daemons' identity gives %v", err)
	}
}
