// SPDX-License-Identifier: Apache-2.0

// This file tests the gateway's identity on a disk that loses power, and the requests of its own site with malformed input.

package gateway

import (
	"bytes"
	"io"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/internal/mirror"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/stream"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi/peer"
)

func TestTheDiskFileSurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	power := testbed.NewPowerDisk(t)
	dir := filepath.Join(power.Dir, "gateway")
	testbed.Must(t, os.Mkdir(dir, 0o700))
	want, err := openDisk(dir)
	testbed.Must(t, err)
	for range 2 {
		power.Cut()
		power.Reboot()
		if got, err := openDisk(dir); got != want {
			t.Fatalf("%+v has become %+v, %v", want, got, err)
		}
		want.Role = roleActive
		testbed.Must(t, want.write(dir))
	}
}

// FuzzSiteRequests checks that a gateway without topologies or data accepts nothing, whatever a standby sends.
func FuzzSiteRequests(f *testing.F) {
	for _, do := range []string{doWatch, doTuples, doReplicas, doStream, doForget, doMirror, doTaken, doBuffersLeft, "other"} {
		var all bytes.Buffer
		_ = peer.WriteFrame(&all, siteRequest{Do: do, Topology: "../words"})
		_ = peer.WriteFrame(&all, batchHeader{}, []byte("first"))
		_ = peer.WriteFrame(&all, batchHeader{Last: true}, []byte("last"))
		f.Add(all.Bytes())
		f.Add(all.Bytes()[:all.Len()-2])
	}
	f.Add([]byte("\xff\xff\xff\x7f\xff\xff\xff\x7f"))
	f.Fuzz(func(t *testing.T, data []byte) {
		current := &term{standbys: map[string]int{}, notices: make(chan multisite.Notice, 1)}
		g := &Gateway{Log: zap.NewNop(), term: current, hub: stream.NewHub(stream.Config{Dir: t.TempDir()}, nil, zap.NewNop())}
		g.mirrors = mirror.NewSet(mirror.Config{Timeout: time.Second, Gone: g.gone, Log: zap.NewNop()})
		conn, _ := net.Pipe()
		defer func() { _ = conn.Close() }()
		g.serveSite(t.Context(), replayed{conn, bytes.NewReader(data)})
		if len(current.notices) > 0 {
			t.Errorf("the gateway reports %+v", <-current.notices)
		}
		for host, count := range current.standbys {
			if count != 0 {
				t.Errorf("%q counts as a standby after its connection has ended", host)
			}
		}
	})
}

// replayed is a connection that reads prepared input and discards its output.
type replayed struct {
	net.Conn
	in io.Reader
}

func (r replayed) Read(b []byte) (int, error) { return r.in.Read(b) }

func (replayed) Write(b []byte) (int, error) { return len(b), nil }
