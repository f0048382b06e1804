// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs exchanges with Java's SASL client and server.

package kerberos

import (
	"bufio"
	"encoding/base64"
	"fmt"
	"io"
	"os"
	"os/exec"
	"testing"

	"github.com/gust-stream/gust/internal/identity/sasl"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kdctest"
)

// javaPeer is testdata/Peer.java. As a sasl.Client it passes messages on.
type javaPeer struct {
	in  io.Writer
	out *bufio.Scanner
}

func (javaPeer) Mechanism() string { return sasl.GSSAPI }

func (p javaPeer) Step(message []byte) (reply []byte, done bool, err error) {
	if message != nil {
		fmt.Fprintln(p.in, base64.StdEncoding.EncodeToString(message))
	}
	if !p.out.Scan() {
		return nil, false, io.ErrUnexpectedEOF
	}
	reply, err = base64.StdEncoding.DecodeString(p.out.Text())
	return reply, false, err
}

func TestWithJava(t *testing.T) {
	t.Parallel()
	k, dir := kdctest.Start(t), t.TempDir()
	keytab, services := k.Keytab(t, "ann"), []string{"aes256-cts", "aes128-cts", "aes256-sha2", "aes128-sha2"}
	for _, service := range services { // each is named after the type of its key and of its session keys
		testbed.Must(t, k.Admin("addprinc -randkey "+service+"/localhost"), k.Admin("ktadd -k "+keytab+" -e "+service+":normal "+service+"/localhost"),
			k.Admin("setstr "+service+"/localhost session_enctypes "+service))
	}
	start := func(options string) javaPeer {
		file := write(t, fmt.Sprint(dir, "/jaas", len(options)), fmt.Sprintf(
			"Peer { com.sun.security.auth.module.Krb5LoginModule required useKeyTab=true keyTab=%q %s; };", keytab, options,
		))
		cmd := exec.CommandContext(t.Context(), "java", "-Xmx128m", "-XX:TieredStopAtLevel=1", "-Djava.security.krb5.conf="+k.Conf,
			"-Djava.security.auth.login.config="+file, "testdata/Peer.java")
		cmd.Stderr = os.Stderr
		in, inErr := cmd.StdinPipe()
		out, outErr := cmd.StdoutPipe()
		testbed.Must(t, inErr, outErr, cmd.Start())
		t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test has killed it
		return javaPeer{in, bufio.NewScanner(out)}
	}
	client, server := start(`principal="ann"`), start(`principal="*" storeKey=true isInitiator=false`)
	acceptor, login := acceptorOf(t, keytab, "*"), keytabLogin(t, k.Conf, keytab, "ann")
	for _, service := range services {
		for _, mutual := range []bool{false, true} {
			fmt.Fprintln(client.in, "client", service, mutual)
			if got, err := converse(client, acceptor.GSSAPI()); err != nil || got != (sasl.Identity{Principal: "ann@GUST.TEST", ActingAs: "bob"}) {
				t.Fatalf("%s, mutual %v: %+v, %v", service, mutual, got, err)
			}
		}
		fmt.Fprintln(server.in, "server", service)
		own, err := login.GSSAPI(t.Context(), service, "localhost", "bob")
		testbed.Must(t, err)
		var message []byte
		for range 2 {
			message, _, err = own.Step(message)
			testbed.Must(t, err)
			message, _, err = server.Step(message)
			testbed.Must(t, err)
		}
		if string(message) != "ann@GUST.TEST bob" {
			t.Errorf("%s: Java sees %q", service, message)
		}
	}
}
