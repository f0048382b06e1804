// SPDX-License-Identifier: Apache-2.0

package link_test

// This file tests connections that are authenticated and encrypted.

import (
	"errors"
	"io"
	"net"
	"os"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/security/workerauth"
	"github.com/gust-stream/gust/internal/testbed/pkitest"
	"github.com/gust-stream/gust/messaging/frame"
	"github.com/gust-stream/gust/messaging/link"
)

func guard(t *testing.T, tls config.Conf, secret string) workerauth.Guard {
	t.Helper()
	g, err := workerauth.New(config.Merge(tls, config.Conf{
		config.StormMessagingNettyAuthentication: true, config.StormZookeeperTopologyAuthPayload: secret, config.TopologyName: "words",
	}))
	if err != nil {
		t.Fatal(err)
	}
	return g
}

func TestOnlyAuthenticatedTuplesArrive(t *testing.T) {
	t.Parallel()
	both(t, func(t *testing.T, stormOnly bool) {
		t.Helper()
		tls, s := pkitest.New(t).Must(t, "worker", pkitest.Valid).Workers(), newSink()
		g := guard(t, tls, "a:b")
		_, address, _ := serve(t, link.ServerConfig{Deliver: s.deliver, StormOnly: stormOnly, Secure: g.Server})

		core, warnings := observer.New(zap.WarnLevel)
		intruder, stop := dial(t, link.ClientConfig{Address: address, Secure: guard(t, tls, "a:c").Client, Log: zap.New(core)})
		intruder.Send(words(-10, 5))
		often.Until(t, "a warning", func() bool { return warnings.Len() > 0 })
		stop()
		plain, err := new(net.Dialer).DialContext(t.Context(), "tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = plain.Close() }()
		frames, _ := frame.AppendTuple(nil, 2, words(-20, 1)[0].Tuple)
		_, _ = plain.Write(frames)
		_ = plain.SetDeadline(time.Now().Add(limit))
		if _, err := io.Copy(io.Discard, plain); errors.Is(err, os.ErrDeadlineExceeded) {
			t.Fatal("a connection without TLS stays open")
		}

		c, stop := dial(t, link.ClientConfig{Address: address, Secure: g.Client})
		often.Until(t, "a connection", c.Ready)
		want := words(0, 3000)
		for i := range 1000 { // senders write these themselves
			c.Send(want[i : i+1])
		}
		c.Send(want[1000:])
		stop()
		if diff := cmp.Diff(want, s.wait(t, len(want))); diff != "" {
			t.Fatal(diff[:min(len(diff), 2000)])
		}
	})
}
