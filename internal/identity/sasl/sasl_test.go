// SPDX-License-Identifier: Apache-2.0

// Tests of DIGEST-MD5 and PLAIN. Java's implementations meet them in compat-tests/parity/client.

package sasl

import (
	"errors"
	"strings"
	"testing"
)

func passwords(user string) (password, principal string, err error) {
	if password, ok := map[string]string{"ann": "sesame", `z"o\é,`: "pä55", "山田": "合言葉"}[user]; ok {
		return password, user, nil
	}
	return "", "", errors.New("unknown user")
}

// exchange runs both sides, and returns the client's last response too.
func exchange(c Client, s Server) (last []byte, err error) {
	var challenge []byte
	for {
		response, done, err := c.Step(challenge)
		if err != nil || done && response == nil {
			return last, err
		}
		last = response
		if challenge, _, err = s.Step(response); err != nil || done {
			return last, err
		}
	}
}

func TestDigestMatchesTheExampleOfTheRFC(t *testing.T) {
	t.Parallel()
	d := digest{user: "chris", realm: "elwood.innosoft.com", password: "secret", nonce: "OA6MG9tEQGm2hh", cnonce: "OA6MHXh6VqTrRk", uri: "imap/elwood.innosoft.com"}
	if client, server := d.hash("AUTHENTICATE"), d.hash(""); client != "d388dad90d4bbd760a152321f2143af7" || server != "ea40f60335c427b5527b84dbabcdfffd" {
		t.Errorf("the proofs are %s and %s", client, server)
	}
}

func TestExchanges(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		client Client
		want   Identity
		fault  string
	}{
		{DigestClient("storm", "a", "ann", "sesame", ""), Identity{Principal: "ann"}, ""},
		{DigestClient("storm", "A", "ann", "sesame", "ann"), Identity{Principal: "ann"}, ""},
		{DigestClient("storm", "a", "ann", "sesame", "bob"), Identity{Principal: "ann", ActingAs: "bob"}, ""},
		{DigestClient("storm", "a", `z"o\é,`, "pä55", ""), Identity{Principal: `z"o\é,`}, ""},
		{DigestClient("storm", "a", "山田", "合言葉", ""), Identity{Principal: "山田"}, ""},
		{DigestClient("storm", "a", "ann", "guess", ""), Identity{}, "wrong password"},
		{DigestClient("storm", "a", "eve", "", ""), Identity{}, "unknown user"},
		{DigestClient("storm", "b", "ann", "sesame", ""), Identity{}, "meant for"},
		{DigestClient("other", "a", "ann", "sesame", ""), Identity{}, "meant for"},
		{DigestClient("storm", "a", strings.Repeat("x", 5000), "", ""), Identity{}, "above the limit"},
		{PlainClient("ann", ""), Identity{Principal: "ann"}, ""},
		{PlainClient("ann", "bob"), Identity{Principal: "ann", ActingAs: "bob"}, ""},
		{PlainClient("", ""), Identity{}, "malformed"},
	} {
		server := DigestServer("storm", "a", passwords)
		if c.client.Mechanism() == Plain {
			server = PlainServer()
		}
		_, err := exchange(c.client, server)
		if server.Identity() != c.want || (err == nil) != (c.fault == "") || err != nil && !strings.Contains(err.Error(), c.fault) {
			t.Errorf("got %+v, %v; want %+v, %q", server.Identity(), err, c.want, c.fault)
		}
	}
}

func TestDigestCannotBeReplayed(t *testing.T) {
	t.Parallel()
	first, second := DigestServer("storm", "", passwords), DigestServer("storm", "", passwords)
	recorded, err := exchange(DigestClient("storm", "a", "ann", "sesame", ""), first)
	if _, _, opened := second.Step(nil); err != nil || opened != nil {
		t.Fatal(err, opened)
	}
	for _, server := range []Server{first, second} {
		if _, done, err := server.Step(recorded); done || err == nil {
			t.Error("a recorded response was accepted")
		}
	}
}

func TestDigestClientChecksTheServer(t *testing.T) {
	t.Parallel()
	client := DigestClient("storm", "a", "ann", "sesame", "")
	if _, _, err := client.Step([]byte(`nonce="n",algorithm=md5-sess`)); err != nil {
		t.Fatal(err)
	}
	if _, done, err := client.Step([]byte("rspauth=00")); done || err == nil {
		t.Error("a server that does not know the password was accepted")
	}
}

func FuzzDigest(f *testing.F) {
	f.Add([]byte(`charset=utf-8,username="ann",realm="a",nonce="n",nc=00000001,cnonce="c",digest-uri="storm/a",response=00,qop=auth`))
	f.Add([]byte(`realm="a", realm="b",nonce="x\"y",qop="auth-int, auth",algorithm=md5-sess`))
	f.Add([]byte(`a="\`))
	f.Add([]byte("\x00ann\x00password"))
	f.Fuzz(func(t *testing.T, message []byte) {
		server := &digestServer{service: "storm", nonce: "n", password: passwords, stage: proving}
		if _, done, _ := server.Step(message); done || server.Identity() != (Identity{}) {
			t.Errorf("%q was accepted", message)
		}
		if _, done, _ := DigestClient("storm", "a", "ann", "sesame", "").Step(message); done {
			t.Errorf("%q ended the client's exchange at once", message)
		}
		plain := PlainServer()
		if _, done, _ := plain.Step(message); done == (plain.Identity().Principal == "") {
			t.Errorf("%q gives %+v", message, plain.Identity())
		}
		if got, err := parseDirectives([]byte("v=" + quote(string(message)))); len(message) < 2000 && (err != nil || got["v"] != string(message)) {
			t.Errorf("%q was quoted and read as %q, %v", message, got["v"], err)
		}
	})
}
