// SPDX-License-Identifier: Apache-2.0

// This file tests the server's checks with tickets that the test issues itself, and fuzzes the decoders.

package kerberos

import (
	"bytes"
	"encoding/base64"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/oiweiwei/gokrb5.fork/v9/crypto"
	"github.com/oiweiwei/gokrb5.fork/v9/iana/etypeID"
	"github.com/oiweiwei/gokrb5.fork/v9/iana/keyusage"
	"github.com/oiweiwei/gokrb5.fork/v9/keytab"
	"github.com/oiweiwei/gokrb5.fork/v9/types"

	"github.com/gust-stream/gust/internal/identity/sasl"
	"github.com/gust-stream/gust/internal/testbed"
)

func wantError(tb testing.TB, err error, text string) {
	tb.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		tb.Errorf("the error is %v, want %q", err, text)
	}
}

func write(tb testing.TB, path, text string) string {
	tb.Helper()
	testbed.Must(tb, os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600))
	return path
}

func filledKey(fill byte) types.EncryptionKey {
	return types.EncryptionKey{KeyType: etypeID.AES256_CTS_HMAC_SHA1_96, KeyValue: bytes.Repeat([]byte{fill}, 32)}
}

// keytabWith returns a keytab with one key of HTTP/host@R.
func keytabWith(tb testing.TB, k types.EncryptionKey) string {
	tb.Helper()
	table := keytab.New()
	testbed.Must(tb, table.AddEntry("HTTP/host", "R", "", time.Now(), 1, etypeID.RC4_HMAC)) // the type whose key is cheapest to derive
	table.Entries[0].Key = k
	data, err := table.Marshal()
	testbed.Must(tb, err)
	return string(data)
}

// testAcceptor returns a server whose clock stands still.
func testAcceptor(tb testing.TB) *Acceptor {
	tb.Helper()
	a, err := NewAcceptor(write(tb, filepath.Join(tb.TempDir(), "keytab"), keytabWith(tb, filledKey('k'))), "HTTP/*")
	testbed.Must(tb, err)
	a.now = func() time.Time { return time.Unix(1_800_000_000, 0).UTC() }
	return a
}

// issue makes a ticket for testAcceptor that is valid for the hour before end.
func issue(tb testing.TB, client, server string, end time.Time) *ticket {
	tb.Helper()
	t := &ticket{client: parseName(client), server: parseName(server), key: filledKey('s'), refresh: end, end: end}
	part, err := seal(tagTicketPart, ticketPart{
		Flags: flagBits(), Key: t.key, Realm: t.client.realm, Client: t.client.wire(), Transited: rawField(4, []byte{0x30, 0}),
		AuthTime: end.Add(-time.Hour), End: end,
	}, filledKey('k'), keyusage.KDC_REP_TICKET)
	testbed.Must(tb, err)
	t.encoded, err = encode(tagTicket, sealedTicket{protocolVersion, t.server.realm, t.server.wire(), part})
	testbed.Must(tb, err)
	return t
}

func firstToken(tb testing.TB, t *ticket, now time.Time) []byte {
	tb.Helper()
	token, _, err := t.initiate(now)
	testbed.Must(tb, err)
	return token
}

// converse runs an exchange to its end.
func converse(client sasl.Client, server sasl.Server) (sasl.Identity, error) {
	var challenge []byte
	for {
		response, _, err := client.Step(challenge)
		if err != nil {
			return server.Identity(), err
		}
		var done bool
		if challenge, done, err = server.Step(response); done || err != nil {
			return server.Identity(), err
		}
	}
}

func headerToken(tb testing.TB, header string) []byte {
	tb.Helper()
	token, err := base64.StdEncoding.DecodeString(strings.TrimPrefix(header, "Negotiate "))
	testbed.Must(tb, err)
	return token
}

func TestExchange(t *testing.T) {
	t.Parallel()
	a := testAcceptor(t)
	newClient := func(authzid string) *gssClient {
		return &gssClient{login: &Login{kdc: kdcClient{now: a.now}}, ticket: issue(t, `zoë/a\/b@R`, "http/HOST@R", a.now()), authzid: authzid}
	}
	for authzid, actingAs := range map[string]string{"": "", `zoë/a\/b@R`: "", "bob": "bob"} {
		if got, err := converse(newClient(authzid), a.GSSAPI()); err != nil || got != (sasl.Identity{Principal: `zoë/a\/b@R`, ActingAs: actingAs}) {
			t.Errorf("authzid %q: %+v, %v", authzid, got, err)
		}
	}
	// A valid ticket is not enough, and the server's own token does not pass for the client's.
	server := a.GSSAPI()
	offer, done, err := server.Step(firstToken(t, newClient("").ticket, a.now()))
	testbed.Must(t, err)
	_, _, err = server.Step(offer)
	if wantError(t, err, "not signed"); done || server.Identity() != (sasl.Identity{}) {
		t.Errorf("the client counts as %+v", server.Identity())
	}
}

func TestTicketForAnAlias(t *testing.T) {
	t.Parallel()
	a := testAcceptor(t)
	token := firstToken(t, issue(t, "ann@R", "HTTP/alias@R", a.now()), a.now())
	if principal, _, err := a.Negotiate(token); err != nil || principal != "ann@R" {
		t.Error(principal, err)
	}
	other, err := NewAcceptor(write(t, t.TempDir()+"/keytab", keytabWith(t, filledKey('x'))), "HTTP/host")
	testbed.Must(t, err)
	_, _, err = other.Negotiate(token)
	wantError(t, err, "but this server is HTTP/host@R")
}

func TestTokensThatAreRefused(t *testing.T) {
	t.Parallel()
	a := testAcceptor(t)
	now := a.now()
	good := issue(t, "ann@R", "HTTP/host@R", now)
	used := firstToken(t, good, now)
	if principal, _, err := a.Negotiate(offerToken(used)); err != nil || principal != "ann@R" {
		t.Fatal(principal, err)
	}
	otherRealm, otherKey := *issue(t, "ann@OTHER", "HTTP/host@R", now), *good
	otherRealm.client.realm, otherKey.key = "R", filledKey('x')
	short, err := encode(tagAPRequest, apRequest{protocolVersion, tagAPRequest, flagBits(), rawField(3, good.encoded), types.EncryptedData{Cipher: []byte{1}}})
	testbed.Must(t, err)
	for _, c := range []struct {
		want  string
		token []byte
	}{
		{"is a replay", used},
		{"clock skew", firstToken(t, good, now.Add(6*time.Minute))},
		{"clock skew", firstToken(t, good, now.Add(-6*time.Minute))},
		{"expired at", firstToken(t, issue(t, "ann@R", "HTTP/host@R", now.Add(-6*time.Minute)), now)},
		{"not valid yet", firstToken(t, issue(t, "ann@R", "HTTP/host@R", now.Add(2*time.Hour)), now)},
		{"but this server is HTTP/host@R", firstToken(t, issue(t, "ann@R", "HTTP/host@OTHER", now), now)},
		{"anonymous", firstToken(t, issue(t, "WELLKNOWN/ANONYMOUS@R", "HTTP/host@R", now), now)},
		{"names another client", firstToken(t, &otherRealm, now)},
		{"does not belong to the ticket", firstToken(t, &otherKey, now)},
		{"does not belong to the ticket", frame(idAPRequest, short)}, // gokrb5 panics on it
		{"NTLM", []byte("NTLMSSP\x00\x01")},
		{"not a Kerberos token", used[:len(used)/2]},
		{"not a Kerberos token", []byte{0x60, 0x84, 0x7f, 0xff, 0xff, 0xff}},
		{"more than 65536 bytes", make([]byte, MaxTokenBytes+1)},
	} {
		_, _, err := a.Negotiate(c.token)
		wantError(t, err, c.want)
	}
}

func TestNothingIsDecryptedWithDES(t *testing.T) {
	t.Parallel()
	for _, id := range []int32{etypeID.DES_CBC_CRC, etypeID.DES_CBC_MD5} {
		key := types.EncryptionKey{KeyType: id, KeyValue: []byte("8 bytes!")}
		sealed, err := crypto.GetEncryptedData([]byte("an authenticator"), key, 1, 0)
		testbed.Must(t, err)
		_, err = decrypt(sealed.Cipher, key, 1)
		wantError(t, err, "DES")
	}
}

func TestKeytabsThatAreRefused(t *testing.T) {
	t.Parallel()
	good := keytabWith(t, filledKey('k'))
	for want, content := range map[string]string{
		"RC4":          keytabWith(t, types.EncryptionKey{KeyType: etypeID.RC4_HMAC, KeyValue: make([]byte, 16)}),
		"is truncated": good[:len(good)-6],
		"not a keytab": "",
		"no key for HTTP/host; it has keys for HTTP/most@R": strings.Replace(good, "host", "most", 1),
	} {
		_, err := NewAcceptor(write(t, filepath.Join(t.TempDir(), "keytab"), content), "HTTP/host")
		if wantError(t, err, want); err != nil && strings.Contains(err.Error(), "kkkk") {
			t.Errorf("the error reveals the key: %v", err)
		}
	}
}

func TestWrapTokensOfOtherLibraries(t *testing.T) {
	t.Parallel()
	client, server := session{key: filledKey('s'), sequence: 7}, session{key: filledKey('s'), sequence: 7, acceptor: true}
	signed, err := client.wrap([]byte("payload"))
	testbed.Must(t, err)
	header := idWrap + "\x02\xff\x00\x01\x00\x00" + string(signed[8:16])
	sealed, err := crypto.GetEncryptedData([]byte("payload-"+header), client.key, keyusage.GSSAPI_INITIATOR_SEAL, 0)
	testbed.Must(t, err)
	for _, token := range []string{string(signed), header + string(sealed.Cipher)} {
		cut := len(token) - 12 // Windows and Heimdal rotate the end to the front
		rotated := []byte(token[:7] + "\x0c" + token[8:16] + token[cut:] + token[16:cut])
		if payload, err := server.unwrap(rotated); err != nil || string(payload) != "payload" {
			t.Errorf("%q, %v", payload, err)
		}
		rotated[len(rotated)-1]++
		_, err = server.unwrap(rotated)
		wantError(t, err, "not signed")
	}
}

func TestReplayCacheIsBounded(t *testing.T) {
	t.Parallel()
	var c replayCache
	start := time.Unix(1_800_000_000, 0)
	nth := func(i int) sighting {
		s := sighting{client: digest{'c'}, made: start.UnixMicro() + int64(i)}
		copy(s.id[:], strconv.Itoa(i))
		s.ticket = s.id
		return s
	}
	const total = 2*maxSightings + 100
	for _, fresh := range []bool{true, false} {
		for i := range total {
			if c.add(nth(i), start) != fresh {
				t.Fatalf("authenticator %d: want fresh to be %v", i, fresh)
			}
		}
	}
	if len(c.seen) > maxSightings || len(c.floors) > maxSightings+1 {
		t.Errorf("%d authenticators and %d floors", len(c.seen), len(c.floors))
	}
	if !c.add(sightingOf(nil, nil, "a client whose clock is behind", start), start) {
		t.Error("one client locks out another")
	}
	if later := start.Add(time.Hour); !c.add(sightingOf([]byte{1}, nil, "", later), later) || len(c.seen)+len(c.floors) != 1 {
		t.Errorf("%d authenticators and %d floors remain", len(c.seen), len(c.floors))
	}
}

func FuzzTokens(f *testing.F) {
	a := testAcceptor(f)
	token := firstToken(f, issue(f, "ann@R", "HTTP/host@R", a.now()), a.now())
	wrapped, err := session{key: filledKey('s')}.wrap([]byte(noLayer))
	testbed.Must(f, err)
	for _, seed := range [][]byte{nil, token, offerToken(token), wrapped} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if principal, _, err := a.Negotiate(data); err == nil && principal != "ann@R" {
			t.Errorf("accepted as %q", principal)
		}
		if payload, err := (session{key: filledKey('s'), acceptor: true}).unwrap(data); err == nil && string(payload) != noLayer {
			t.Errorf("unwrapped %q", payload)
		}
		if _, err := (ticketRequest{tag: tagASRequest, keys: []types.EncryptionKey{filledKey('k')}}).readReply(data, 1, a.now()); err == nil {
			t.Error("accepted as a KDC's reply")
		}
	})
}

func FuzzFiles(f *testing.F) {
	f.Add([]byte(redHatConf))
	f.Add([]byte(keytabWith(f, filledKey('k'))))
	f.Add([]byte("\x05\x04\x00\x00\x00\x00\x00\x01\x00\x00\x00\x01\x00\x00\x00\x01R\x00\x00\x00\x01a\x00\x00\x00\x01\xff\xff\xff\xff"))
	f.Fuzz(func(t *testing.T, data []byte) {
		if cache, err := parseCache(data); (cache == nil) == (err == nil) {
			t.Error(cache, err)
		}
		if keys, err := parseKeytab(data); (keys == nil) == (err == nil) {
			t.Error(keys, err)
		}
		s := defaultSettings()
		if s.parse(string(data), "file", func(_, _ string) error { return nil }) == nil && s.readDuration("clockskew", &s.skew) == nil && s.skew <= 0 {
			t.Error(s.skew)
		}
	})
}
