// SPDX-License-Identifier: Apache-2.0

// This file tests a single connection: saturated, compressed, and to an authenticated peer that misbehaves.

package sites

import (
	"crypto/tls"
	"errors"
	"io"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
)

func TestHeartbeatsPassAHundredBusyStreamsAtTenMegabits(t *testing.T) {
	for path, limit := range map[string]time.Duration{"bc": 200 * time.Millisecond, "abc": 2 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, "ab bc", nil)
			w.lines["bc"].perByte.Store(800)
			var streams [100]*Stream
			for i := range streams {
				streams[i] = w.openVia(t, path)
			}
			var writers sync.WaitGroup
			written, load, before := make([]int, len(streams)), make([]byte, 1<<20), w.status(path[:1], "c")
			for i, s := range streams {
				testbed.Must(t, s.SetDeadline(time.Now().Add(15*time.Second)))
				writers.Go(func() { written[i], _ = s.Write(load) })
			}
			writers.Wait()
			if s := w.status(path[:1], "c"); s.Since != before.Since || s.RoundTrip > limit {
				t.Errorf("%s: %+v", path, s)
			}
			if least := slices.Min(written); least < 120<<10 || slices.Max(written) > 2*least {
				t.Errorf("%s: streams wrote %d to %d bytes", path, least, slices.Max(written))
			}
		})
	}
}

func TestAPeerIsSuspectBeforeItsConnectionEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "ab bc", func(_ string, p *Peer) { p.Grants = nil })
		if !w.status("b", "c").Heard() || !slices.Contains(w.status("a", "b").Sees, "c") {
			t.Fatalf("at first: %+v", w.status("b", "c"))
		}
		w.lines["bc"].cut.Store(true)
		<-time.After(Silence + 2*heartbeatEvery)
		if c, b := w.status("b", "c"), w.status("a", "b"); !c.Up || !c.Silent || b.Silent || slices.Contains(b.Sees, "c") {
			t.Errorf("b sees %+v, and a sees %+v", c, b)
		}
	})
}

func TestAHeartbeatNamesNoSiteToAnUnacceptedPeer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "ab bc", func(site string, p *Peer) {
			p.Grants = nil
			p.Unaccepted = site == "b" && p.Name == "a"
		})
		if s := w.status("a", "b"); len(s.Sees) > 0 || !s.SeesWithheld {
			t.Errorf("the unaccepted site has %+v", s)
		}
		if s := w.status("c", "b"); !slices.Contains(s.Sees, "a") || s.SeesWithheld {
			t.Errorf("the accepted site has %+v", s)
		}
		toA := w.sites["b"].link("a")
		accepted := toA.peer()
		accepted.Unaccepted = false
		toA.setPeer(accepted)
		<-time.After(3 * heartbeatEvery)
		if s := w.status("a", "b"); !slices.Contains(s.Sees, "c") || s.SeesWithheld {
			t.Errorf("after its acceptance, the site has %+v", s)
		}
	})
}

func TestOnlyWhoIsToldToCompresses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "ab", func(site string, p *Peer) { p.Compress = site == "a" })
		for _, path := range []string{"ab", "ba"} {
			_, err := io.WriteString(w.openVia(t, path), strings.Repeat("some words", 100_000))
			testbed.Must(t, err)
		}
		<-time.After(time.Second)
		if s := w.status("a", "b"); s.Sent > 50_000 || s.Received < 1_000_000 {
			t.Errorf("%+v", s)
		}
	})
}

func TestAPeerThatSendsGarbageOrNeverReadsIsDropped(t *testing.T) {
	for want, sent := range map[string]string{"unknown kind": "garbage, and more of it", "no answer to a heartbeat": ""} {
		synctest.Test(t, func(t *testing.T) {
			w := newWorld(t, "ab ax", func(site string, p *Peer) {
				if site == "x" || p.Name == "x" {
					p.Address = ""
				}
			})
			x, before := w.sites["x"], w.status("a", "b")
			raw, err := x.dial(t.Context(), "tcp", "a")
			testbed.Must(t, err)
			defer func() { _ = raw.Close() }()
			_, err = io.WriteString(tls.Client(raw, x.identity().clientConfig("a")), sent)
			testbed.Must(t, err)
			<-time.After(time.Second)
			began := time.Now()
			if _, err := w.sites["a"].Open(t.Context(), "x", "sink", nil, new(any)); err == nil || time.Since(began) >= Patience {
				t.Errorf("a question to it: %v after %v", err, time.Since(began))
			}
			synctest.Wait()
			if s := w.status("a", "x"); s.Up || !strings.Contains(s.Why, want) || w.status("a", "b").Since != before.Since {
				t.Errorf("%s: %+v", want, w.sites["a"].Status())
			}
		})
	}
}

func TestGarbageInAStreamEndsOnlyThatStream(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, "ab", nil)
		s := w.sites["a"].link("b").current()
		for _, sent := range []string{"", "\x80\x00\x00\x00", "\x00\x00\x00\x09{", "\x00\x00\x00\x02[[", "\x00\x00\x00\x10{\"kind\":\"relay\"}"} {
			stream, err := s.Open()
			testbed.Must(t, err)
			_, err = io.WriteString(stream, sent)
			testbed.Must(t, err, stream.SetDeadline(time.Now().Add(2*Patience)))
			if reply, err := readMessage(stream, maxAnswer); reply.Refused == "" && !errors.Is(err, io.EOF) {
				t.Errorf("%q: %+v, %v", sent, reply, err)
			}
		}
	})
}
