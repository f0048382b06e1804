// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file has the word count go on, in network namespaces, among peers that are not what they should be.

package federation

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/testbed"
)

// reconfigure starts a site's gateway again with texts of its conf replaced, in pairs of old and new.
func reconfigure(t *testing.T, s *gustcluster.Site, pairs ...string) {
	t.Helper()
	path := filepath.Join(s.Dir, "confs", gustcluster.Gateway, "storm.yaml")
	text, err := os.ReadFile(path)
	s.Daemon(gustcluster.Gateway).Stop()
	testbed.Must(t, err, os.WriteFile(path, []byte(strings.NewReplacer(pairs...).Replace(string(text))), 0o600), s.StartDaemon(t.Context(), gustcluster.Gateway))
}

// callAsMars shakes hands with a site's gateway, and offers all versions of the protocol up to one.
func callAsMars(t *testing.T, s *gustcluster.Site, newest int) (net.Conn, error) {
	t.Helper()
	var protocols []string
	for version := range newest + 1 {
		protocols = append(protocols, fmt.Sprint("gust-sites/", version))
	}
	pair, err := tls.LoadX509KeyPair(sites.Files(filepath.Dir(s.Dir), "mars"))
	testbed.Must(t, err)
	dialer := tls.Dialer{Config: &tls.Config{Certificates: []tls.Certificate{pair}, NextProtos: protocols, InsecureSkipVerify: true}}
	conn, err := dialer.DialContext(t.Context(), "tcp", s.Center+":6629")
	if err == nil {
		context.AfterFunc(t.Context(), func() { _ = conn.Close() })
		err = conn.SetDeadline(time.Now().Add(2 * time.Minute))
	}
	return conn, err
}

func TestWordCountAmongBadPeers(t *testing.T) {
	gustcluster.Need(t, testbed.JVMBudget) // Busy sites beside other clusters would miss each other's heartbeats.
	a := startApart(t, "may: [run]")
	eu, us, asia, ctx, out := a.sites["eu"], a.sites["us"], a.sites["asia"], t.Context(), a.books
	goesOn := func() {
		t.Helper()
		out.acked(t)
		out.counted(t)
	}

	t.Log("a peer speaks an older protocol, sends garbage, or never reads")
	if _, err := callAsMars(t, asia, 1); err == nil {
		t.Error("an older protocol is taken")
	}
	garbling, err := callAsMars(t, asia, 99)
	deaf, err2 := callAsMars(t, eu, 99)
	testbed.Must(t, err, err2)
	_, _ = garbling.Write(bytes.Repeat([]byte{0xff}, 1<<16)) // it may be dropped before the end
	goesOn()
	for _, conn := range []net.Conn{garbling, deaf} {
		if _, err := io.Copy(io.Discard, conn); errors.Is(err, os.ErrDeadlineExceeded) {
			t.Error("the peer is not dropped")
		}
	}

	t.Log("asia shows a wrong certificate")
	forged := t.TempDir()
	testbed.Must(t, sites.NewIdentity(forged, "asia"))
	certificate, key := sites.Files(filepath.Dir(asia.Dir), "asia")
	wrong, wrongKey := sites.Files(forged, "asia")
	reconfigure(t, asia, certificate, wrong, key, wrongKey)
	awaitText(t, eu, "site ls", "(stale)")
	out.acked(t)
	if text := command(t, eu, "site ls"); !strings.Contains(text, "(stale)") {
		t.Errorf("it got in: %s", text)
	}
	reconfigure(t, asia, wrong, certificate, wrongKey, key)
	goesOn()

	t.Log("asia revokes its grant, and gives it again")
	reconfigure(t, asia, "may: [run]", "may: []")
	awaitText(t, eu, "site ls", "may not run")
	awaitWorkers(t, asia, 0)
	out.acked(t)
	reconfigure(t, asia, "may: []", "may: [run]")
	goesOn()

	t.Log("asia comes back with a topology that has been submitted anew meanwhile")
	testbed.Must(t, asia.Crash(), eu.KillTopology(ctx, "words"))
	awaitWorkers(t, eu, 0)
	awaitWorkers(t, us, 0)
	out = submitWords(t, eu)
	testbed.Must(t, asia.Start(ctx), asia.StartDaemon(ctx, gustcluster.Gateway))
	goesOn()
}
