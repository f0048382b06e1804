// SPDX-License-Identifier: Apache-2.0

// This file tests the transport, the signature, the stream of records and the choice of a checkpoint.

package relay

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"strings"
	"sync"
	"testing"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

// serveMux returns a client of a server for mux. The frame limits of both are the default if they are 0.
func serveMux(t *testing.T, mux *Mux, serverFrame, clientFrame int) *Client {
	t.Helper()
	processor := storm.NewSupervisorProcessor(nil)
	Serve(processor, mux)
	server := rpc.New(rpc.Config{Addr: "127.0.0.1:0", MaxFrame: serverFrame}, processor, zap.NewNop())
	addr, err := server.Listen()
	if err != nil {
		t.Fatal(err)
	}
	var running sync.WaitGroup
	running.Go(func() { _ = server.Run(t.Context()) })
	t.Cleanup(running.Wait)
	c := NewClient(func(ctx context.Context) (Conn, error) {
		return rpc.Dial(ctx, addr.String(), rpc.ClientConfig{MaxFrame: clientFrame})
	})
	t.Cleanup(c.Close)
	return c
}

func TestALoadFitsLoweredFrameLimits(t *testing.T) {
	record := Record{Kind: Batch, Data: make([]byte, 2*MaxRequestBody+2*MaxBody)}
	_, _ = rand.Read(record.Data)
	want, _ := record.Append(nil)
	for _, test := range []struct{ server, client, largest int }{{0, 0, MaxRequestBody}, {256 << 10, 0, MaxBody}, {0, 256 << 10, MaxBody}} {
		var mux Mux
		var mu sync.Mutex
		var got []byte
		var largest, closedAt int
		WriteLoad().HandleBody(&mux, func(_ context.Context, _ Scope, q WriteRequest, body []byte) (none struct{}, _ []byte, _ error) {
			mu.Lock()
			defer mu.Unlock()
			if q.Offset != int64(len(got)) || closedAt > 0 {
				t.Errorf("a request at %d follows %d bytes, and the end at %d", q.Offset, len(got), closedAt)
			}
			got, largest = append(got, body...), max(largest, len(body))
			if q.Close != nil {
				closedAt = len(got)
			}
			return none, nil, nil
		})
		w := (&Load{caller: serveMux(t, &mux, test.server, test.client)}).State(stateapi.Definition{}, "node")
		err := errors.Join(w.Write(t.Context(), record), w.Close(t.Context(), Progress{}))
		mu.Lock()
		if err != nil || !bytes.Equal(got, want) || closedAt != len(want) || largest != test.largest {
			t.Errorf("%+v: %d of %d bytes arrived in bodies of up to %d, and ended at %d: %v", test, len(got), len(want), largest, closedAt, err)
		}
		mu.Unlock()
	}
}

func TestCallsOverThrift(t *testing.T) {
	var mux Mux
	echo, hidden := Op[string, string]{Name: "echo"}, Op[string, string]{Name: "hidden", Internal: true}
	audited := Op[string, string]{Name: "audited", Changes: true}
	for _, op := range []Op[string, string]{echo, hidden, audited} {
		op.HandleBody(&mux, func(_ context.Context, scope Scope, q string, body []byte) (string, []byte, error) {
			return scope.Topology + q, body, nil
		})
	}
	sum := Op[string, uint32]{Name: "sum"}
	sum.HandleBody(&mux, func(_ context.Context, _ Scope, _ string, body []byte) (uint32, []byte, error) {
		return crc32.ChecksumIEEE(body), nil, nil
	})
	ctx, c := t.Context(), serveMux(t, &mux, 0, 0)
	scope, long, body := Scope{Topology: "words"}, strings.Repeat("x", rpc.DefaultMaxFrame+1), bytes.Repeat([]byte{0xff}, MaxBody)
	if got, back, err := audited.Exchange(ctx, c, scope, "", long, body, []byte("a")); got != "words"+long || string(back) != "a"+string(body) {
		t.Errorf("got %d and %d bytes: %v", len(got), len(back), err)
	}
	large := make([]byte, MaxRequestBody+1)
	_, _ = rand.Read(large)
	if _, _, err := sum.Exchange(ctx, c, scope, "", "", large, nil); err == nil {
		t.Error("a body above the limit was sent")
	}
	if got, _, err := sum.Exchange(ctx, c, scope, "", long[:maxPlainHead-200], large[1:], nil); got != crc32.ChecksumIEEE(large[1:]) {
		t.Errorf("the largest body arrived changed: %v", err)
	}
	for op, want := range map[Op[string, string]]extension.Code{hidden: extension.Denied, {Name: "audited"}: extension.Denied, {Name: "new"}: extension.Invalid} {
		if _, err := op.Ask(ctx, c, scope, "", ""); extension.CodeOf(err) != want {
			t.Errorf("%+v gives %v", op, err)
		}
	}
}

func TestASignatureCoversTheRequest(t *testing.T) {
	key, signed := []byte("key"), Request{Scope: Scope{"words", "ann"}, Op: "list", Node: "one", Args: []byte("{}")}
	signed.Sign(key)
	if !signed.Signed(key) || signed.Signed([]byte("other")) || signed.Signed(nil) {
		t.Error("the key does not decide")
	}
	for i, change := range []func(*Request){
		func(r *Request) { r.Owner = "bob" }, func(r *Request) { r.Topology = "w" }, func(r *Request) { r.Op = "hold" }, func(r *Request) { r.Node = "" },
		func(r *Request) { r.Args = []byte("1") }, func(r *Request) { r.Internal = true }, func(r *Request) { r.Changes = true },
	} {
		changed := signed
		if change(&changed); changed.Signed(key) {
			t.Errorf("change %d keeps the signature", i)
		}
	}
}

func TestSettle(t *testing.T) {
	type state struct {
		component           string
		committed, prepared int64 // 0 is none
	}
	for name, c := range map[string]struct {
		encoder      string
		checkpointed bool
		states       []state
		want         string // for each state: the committed id, and the kind of its prepared batch
	}{
		"being committed":    {"kryo", true, []state{{"a", 5, 0}, {"b", 4, 5}}, "5/0 5/2"},
		"being prepared":     {"kryo", true, []state{{"a", 4, 5}, {"b", 4, 0}}, "4/3 4/0"},
		"without checkpoint": {"bytes", false, []state{{"a", 5, 0}, {"b", 4, 5}}, "5/0 4/3"},
		"dataflow":           {stateapi.DataflowEncoder, true, []state{{"a", 5, 6}, {"b", 4, 5}, {"a@2", 4, 5}, {"b@2", 4, 0}}, "5/0 5/2 4/0 4/0"},
	} {
		states := make([]CutState, len(c.states))
		for i, s := range c.states {
			states[i].Component, states[i].Encoder, states[i].Committed = s.component, c.encoder, &s.committed
			if s.prepared != 0 {
				states[i].Prepared = &s.prepared
			}
		}
		var got []string
		for i, kind := range settle(states, c.checkpointed) {
			if got = append(got, fmt.Sprintf("%d/%d", *states[i].Committed, kind)); (kind == Prepared) != (states[i].Prepared != nil) {
				t.Errorf("%s: state %d has the kind %d and %+v", name, i, kind, states[i].Progress)
			}
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("%s: got %v, want %s", name, got, c.want)
		}
	}
}

// FuzzDecoders also checks that a stream gives the same bytes wherever it is cut.
func FuzzDecoders(f *testing.F) {
	stream, _ := Record{Kind: Image, Prefix: 1 << 63, Depth: 1, Data: []byte("image")}.Append(nil)
	deflated, _ := packHead(make([]byte, maxPlainHead+1))
	f.Add(slices.Concat(stream, stream, stream[:15]), uint(17))
	f.Add(slices.Concat(stream, []byte("\x02\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00"), stream), uint(0))
	f.Add(slices.Concat(stream, stream, stream, stream), uint(44))
	f.Add([]byte("\x02\x00\x00\x00\x00\x00\x00\x00\x00\x00\xff\xff\xff\xff"), uint(3))
	f.Add([]byte("\x00{\"op\":\"list\",\"args\":{}}"), uint(0))
	f.Add(deflated, uint(0))
	f.Fuzz(func(t *testing.T, data []byte, at uint) {
		_, _ = decodeRequest(data)
		var again []byte
		collect := func(r Record) (err error) {
			again, err = r.Append(again)
			return err
		}
		at %= uint(len(data) + 1)
		rest, err := SplitRecords(slices.Clone(data[:at]), collect)
		if err == nil {
			rest, err = SplitRecords(append(rest, data[at:]...), collect)
		}
		if err == nil && !bytes.Equal(append(again, rest...), data) {
			t.Errorf("%x became %x and %x", data, again, rest)
		}
		whole, refused := again, err != nil
		again, rest, err = nil, nil, nil
		for body := range slices.Chunk(data, int(at)+1) {
			if err == nil {
				rest, err = ContinueRecords(rest, body, collect)
			}
		}
		if (err != nil) != refused || !bytes.Equal(again, whole) || err == nil && !bytes.Equal(append(again, rest...), data) {
			t.Errorf("in bodies of %d bytes, %x became %x and %x: %v", at+1, data, again, rest, err)
		}
	})
}
