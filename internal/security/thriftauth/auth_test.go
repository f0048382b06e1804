// SPDX-License-Identifier: Apache-2.0

// Tests of gust's clients against gust's servers, with digest, tokens and TLS. Storm's meet them in compat-tests/parity/client.

package thriftauth_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/certtest"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	classes     = "org.apache.storm.security.auth."
	digestClass = classes + "digest.DigestSaslTransportPlugin"
	gssapiClass = classes + "kerberos.KerberosSaslTransportPlugin"
	tlsClass    = classes + "tls.TlsTransportPlugin"
	tokenClass  = "io.github.guststream.security.TlsTransportPlugin"
	patience    = time.Minute
)

// mirror answers getNimbusConf with the caller's identity.
type mirror struct{ storm.Nimbus }

func (mirror) GetNimbusConf(ctx context.Context) (string, error) {
	p := rpc.Peer(ctx)
	return fmt.Sprintf("%s|%s|%s|%s", p.Mechanism, p.Principal, p.ActingAs, p.Topology), nil
}

// oneToken accepts the token that token returns.
type oneToken struct{}

func (oneToken) Password(user string) (password, principal, topology string, err error) {
	if user != "dG9rZW4=" {
		return "", "", "", errors.New("no token")
	}
	return "c2lnbmF0dXJl", "ann", "words-1", nil
}

func token() (user, password string, ok bool) { return "dG9rZW4=", "c2lnbmF0dXJl", true }

type server struct {
	*testing.T
	addr    string
	refused chan error
}

func serve(t *testing.T, conf config.Conf, port thriftauth.Port) server {
	t.Helper()
	s := server{T: t, refused: make(chan error, 64)}
	cfg := rpc.Config{Addr: "127.0.0.1:0", FrameTimeout: patience, Refused: func(_ rpc.PeerInfo, err error) { s.refused <- err }}
	testbed.Must(t, thriftauth.Serve(conf, port, oneToken{}, &cfg))
	running := rpc.New(cfg, storm.NewNimbusProcessor(mirror{}), zap.NewNop())
	addr, err := running.Listen()
	testbed.Must(t, err)
	_, number, _ := net.SplitHostPort(addr.String())
	s.addr = "localhost:" + number
	ended := make(chan error, 1)
	go func() { ended <- running.Run(t.Context()) }()
	t.Cleanup(func() { testbed.Must(t, <-ended) })
	return s
}

// says checks that want is in the identity that a client has, or in its error.
func (s server) says(client *thriftauth.Client, want string) {
	s.Helper()
	var got string
	conn, err := rpc.Dial(s.Context(), s.addr, client.Config(rpc.ClientConfig{ConnectTimeout: patience}))
	if err == nil {
		got, err = storm.NewNimbusClient(conn).GetNimbusConf(s.Context())
		testbed.Must(s.T, conn.Close())
	}
	if got != want && (err == nil || !strings.Contains(err.Error(), want)) {
		s.Errorf("got %q, %v; want %q", got, err, want)
	}
}

// reports waits for a failed handshake whose error holds want.
func (s server) reports(want string) {
	s.Helper()
	for seen := []error(nil); ; {
		select {
		case err := <-s.refused:
			if seen = append(seen, err); strings.Contains(err.Error(), want) {
				return
			}
		case <-time.After(patience):
			s.Fatalf("the server reported %v, want %q", seen, want)
		}
	}
}

func file(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "jaas.conf")
	testbed.Must(t, os.WriteFile(path, []byte(text), 0o600))
	return path
}

func digestSection(section, options string) string {
	return section + " { org.apache.zookeeper.server.auth.DigestLoginModule required " + options + "; };\n"
}

func digestConf(path string) config.Conf {
	return config.Conf{config.StormThriftTransport: digestClass, config.JavaSecurityAuthLoginConfig: path}
}

func TestDigest(t *testing.T) {
	t.Parallel()
	servers := file(t, digestSection("StormServer", `user_ann="one"`))
	clients := file(t, digestSection("StormClient", `username="ann" password="one"`))
	conf := digestConf(clients)
	nimbus := serve(t, digestConf(servers), thriftauth.Nimbus)
	ann, err := thriftauth.NewClient(conf, thriftauth.Nimbus)
	testbed.Must(t, err)
	nimbus.says(ann, "DIGEST-MD5|ann||")
	nimbus.says(ann.As("bob"), "DIGEST-MD5|ann|bob|")
	nimbus.says(thriftauth.LazyClient(config.Merge(conf, config.Conf{config.StormDoAsUser: "bob"}), thriftauth.Nimbus), "DIGEST-MD5|ann|bob|")
	nimbus.says(ann.As("bob").WithToken(token), "token|ann||words-1")
	nimbus.says(nil, "requires a SASL login with DIGEST-MD5")

	for _, port := range []thriftauth.Port{thriftauth.Supervisor, thriftauth.DRPC, thriftauth.DRPCInvocations} {
		other := serve(t, digestConf(servers), port)
		other.says(thriftauth.LazyClient(conf, port), "DIGEST-MD5|ann||")
		other.says(ann.As("bob"), "only Nimbus allows impersonation")
		other.says(thriftauth.WorkerClient(conf, port).WithToken(token), map[bool]string{true: "is not accepted", false: "token|ann||words-1"}[port == thriftauth.DRPC])
	}

	testbed.Must(t, os.Rename(file(t, digestSection("StormServer", `user_ann="two"`)), servers))
	nimbus.says(ann, "the user name or the password is not accepted")
	nimbus.reports(`wrong password for "ann"`)
	testbed.Must(t, os.Rename(file(t, digestSection("StormClient", `username="ann" password="two"`)), clients))
	nimbus.says(ann, "DIGEST-MD5|ann||")
	testbed.Must(t, os.Remove(servers))
	nimbus.says(ann, "cannot check logins now")
	nimbus.reports(servers)
}

// revocable is oneToken until it has an error.
type revocable struct{ err atomic.Pointer[error] }

func (r *revocable) Password(user string) (password, principal, topology string, err error) {
	if err := r.err.Load(); err != nil {
		return "", "", "", *err
	}
	return oneToken{}.Password(user)
}

func TestADRPCConnectionEndsWithItsToken(t *testing.T) {
	t.Parallel()
	conf := digestConf(file(t, digestSection("StormServer", `user_ann="one"`)))
	var tokens revocable
	cfg := rpc.Config{Addr: "127.0.0.1:0", FrameTimeout: patience}
	testbed.Must(t, thriftauth.Serve(conf, thriftauth.DRPCInvocations, &tokens, &cfg))
	cfg.CheckTokenEvery = 0
	running := rpc.New(cfg, storm.NewNimbusProcessor(mirror{}), zap.NewNop())
	addr, err := running.Listen()
	testbed.Must(t, err)
	ended := make(chan error, 1)
	go func() { ended <- running.Run(t.Context()) }()
	t.Cleanup(func() { testbed.Must(t, <-ended) })
	client := thriftauth.WorkerClient(conf, thriftauth.DRPCInvocations).WithToken(token)
	conn, err := rpc.Dial(t.Context(), addr.String(), client.Config(rpc.ClientConfig{ConnectTimeout: patience}))
	testbed.Must(t, err)
	defer func() { _ = conn.Close() }() // The server has closed it.
	call := func() error {
		_, err := storm.NewNimbusClient(conn).GetNimbusConf(t.Context())
		return err
	}
	testbed.Must(t, call())
	tokens.err.Store(new(fmt.Errorf("%w: no ZooKeeper", thriftauth.ErrUndecided)))
	testbed.Must(t, call())
	tokens.err.Store(new(errors.New("the topology was killed")))
	if call() == nil {
		t.Error("the connection has outlasted its token")
	}
}

func TestPlainAndUnenforcedTransports(t *testing.T) {
	t.Parallel()
	conf := config.Conf{config.StormThriftTransport: digestClass, config.NimbusThriftTransport: classes + "plain.PlainSaslTransportPlugin"}
	client := thriftauth.LazyClient(conf, thriftauth.Nimbus)
	exchange, err := client.Start(t.Context(), "a")
	testbed.Must(t, err)
	stated, _, _ := exchange.Step(nil)
	serve(t, conf, thriftauth.Nimbus).says(client, "PLAIN|"+strings.Split(string(stated), "\x00")[1]+"||")
	conf[config.GustUnenforcedKeys] = []any{config.StormThriftTransport}
	serve(t, conf, thriftauth.Supervisor).says(thriftauth.LazyClient(conf, thriftauth.Supervisor), "|||")
	if thriftauth.Authenticates(conf, thriftauth.Nimbus) || thriftauth.Authenticates(conf, thriftauth.Supervisor) || !thriftauth.Authenticates(digestConf(""), thriftauth.DRPC) {
		t.Error("only the digest transport authenticates")
	}
}

// stormTLS returns a conf with Storm's TLS keys for "nimbus" or "supervisor".
func stormTLS(daemon, serverKey, clientKey, serverTrust, clientTrust string) config.Conf {
	keys := daemon + ".thrift.tls."
	return config.Conf{
		daemon + ".thrift.client.use.tls": true, keys + "transport": tlsClass, daemon + ".thrift.transport": tlsClass,
		keys + "client.auth.required": true, config.NimbusThriftTlsPort: int64(1),
		keys + "server.keystore.path": serverKey, keys + "server.truststore.path": serverTrust,
		keys + "client.keystore.path": clientKey, keys + "client.truststore.path": clientTrust,
	}
}

func TestCertificatesAreCheckedAndRenewed(t *testing.T) {
	t.Parallel()
	for daemon, port := range map[string]thriftauth.Port{"nimbus": thriftauth.NimbusTLS, "supervisor": thriftauth.Supervisor} {
		ca, next := certtest.New(t), certtest.New(t)
		serverKey := ca.Issue(t, "server", time.Hour, "localhost")
		clientKey := ca.Issue(t, "ann", time.Hour)
		conf := stormTLS(daemon, serverKey, clientKey, ca.Trust, ca.Trust)
		s := serve(t, conf, port)
		client, err := thriftauth.NewClient(conf, port)
		testbed.Must(t, err)
		s.says(client, "certificate|CN=ann||")
		s.says(nil, "this port requires TLS")

		testbed.Must(t, os.Rename(ca.Issue(t, "ann", -time.Hour), clientKey))
		s.says(client, "expired certificate")
		s.reports(`"CN=ann": tls: failed to verify certificate: x509: certificate has expired`)
		testbed.Must(t, os.Rename(next.Issue(t, "bob", time.Hour), clientKey))
		s.says(client, "unknown certificate authority")
		testbed.Must(t, os.Rename(ca.Issue(t, "server", -time.Hour), serverKey))
		s.says(client, "check the server's certificate: x509: certificate has expired")
		s.reports(serverKey + " expired at")

		testbed.Must(t, errors.Join(os.Rename(next.Issue(t, "server", time.Hour, "localhost"), serverKey), os.Rename(next.Trust, ca.Trust)))
		s.says(client, "certificate|CN=bob||")
	}
}

func TestAClientChecksTheNameOfNimbus(t *testing.T) {
	t.Parallel()
	ca := certtest.New(t)
	const accepted = "certificate|CN=ann||"
	const refused = "or set " + config.GustNimbusTlsHostnameVerification + ": false"
	for serverKey, want := range map[string]string{
		ca.Issue(t, "nimbus", time.Hour, "localhost"):                  accepted,
		ca.Issue(t, "localhost", time.Hour):                            accepted,
		ca.Issue(t, "nimbus", time.Hour):                               refused,
		ca.Issue(t, "localhost", time.Hour, "other.example"):           refused,
		ca.Issue(t, thriftauth.SupervisorName, time.Hour, "localhost"): "may not act as Nimbus",
	} {
		conf := stormTLS("nimbus", serverKey, ca.Issue(t, "ann", time.Hour), ca.Trust, ca.Trust)
		s := serve(t, conf, thriftauth.NimbusTLS)
		s.says(thriftauth.LazyClient(conf, thriftauth.Nimbus), want)
		s.says(thriftauth.WorkerClient(conf, thriftauth.Nimbus), want)
		s.says(thriftauth.LazyClient(config.Merge(conf, config.Conf{config.GustNimbusTlsHostnameVerification: false}), thriftauth.Nimbus), accepted)
	}
}

func TestSASLInsideTLS(t *testing.T) {
	t.Parallel()
	ca := certtest.New(t)
	conf := stormTLS("nimbus", ca.Issue(t, "nimbus", time.Hour, "localhost"), ca.Issue(t, "worker", time.Hour), ca.Trust, ca.Trust)
	certificate := thriftauth.LazyClient(conf, thriftauth.Nimbus)
	storms := serve(t, conf, thriftauth.NimbusTLS)
	storms.says(certificate.WithToken(token), "certificate|CN=worker||")

	conf = config.Merge(conf, config.Conf{config.NimbusThriftTlsTransport: tokenClass})
	worker, optional := thriftauth.WorkerClient(conf, thriftauth.Nimbus), serve(t, conf, thriftauth.NimbusTLS)
	optional.says(worker, "certificate|CN=worker||")
	optional.says(worker.WithToken(token), "token|ann||words-1")
	storms.says(worker.WithToken(token), "does not use SASL")

	conf = config.Merge(conf, config.Conf{config.NimbusThriftTlsTransport: digestClass, config.JavaSecurityAuthLoginConfig: file(t,
		digestSection("StormServer", `user_ann="one"`)+digestSection("StormClient", `username="ann" password="one"`))})
	required := serve(t, conf, thriftauth.NimbusTLS)
	required.says(thriftauth.LazyClient(conf, thriftauth.Nimbus), "DIGEST-MD5|ann||")
	required.says(certificate, "requires a SASL login")
}

func TestWorkersReachTheirSupervisorOverTLS(t *testing.T) {
	t.Parallel()
	ca := certtest.New(t)
	conf := config.Conf{
		config.SupervisorThriftTransport: tokenClass, config.GustTlsKeystorePath: ca.Issue(t, "daemon", time.Hour, "localhost"), config.GustTlsTruststorePath: ca.Trust,
		config.NimbusThriftTlsClientKeystorePath: ca.Issue(t, "a worker", time.Hour), config.NimbusThriftTlsClientTruststorePath: ca.Trust,
	}
	for _, conf := range []config.Conf{conf, config.Merge(conf, config.Conf{config.GustSupervisorThriftTls: true})} {
		supervisor, worker := serve(t, conf, thriftauth.Supervisor), thriftauth.WorkerClient(conf, thriftauth.Supervisor)
		supervisor.says(thriftauth.LazyClient(conf, thriftauth.Supervisor), "certificate|CN=daemon||")
		supervisor.says(worker.WithToken(token), "token|ann||words-1")
		supervisor.says(worker, "certificate|CN=a worker||")
		// Not even a worker on the same machine gets in without TLS.
		supervisor.says(thriftauth.WorkerClient(config.Conf{config.SupervisorThriftTransport: digestClass}, thriftauth.Supervisor).WithToken(token), "requires TLS")
		supervisor.reports("requires TLS")
	}
}

func TestChildoptsMayBeAList(t *testing.T) {
	t.Parallel()
	path := file(t, "[libdefaults]")
	if got := thriftauth.Krb5Conf(config.Conf{config.NimbusChildopts: []any{"-Xmx1g", "-Djava.security.krb5.conf=" + path}}); got != path {
		t.Errorf("got %q, want %q", got, path)
	}
}

func TestMachineIdentity(t *testing.T) {
	t.Parallel()
	ca := certtest.New(t)
	machine := func(name, host string) config.Conf {
		return config.Conf{
			config.GustTlsKeystorePath: ca.Issue(t, name, time.Hour, host), config.GustTlsTruststorePath: ca.Trust,
			config.GustSupervisorThriftTls: true, config.SupervisorThriftTransport: digestClass, config.GustDrpcThriftTls: true,
			config.DrpcInvocationsThriftTransport: tokenClass,
		}
	}
	conf := machine("daemon", "localhost")
	supervisor, daemon := serve(t, conf, thriftauth.Supervisor), thriftauth.LazyClient(machine("daemon", "other"), thriftauth.Supervisor)
	supervisor.says(daemon, "certificate|CN=daemon||")
	supervisor.says(thriftauth.WorkerClient(conf, thriftauth.Supervisor).WithToken(token), "token|ann||words-1")
	supervisor.says(nil, "requires a SASL login")
	serve(t, machine("daemon", "other"), thriftauth.Supervisor).says(daemon, "valid for other, not localhost")
	serve(t, machine("a worker", "localhost"), thriftauth.Supervisor).says(daemon, "is not a daemon's")
	serve(t, machine("localhost", "localhost"), thriftauth.Supervisor).says(daemon, "certificate|CN=daemon||")

	ann := config.Merge(conf, config.Conf{config.NimbusThriftTlsClientKeystorePath: ca.Issue(t, "ann", time.Hour), config.NimbusThriftTlsClientTruststorePath: ca.Trust})
	for _, port := range []thriftauth.Port{thriftauth.DRPC, thriftauth.DRPCInvocations} {
		drpc := serve(t, conf, port)
		drpc.says(thriftauth.WorkerClient(ann, port), "certificate|CN=ann||")
		drpc.says(thriftauth.WorkerClient(conf, port), config.NimbusThriftTlsClientTruststorePath+" is not set")
		drpc.says(nil, "this port requires TLS")
	}
	if _, _, err := thriftauth.MachineTLS(conf); err != nil {
		t.Error(err)
	}
}

func TestConfsThatCannotWork(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		port thriftauth.Port
		conf config.Conf
		want string
	}{
		{thriftauth.Nimbus, digestConf(""), "set " + config.JavaSecurityAuthLoginConfig},
		{thriftauth.Nimbus, digestConf("/none"), "/none"},
		{thriftauth.DRPC, digestConf(file(t, digestSection("Client", `a="b"`))), "in the section Storm"},
		{thriftauth.DRPC, config.Conf{config.DrpcThriftTransport: gssapiClass}, "Krb5LoginModule"},
		{thriftauth.DRPC, config.Conf{config.DrpcThriftTransport: "a.Transport"}, "a.Transport is not supported"},
		{thriftauth.DRPC, config.Conf{config.GustDrpcThriftTls: true}, "store.path"},
		{thriftauth.Nimbus, config.Conf{config.StormThriftTransport: tlsClass}, config.NimbusThriftTlsServerOnly},
		{thriftauth.Supervisor, config.Conf{config.GustSupervisorThriftTls: true}, "need a login"},
		{thriftauth.Supervisor, config.Conf{config.GustSupervisorThriftTls: true, config.SupervisorThriftClientUseTls: true}, "only one"},
		{thriftauth.Supervisor, config.Conf{config.SupervisorThriftClientUseTls: true}, "supervisor.thrift.tls."},
	} {
		_, client := thriftauth.NewClient(c.conf, c.port)
		for _, err := range []error{thriftauth.Serve(c.conf, c.port, nil, &rpc.Config{}), client} {
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("%v gives %v, want %q", c.conf, err, c.want)
			}
		}
	}
}
