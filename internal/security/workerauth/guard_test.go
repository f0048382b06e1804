// SPDX-License-Identifier: Apache-2.0

// This file tests the two sides of a Guard with each other, and with clients that break the exchange.

package workerauth

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/identity/sasl"
	"github.com/gust-stream/gust/internal/testbed/pkitest"
	"github.com/gust-stream/gust/messaging/frame"
)

func secret(payload string) config.Conf {
	return config.Conf{config.StormMessagingNettyAuthentication: true, config.StormZookeeperTopologyAuthPayload: payload, config.TopologyName: "words"}
}

func guardOf(t *testing.T, conf config.Conf) Guard {
	t.Helper()
	g, err := New(conf)
	if err != nil {
		t.Fatal(err)
	}
	return g
}

// connect runs both sides over TCP, and sends a byte in each direction. It returns the errors of both.
func connect(t *testing.T, client, server Guard) error {
	t.Helper()
	ln, err := new(net.ListenConfig).Listen(t.Context(), "tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = ln.Close() }()
	side := func(secure Secure, raw net.Conn, err error) error {
		if err != nil {
			return err
		}
		defer func() { _ = raw.Close() }()
		conn, err := secure(raw)
		if err != nil {
			return err
		}
		got := []byte{0}
		_, _ = conn.Write([]byte{42}) // the read reports a failure
		if _, err := io.ReadFull(conn, got); err != nil || got[0] != 42 {
			return fmt.Errorf("read %v after the handshake: %w", got, err)
		}
		return nil
	}
	served := make(chan error)
	go func() {
		raw, err := ln.Accept()
		served <- side(server.Server, raw, err)
	}()
	raw, err := new(net.Dialer).DialContext(t.Context(), "tcp", ln.Addr().String())
	return errors.Join(side(client.Client, raw, err), <-served)
}

func TestWhoMayConnect(t *testing.T) {
	ca := pkitest.New(t)
	good, expired := ca.Must(t, "worker", pkitest.Valid).Workers(), ca.Must(t, "old", pkitest.Expired).Workers()
	foreign := pkitest.Stores{Key: pkitest.New(t).Must(t, "worker", pkitest.Valid).Key, Trust: ca.Trust}.Workers()
	with := func(protocol string, ciphers ...any) config.Conf {
		return config.Merge(good, config.Conf{config.StormMessagingNettyTlsSslProtocols: protocol, config.StormMessagingNettyTlsCiphers: ciphers})
	}
	both, version12 := config.Merge(good, secret("a:b")), with("TLSv1.2", "TLS_ECDHE_ECDSA_WITH_AES_256_GCM_SHA384")
	for name, c := range map[string]struct {
		client, server config.Conf
		want           string // "" for success
	}{
		"the secret":            {secret("a:b"), secret("a:b"), ""},
		"TLS":                   {good, good, ""},
		"both":                  {both, both, ""},
		"TLS 1.2":               {version12, version12, ""},
		"a wrong secret":        {secret("a:c"), secret("a:b"), "the client does not know this topology's secret"},
		"a wrong secret in TLS": {config.Merge(good, secret("a:c")), both, "did not accept this topology's secret"},
		"an expired client":     {expired, good, "expired"},
		"an expired server":     {good, expired, "expired"},
		"a foreign client":      {foreign, good, "certificate"},
		"a foreign server":      {good, foreign, "unknown authority"},
		"plain against TLS":     {secret("a:b"), both, "storm.messaging.netty.tls.enable is on: TLS handshake: the other end does not use TLS"},
		"TLS against plain":     {both, secret("a:b"), errTLS.Error()},
		"another version":       {version12, good, "version"},
		"an unlisted cipher":    {with("TLSv1.3", "TLS_AES_256_GCM_SHA384"), good, "does not list"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			err := connect(t, guardOf(t, c.client), guardOf(t, c.server))
			if (err == nil) != (c.want == "") || !strings.Contains(fmt.Sprint(err), c.want) {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}

func TestALoginIsValidOnlyOnItsOwnConnection(t *testing.T) {
	stores := pkitest.New(t).Must(t, "worker", pkitest.Valid).Workers()
	for _, protocol := range []string{"TLSv1.2", "TLSv1.3"} {
		stores[config.StormMessagingNettyTlsSslProtocols] = protocol
		worker, proxy := guardOf(t, config.Merge(stores, secret("a:b"))), guardOf(t, stores)
		if err := connect(t, worker, worker); err != nil {
			t.Fatal(err)
		}
		// The proxy has the certificate but not the secret, and copies the bytes between two connections.
		admitted := errors.New("the worker was not reached")
		target := Guard{Server: func(raw net.Conn) (net.Conn, error) {
			_, admitted = worker.Server(raw)
			return nil, io.EOF
		}}
		_ = connect(t, worker, Guard{Server: func(raw net.Conn) (net.Conn, error) {
			front, err := proxy.Server(raw)
			if err != nil {
				return nil, err
			}
			return nil, connect(t, Guard{Client: func(raw net.Conn) (net.Conn, error) {
				back, err := proxy.Client(raw)
				if err == nil {
					go func() { _, _ = io.Copy(back, front) }()
					_, _ = io.Copy(front, back)
				}
				return nil, io.EOF
			}}, target)
		}})
		if !strings.Contains(fmt.Sprint(admitted), "another TLS connection") {
			t.Errorf("%s: the worker answers a relayed login with %v", protocol, admitted)
		}
	}
}

func TestRenewedStoresAreUsed(t *testing.T) {
	ca := pkitest.New(t)
	g := guardOf(t, ca.Must(t, "worker", pkitest.Expired).Workers())
	if connect(t, g, g) == nil {
		t.Fatal("an expired certificate was accepted")
	}
	ca.Must(t, "worker", pkitest.Valid)
	if err := connect(t, g, g); err != nil {
		t.Error(err)
	}
}

func TestIncompleteSettingsAreRefused(t *testing.T) {
	good := pkitest.New(t).Must(t, "worker", pkitest.Valid).Workers()
	for want, conf := range map[string]config.Conf{
		"has no secret":                  secret(""),
		"tls.truststore.path is not set": config.Merge(good, config.Conf{config.StormMessagingNettyTlsTruststorePath: ""}),
		"must be TLSv1.2 or TLSv1.3":     config.Merge(good, config.Conf{config.StormMessagingNettyTlsSslProtocols: "TLSv1"}),
		"names no cipher suite":          config.Merge(good, config.Conf{config.StormMessagingNettyTlsCiphers: "TLS_RSA_WITH_RC4_128_SHA"}),
	} {
		if _, err := New(conf); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q", err, want)
		}
	}
	if g := guardOf(t, config.Conf{}); g.Client != nil || g.Server != nil {
		t.Error("a topology without protection has a handshake")
	}
}

const request = "\xff\x36"

func TestAnExchangeThatGoesWrong(t *testing.T) {
	for input, want := range map[string]string{
		"":                                    os.ErrDeadlineExceeded.Error(),
		request + "\xfe\x0c\x00\x00\x01\x00a": os.ErrDeadlineExceeded.Error(),
		request + "\xfe\x0c\x7f\xff\xff\xff":  "a SASL token of 2147483647 bytes",
		request + "\x00\x02\x00\x00\x00\x01a": "code 2 before it has authenticated",
		"\x00\x02\x00\x00\x00\x01a":           "code 2 before it has authenticated",
	} {
		synctest.Test(t, func(t *testing.T) {
			here, there := net.Pipe()
			defer func() { _ = here.Close() }()
			go func() { _, _ = io.WriteString(there, input) }()
			go func() { _, _ = io.Copy(io.Discard, there) }()
			if _, err := guardOf(t, secret("a:b")).Server(here); !strings.Contains(fmt.Sprint(err), want) {
				t.Errorf("%q: got %v, want %q", input, err, want)
			}
		})
	}
}

// FuzzExchange checks that no recorded input authenticates either side, since both choose a nonce.
func FuzzExchange(f *testing.F) {
	challenge := frame.Append(nil, frame.SASL, []byte(`realm="default",nonce="abc",charset=utf-8,algorithm=md5-sess`))
	f.Add(frame.Append([]byte(request), frame.SASL, []byte(`username="a",realm="default",nonce="abc",digest-uri="null/default",response=00`)))
	f.Add(frame.AppendControl(frame.Append(challenge, frame.SASL, []byte("rspauth=00")), frame.SASLComplete))
	f.Add(frame.AppendControl(frame.Append(nil, frame.Status, []byte("status")), frame.SASLComplete))
	f.Fuzz(func(t *testing.T, input []byte) {
		recorded := func() io.ReadWriter {
			return struct {
				io.Reader
				io.Writer
			}{bytes.NewReader(input), io.Discard}
		}
		password := func(user string) (string, string, error) { return "secret", user, nil }
		if admit(recorded(), sasl.DigestServer(digestService, digestHost, password)) == nil {
			t.Error("the server has accepted a client")
		}
		if login(recorded(), sasl.DigestClient(digestService, digestHost, "user", "secret", "")) == nil {
			t.Error("the client has accepted a server")
		}
	})
}
