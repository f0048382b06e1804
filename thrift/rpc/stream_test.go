// SPDX-License-Identifier: Apache-2.0

// This file tests messages without frames: what the reader accepts and refuses, and calls from our client to our
// server.

package rpc

import (
	"bytes"
	"encoding/binary"
	"errors"
	"io"
	"math/rand/v2"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/apache/thrift/lib/go/thrift"
	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/internal/netio/intake"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/storm"
)

// bare is a call without a frame.
func bare(tb testing.TB, method string, args thrift.TStruct) []byte {
	tb.Helper()
	return request(tb, method, thrift.CALL, 1, args)[prefixLen:]
}

// calls are messages with every kind of value.
func calls(tb testing.TB) [][]byte {
	tb.Helper()
	summary := storm.NewClusterSummary()
	summary.Topologies = []*storm.TopologySummary{{ID: "größe"}, {ID: "b", AssignedMemonheap: new(1.5)}}
	summary.Supervisors = []*storm.SupervisorSummary{{Host: "h", TotalResources: map[string]float64{"cpu": 2, "memory": 3}}}
	options := storm.NewRebalanceOptions()
	options.NumExecutors = map[string]int32{"spout": 1, "bolt": 4}
	blob := &storm.SettableBlobMeta{Acl: []*storm.AccessControl{{Type: storm.AccessControlType_USER, Access: 7}}}
	return [][]byte{
		bare(tb, "getClusterInfo", &storm.NimbusGetClusterInfoArgs{}),
		bare(tb, "getClusterInfo", &storm.NimbusGetClusterInfoResult{Success: summary}),
		bare(tb, "rebalance", &storm.NimbusRebalanceArgs{Name: "x", Options: options}),
		bare(tb, "beginCreateBlob", &storm.NimbusBeginCreateBlobArgs{Key: "k", Meta: blob}),
		bare(tb, "uploadChunk", &storm.NimbusUploadChunkArgs{Location: "l", Chunk: bytes.Repeat([]byte("c"), 100_000)}),
		bare(tb, "getTopologyConf", &storm.NimbusGetTopologyConfArgs{ID: strings.Repeat("x", headLen)}),
		append([]byte{0, 0, 0, 15}, "getTopologyConf\x01\x00\x00\x00\x07\x0f\x00\x01\x08\x00\x00\x00\x02\x00\x00\x00\x01\x00\x00\x00\x02\x00"...), // no version
	}
}

func TestMessagesWithoutFrames(t *testing.T) {
	t.Parallel()
	const limit = 200_000
	want := calls(t)
	stream := bytes.Join(want, nil)
	for _, sizes := range [][]byte{nil, {0}, {1, 63, 7}} {
		budget := intake.New(limit)
		r := &frameReader{r: &pieces{data: stream, sizes: sizes}, limit: limit, pool: newBufferPool(limit), budget: budget, unframed: true}
		for i, message := range want {
			fr, err := r.read(t.Context(), time.Now().Add(patience))
			if err != nil {
				t.Fatalf("message %d: %v", i, err)
			}
			if diff := cmp.Diff(message, fr.data); diff != "" {
				t.Fatalf("message %d: (-want +got)\n%s", i, diff)
			}
			fr.release()
		}
		if _, err := r.read(t.Context(), time.Now().Add(patience)); err != io.EOF { //nolint:errorlint // a regular end is the bare value
			t.Errorf("at the end: %v", err)
		}
		if budget.Used() != 0 {
			t.Error("part of the budget was not given back")
		}
	}
	// Half of a message is never one.
	for i, message := range want {
		for _, n := range []int{1, 3, 5, len(message) / 2, len(message) - 1} {
			r := &frameReader{r: bytes.NewReader(message[:n]), limit: limit, pool: newBufferPool(limit), unframed: true}
			if _, err := r.read(t.Context(), time.Now().Add(patience)); !errors.Is(err, io.ErrUnexpectedEOF) {
				t.Errorf("%d of %d bytes of message %d: %v", n, len(message), i, err)
			}
		}
	}
}

func TestCallsWithoutFrames(t *testing.T) {
	t.Parallel()
	s := start(t, Config{Unframed: true}, echo())
	_, nimbus := dialTest(t, s.addr, ClientConfig{CallTimeout: patience, Unframed: true})
	for _, size := range []int{0, 1, headLen, 100_000, DefaultMaxFrame - 100} {
		text := strings.Repeat("x", size)
		if got, err := nimbus.GetTopologyConf(t.Context(), text); err != nil || got != text {
			t.Errorf("%d bytes: got %d, %v", size, len(got), err)
		}
	}
	if err := nimbus.Activate(t.Context(), "x"); applicationError(err) != "6 Internal error processing activate" {
		t.Errorf("a handler that panics: %v", err)
	}
	var size *FrameSizeError
	if _, err := nimbus.GetTopologyConf(t.Context(), strings.Repeat("x", DefaultMaxFrame)); !errors.As(err, &size) {
		t.Errorf("a call above the limit: %v", err)
	}
}

// hostile are beginnings of messages that no reader may follow.
func hostile() map[string][]byte {
	call := appendHeader(nil, thrift.CALL, "getTopologyConf", 1)
	field := func(kind byte, rest ...byte) []byte {
		return append(append(bytes.Clone(call), kind, 0, 1), rest...)
	}
	return map[string][]byte{
		"TwoGigabyteString":   field(thrift.STRING, 0x7f, 0xff, 0xff, 0xff, 'x'),
		"NegativeString":      field(thrift.STRING, 0x80, 0, 0, 0, 'x'),
		"TwoBillionNumbers":   field(thrift.LIST, thrift.I64, 0x7f, 0xff, 0xff, 0xff, 'x'),
		"NegativeList":        field(thrift.LIST, thrift.I64, 0xff, 0xff, 0xff, 0xff, 'x'),
		"TwoBillionNothings":  field(thrift.SET, thrift.VOID, 0x7f, 0xff, 0xff, 0xff),
		"MapOfUnknown":        field(thrift.MAP, thrift.I32, 99, 0, 0, 0, 1, 0, 0, 0, 1),
		"UnknownKind":         field(99),
		"Deep":                field(thrift.STRUCT, bytes.Repeat([]byte{thrift.STRUCT, 0, 1}, 1000)...),
		"DeepLists":           field(thrift.LIST, bytes.Repeat([]byte{thrift.LIST, 0, 0, 0, 1}, 1000)...),
		"TwoGigabyteMethod":   {0x80, 1, 0, 1, 0x7f, 0xff, 0xff, 0xff, 'x'},
		"NegativeMethod":      {0x80, 1, 0, 1, 0xff, 0xff, 0xff, 0xff, 'x'},
		"OtherVersion":        {0x80, 2, 0, 1, 0, 0, 0, 0},
		"HTTP":                []byte("GET / HTTP/1.1\r\n\r\n"),
		"MoreThanTheLimit":    append(field(thrift.STRING, 0, 0x10, 0, 0), make([]byte, 1<<20)...),
		"ManyFieldsNeverEnds": append(bytes.Clone(call), bytes.Repeat([]byte{thrift.BOOL, 0, 1, 1}, 1<<19)...),
	}
}

func TestHostileMessagesWithoutFrames(t *testing.T) {
	t.Parallel()
	s := start(t, Config{Unframed: true}, echo())
	for name, message := range hostile() {
		s.logs.TakeAll()
		c := plain(t, s.addr)
		_, _ = c.Write(message) // the server may have closed already
		closedBy(t, c)
		refused := func() bool {
			return s.logs.FilterMessage("frame refused").Len()+s.logs.FilterMessage("message refused").Len() == 1
		}
		testbed.Until(t, name+" in the log", refused)
		if entry := s.logs.All()[0].ContextMap(); entry["peer"] != c.LocalAddr().String() {
			t.Errorf("%s: log names %v, want %s", name, entry["peer"], c.LocalAddr())
		}
	}
	aliveUnframed(t, s.addr)
}

// aliveUnframed checks that a server without frames still serves others.
func aliveUnframed(tb testing.TB, addr string) {
	tb.Helper()
	_, nimbus := dialTest(tb, addr, ClientConfig{CallTimeout: patience, Unframed: true})
	if got, err := nimbus.GetTopologyConf(tb.Context(), "alive"); err != nil || got != "alive" {
		tb.Fatalf("server does not serve any more: %q, %v", got, err)
	}
}

func TestHalfMessagesAreGivenUp(t *testing.T) {
	t.Parallel()
	s := start(t, Config{Unframed: true, FrameTimeout: 50 * time.Millisecond}, echo())
	message := bare(t, "getTopologyConf", &storm.NimbusGetTopologyConfArgs{ID: strings.Repeat("x", 5000)})
	var peers []net.Conn
	for _, n := range []int{1, 6, 20, 40, 300, len(message) - 1} {
		c := plain(t, s.addr)
		if _, err := c.Write(message[:n]); err != nil {
			t.Fatal(err)
		}
		peers = append(peers, c)
	}
	for _, c := range peers {
		closedBy(t, c)
	}
	if n := s.logs.FilterMessage("incomplete frame discarded").Len(); n != len(peers) {
		t.Errorf("%d of %d were logged", n, len(peers))
	}
}

// Not parallel: it looks at the memory of the whole process.
func TestAnnouncedStringsTakeNoMemory(t *testing.T) {
	const peers = 200
	s := start(t, Config{MaxFrame: 1 << 30, Unframed: true}, echo())
	before := heap()
	message := append(appendHeader(nil, thrift.CALL, "getTopologyConf", 1), thrift.STRING, 0, 1)
	message = append(binary.BigEndian.AppendUint32(message, 1<<29), make([]byte, 2*headLen)...)
	for range peers {
		if _, err := plain(t, s.addr).Write(message); err != nil {
			t.Fatal(err)
		}
	}
	testbed.Until(t, "peers are in their messages", func() bool { return s.idleCount() == 0 && s.conns.len() == peers })
	aliveUnframed(t, s.addr)
	if grown := heap() - before; grown > peers*32<<10 {
		t.Errorf("%d peers announced half a gigabyte each: heap grew by %d bytes", peers, grown)
	}
}

func TestRandomBytesWithoutFrames(t *testing.T) {
	t.Parallel()
	s := start(t, Config{Unframed: true}, echo())
	rnd := rand.New(rand.NewPCG(5, 6))
	messages := calls(t)
	for range 300 {
		noise := bytes.Clone(messages[rnd.IntN(len(messages))])
		for range 1 + rnd.IntN(20) { // or all of it, where the message is short
			noise[rnd.IntN(len(noise))] = byte(rnd.Uint32())
		}
		c := plain(t, s.addr)
		_, _ = c.Write(noise) // the server may have closed already
		_ = c.Close()
	}
	aliveUnframed(t, s.addr)
}

// FuzzStream reads any bytes as messages; what comes out is a message to Thrift's own reader too.
func FuzzStream(f *testing.F) {
	for _, message := range calls(f) {
		f.Add(message, []byte{9})
	}
	for _, message := range hostile() {
		f.Add(message[:min(len(message), 200)], []byte{})
	}
	f.Fuzz(func(t *testing.T, stream, sizes []byte) {
		const limit = 20_000
		budget := intake.New(limit)
		r := &frameReader{r: &pieces{data: stream, sizes: sizes}, limit: limit, pool: newBufferPool(limit), budget: budget, unframed: true}
		for {
			fr, err := r.read(t.Context(), time.Now().Add(patience))
			if err != nil {
				break
			}
			if !bytes.HasPrefix(stream, fr.data) {
				t.Fatalf("read %q where the stream goes on with %q", fr.data, stream)
			}
			stream = stream[len(fr.data):]
			m := newMessage(limit)
			m.mem.reset(fr.data)
			if _, _, _, err := m.prot.ReadMessageBegin(t.Context()); err != nil {
				t.Fatalf("head of %q: %v", fr.data, err)
			}
			if err := thrift.SkipDefaultDepth(t.Context(), m.prot, thrift.STRUCT); err == nil && m.mem.RemainingBytes() != 0 {
				t.Fatalf("%d bytes too many in %q", m.mem.RemainingBytes(), fr.data)
			}
			fr.release()
		}
		if budget.Used() != 0 {
			t.Fatal("part of the budget was not given back")
		}
	})
}
