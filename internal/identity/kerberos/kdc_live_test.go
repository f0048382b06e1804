// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file tests logins against MIT's KDC.

package kerberos

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/identity/jaas"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kdctest"
)

const nimbus = "storm/localhost"

func keytabLogin(t *testing.T, conf, keytab, principal string) *Login {
	t.Helper()
	l, err := NewLogin(jaas.Entry{Options: map[string]string{"useKeyTab": "true", "keyTab": keytab, "principal": principal}}, conf)
	testbed.Must(t, err)
	return l
}

func cacheLogin(t *testing.T, conf, cache string) *Login {
	t.Helper()
	l, err := NewLogin(jaas.Entry{Options: map[string]string{"useTicketCache": "true", "ticketCache": cache, "renewTGT": "true"}}, conf)
	testbed.Must(t, err)
	return l
}

func acceptorOf(t *testing.T, keytab, principal string) *Acceptor {
	t.Helper()
	a, err := NewAcceptor(keytab, principal)
	testbed.Must(t, err)
	return a
}

// connect logs in to storm/localhost, and checks who the server sees.
func connect(ctx context.Context, l *Login, a *Acceptor) error {
	client, err := l.GSSAPI(ctx, "storm", "localhost", l.Principal())
	if err != nil {
		return err
	}
	identity, err := converse(client, a.GSSAPI())
	if err == nil && (identity.Principal != l.Principal() || identity.ActingAs != "") {
		return fmt.Errorf("the server sees %+v", identity)
	}
	return err
}

func ahead(by time.Duration) func() time.Time { return func() time.Time { return time.Now().Add(by) } }

// editConf writes a copy of a KDC's krb5.conf with replacements.
func editConf(t *testing.T, k *kdctest.KDC, oldNew ...string) string {
	t.Helper()
	text, err := os.ReadFile(k.Conf)
	testbed.Must(t, err)
	return write(t, t.TempDir()+"/krb5.conf", strings.NewReplacer(oldNew...).Replace(string(text)))
}

func TestLogins(t *testing.T) {
	t.Parallel()
	k, ctx := kdctest.Start(t), t.Context()
	a, l := acceptorOf(t, k.Keytab(t, nimbus, "HTTP/localhost"), "*"), keytabLogin(t, k.Conf, k.Keytab(t, "ann"), "")
	var clients sync.WaitGroup
	for range 8 {
		clients.Go(func() {
			if err := connect(ctx, l, a); err != nil || l.Principal() != "ann@GUST.TEST" {
				t.Error(l.Principal(), err)
			}
		})
	}
	clients.Wait()
	testbed.Must(t, k.Admin("addprinc -randkey -requires_preauth plain"), k.Admin("modprinc -requires_preauth "+nimbus),
		connect(ctx, keytabLogin(t, k.Conf, k.Keytab(t, "plain"), "plain"), a))

	header, err := l.Negotiate(ctx, "LOCALHOST")
	testbed.Must(t, err)
	_, _, err = a.Negotiate(headerToken(t, header))
	testbed.Must(t, err)
	_, _, err = a.Negotiate(headerToken(t, header))
	wantError(t, err, "is a replay")

	_, err = l.GSSAPI(ctx, "storm", "127.0.0.1", "")
	wantError(t, err, "does not know the service principal storm/127.0.0.1@GUST.TEST")
	gone := keytabLogin(t, k.Conf, k.Keytab(t, "gone"), "gone")
	testbed.Must(t, k.Admin("delprinc gone"))
	wantError(t, connect(ctx, gone, a), "does not know the client gone@GUST.TEST")
	testbed.Must(t, k.Admin("addprinc -randkey -e arcfour-hmac:normal old/localhost"))
	_, err = l.GSSAPI(ctx, "old", "localhost", "")
	if err == nil { // the KDC may pair an RC4 ticket with an AES session key
		_, err = NewAcceptor(k.Keytab(t, "old/localhost"), "old/localhost")
	}
	wantError(t, err, "RC4")

	// A ticket cache may appear, change its owner, and disappear.
	path := t.TempDir() + "/cache"
	cached := cacheLogin(t, k.Conf, "FILE:"+path)
	wantError(t, connect(ctx, cached, a), "run kinit")
	for _, user := range []string{"ann", "bob"} {
		testbed.Must(t, os.Rename(k.Cache(t, user), path), connect(ctx, cached, a))
		if cached.Principal() != user+"@GUST.TEST" {
			t.Errorf("%s is logged in as %s", user, cached.Principal())
		}
	}
	testbed.Must(t, os.Remove(path))
	wantError(t, connect(ctx, cached, a), "run kinit")
}

func TestClocksAndExpiry(t *testing.T) {
	t.Parallel()
	k, ctx := kdctest.Start(t), t.Context()
	a, keytab := acceptorOf(t, k.Keytab(t, nimbus), nimbus), k.Keytab(t, "ann")
	l := keytabLogin(t, k.Conf, keytab, "ann")
	l.kdc.now = ahead(time.Hour)
	wantError(t, connect(ctx, l, a), "differs from the KDC's by")
	l.kdc.now, a.now = time.Now, ahead(time.Hour)
	wantError(t, connect(ctx, l, a), "differs from the server's by")

	// The server refuses an expired ticket even from a client that would send it.
	a.now = ahead(11 * time.Hour)
	_, _, err := a.Negotiate(firstToken(t, l.held[nimbus].ticket, a.now()))
	wantError(t, err, "expired at")
	a.now = time.Now

	// A keytab outlasts its tickets, and a ticket cache does not.
	cached := cacheLogin(t, k.Conf, k.Cache(t, "ann", "-l", "3s"))
	testbed.Must(t, k.Admin("modprinc -maxlife 5s ann"))
	l = keytabLogin(t, k.Conf, keytab, "ann")
	testbed.Must(t, connect(ctx, l, a))
	first := l.granting
	testbed.Must(t, testbed.Await(ctx, "the ticket's end", 50*time.Millisecond, func() (bool, error) { return time.Now().After(first.end), nil }))
	testbed.Must(t, connect(ctx, l, a))
	if !l.granting.end.After(first.end) {
		t.Error("the login still has the expired ticket")
	}
	wantError(t, connect(ctx, cached, a), "expired at")

	// A renewable ticket is renewed after half of its lifetime.
	cached = cacheLogin(t, k.Conf, k.Cache(t, "bob", "-l", "4m", "-r", "1d"))
	testbed.Must(t, connect(ctx, cached, a))
	first, cached.kdc.now = cached.granting, ahead(3*time.Minute)
	testbed.Must(t, testbed.Await(ctx, "the next second", 50*time.Millisecond, func() (bool, error) { return time.Until(first.end) < 239*time.Second, nil }))
	testbed.Must(t, connect(ctx, cached, a))
	if !cached.granting.end.After(first.end) {
		t.Error("the ticket is not renewed")
	}
}

func TestRotatedKeytabs(t *testing.T) {
	t.Parallel()
	k, ctx := kdctest.Start(t), t.Context()
	serverKeys, clientKeys := k.Keytab(t, nimbus), k.Keytab(t, "ann")
	a, outdated := acceptorOf(t, serverKeys, nimbus), acceptorOf(t, k.Keytab(t, nimbus), nimbus)
	before, after := keytabLogin(t, k.Conf, clientKeys, "ann"), keytabLogin(t, k.Conf, clientKeys, "ann")
	stale := keytabLogin(t, k.Conf, k.Keytab(t, "ann"), "ann")
	testbed.Must(t, connect(ctx, before, a))
	k.Rotate(t, serverKeys, nimbus)
	k.Rotate(t, clientKeys, "ann")
	testbed.Must(t, connect(ctx, before, a), connect(ctx, after, a))
	wantError(t, connect(ctx, after, outdated), "export the keytab of storm/localhost@GUST.TEST again")
	wantError(t, connect(ctx, stale, a), "does not have the principal's current key")

	// Without the old key the old ticket fails, and its client soon replaces it.
	testbed.Must(t, k.Admin("ktremove -k "+serverKeys+" "+nimbus+" old"))
	wantError(t, connect(ctx, before, a), "no key in the server's keytab")
	before.kdc.now = ahead(2 * doubtDelay)
	testbed.Must(t, connect(ctx, before, a))
}

func TestAWrongKeytabLocksNoAccount(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir())
	k, ctx := kdctest.Start(t), t.Context()
	outdated, current := k.Keytab(t, "ann"), k.Keytab(t, "ann")
	k.Rotate(t, current, "ann")
	testbed.Must(t, k.Admin("addpol -maxfailure 4 strict"), k.Admin("modprinc -policy strict ann"))
	wantFailures := func(count int) {
		t.Helper()
		said, err := k.Run("kadmin.local", "-q", "getprinc ann")
		testbed.Must(t, err)
		if !strings.Contains(said, fmt.Sprintln("Failed password attempts:", count)) {
			t.Fatalf("want %d failed attempts:\n%s", count, said)
		}
	}
	var l *Login
	for range 10 { // as after restarts of a daemon
		l = keytabLogin(t, k.Conf, outdated, "ann")
		wantError(t, l.Check(ctx), "does not have the principal's current key")
	}
	wantFailures(1)

	testbed.Must(t, os.Chtimes(outdated, time.Time{}, time.Now().Add(time.Second)))
	wantError(t, l.Check(ctx), "replaced or touched")
	wantFailures(2)

	t.Setenv("TMPDIR", os.DevNull) // no file can be written
	l.kdc.now = ahead(time.Hour)
	for range 3 {
		wantError(t, l.Check(ctx), "replaced or touched")
	}
	wantFailures(3)

	l.kdc.now = time.Now
	testbed.Must(t, os.Rename(current, outdated), l.Check(ctx))
}

func TestRealms(t *testing.T) {
	t.Parallel()
	home, other, ctx := kdctest.Start(t), kdctest.StartRealm(t, "OTHER.TEST"), t.Context()
	a, keytab := acceptorOf(t, home.Keytab(t, nimbus), nimbus), other.Keytab(t, "ann", nimbus)
	wantError(t, connect(ctx, keytabLogin(t, other.Conf, keytab, "ann"), a), `the ticket is for "storm/localhost@OTHER.TEST"`)
	wantError(t, connect(ctx, keytabLogin(t, home.Conf, keytab, "ann@OTHER.TEST"), a), `no KDC is known for the realm "OTHER.TEST"`)

	both := editConf(t, other, "[realms]", "[domain_realm]\nlocalhost = GUST.TEST\n[realms]\nGUST.TEST = {\nkdc = "+home.Addr+"\n}")
	l := keytabLogin(t, both, keytab, "ann")
	wantError(t, connect(ctx, l, a), "the realm OTHER.TEST has no trust with the realm GUST.TEST")
	const trust = "addprinc -pw shared krbtgt/GUST.TEST@OTHER.TEST"
	testbed.Must(t, home.Admin(trust), other.Admin(trust), connect(ctx, l, a))
	if l.Principal() != "ann@OTHER.TEST" {
		t.Error(l.Principal())
	}
}

func TestKDCThatIsDown(t *testing.T) {
	t.Parallel()
	k, ctx := kdctest.Start(t), t.Context()
	a, keytab := acceptorOf(t, k.Keytab(t, nimbus), nimbus), k.Keytab(t, "ann")
	silent, err := net.Listen("tcp", "127.0.0.1:0") // the kernel accepts connections, and nobody answers
	testbed.Must(t, err)
	defer func() { testbed.Must(t, silent.Close()) }()
	running := keytabLogin(t, editConf(t, k, "kdc = "+k.Addr, "kdc = "+silent.Addr().String()+"\nkdc = "+k.Addr), keytab, "ann")
	testbed.Must(t, connect(ctx, running, a))
	wantError(t, connect(ctx, keytabLogin(t, editConf(t, k, k.Addr, silent.Addr().String()), keytab, "ann"), a), "no answer in time")

	overUDP, err := endpoint{"udp", k.Addr}.ask(ctx, mustRequest(t))
	if err != nil || tagOf(overUDP) != tagError {
		t.Errorf("over UDP: %x, %v", overUDP, err)
	}

	k.Stop()
	fresh := keytabLogin(t, k.Conf, keytab, "ann")
	err = connect(ctx, fresh, a)
	if wantError(t, err, "no KDC of the realm GUST.TEST answers"); !errors.Is(err, ErrNoKDC) {
		t.Error("the error is not ErrNoKDC")
	}
	running.kdc.now, a.now = ahead(9*time.Hour), ahead(9*time.Hour) // the ticket is due, but still valid
	testbed.Must(t, connect(ctx, running, a))
	k.Restart(t)
	a.now = time.Now
	testbed.Must(t, connect(ctx, fresh, a))
}

// mustRequest encodes a request for a ticket of ann, without a proof.
func mustRequest(t *testing.T) []byte {
	t.Helper()
	body, err := encode(0, kdcRequestBody{
		Options: flagBits(), Client: parseName("ann").wire(), Realm: "GUST.TEST", Server: grantingService("GUST.TEST", "").wire(),
		Till: time.Now().Add(time.Hour).UTC(), Nonce: 1, Types: aesTypes(),
	})
	testbed.Must(t, err)
	request, err := encode(tagASRequest, kdcRequest{Version: protocolVersion, Type: tagASRequest, Body: rawField(4, body)})
	testbed.Must(t, err)
	return request
}
