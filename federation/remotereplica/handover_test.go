// SPDX-License-Identifier: Apache-2.0

// This file tests the active gateway's end of a handover with malformed input.

package remotereplica

import (
	"bytes"
	"encoding/json"
	"io"
	"net"
	"testing"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/stateapi/peer"
)

// FuzzHandover checks that any bytes from a standby leave exactly the namespaces that TakeOver reports as stored.
func FuzzHandover(f *testing.F) {
	offered := entry{Hello: Hello{Topology: "counts-1", Task: 1, State: "count", Shards: 1}, Whole: definition("count")}
	text, _ := json.Marshal(offered)
	var all bytes.Buffer
	for _, next := range []struct {
		kind string
		body []byte
	}{{kindOffer, text}, {kindKeys, put("a", "1")}, {kindBase, nil}, {kindOffer, text}, {kindOffer, []byte("null")}} {
		_ = peer.WriteFrame(&all, frameHeader{Kind: next.kind}, next.body)
		f.Add(bytes.Clone(all.Bytes()))
	}
	f.Add(all.Bytes()[:len(text)/2])
	f.Add([]byte("\xff\xff\xff\x7f\xff\xff\xff\x7f"))
	f.Fuzz(func(t *testing.T, data []byte) {
		_, us := startPair(t, withStandby(multisite.Wait))
		d := us.remoteStore.Load()
		near, far := net.Pipe()
		defer func() { _ = far.Close() }()
		us.parts.Go(func() { _, _ = io.Copy(io.Discard, near) })
		stored, _ := d.TakeOver(t.Context(), gatewayID("a"), replayed{far, bytes.NewReader(data)})
		if kept := d.store.Namespaces(); len(kept) != stored {
			t.Errorf("%d replicas were stored, and %d states are left", stored, len(kept))
		}
	})
}

// replayed is a connection that reads prepared input.
type replayed struct {
	net.Conn
	in io.Reader
}

func (r replayed) Read(b []byte) (int, error) { return r.in.Read(b) }
