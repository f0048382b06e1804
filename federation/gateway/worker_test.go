// SPDX-License-Identifier: Apache-2.0

// This file has a stand-in for a site's only worker, which sends numbered tuples to the gateway and notes its acks and deliveries.

package gateway

import (
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/messaging/frame"
	"github.com/gust-stream/gust/messaging/kryo"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/tuple"
)

// standIn runs the acker and all bolts. The root of each tuple's tree is its number.
type standIn struct {
	record multisite.Record
	parts  sync.WaitGroup

	mu      sync.Mutex
	out     net.Conn // to whichever gateway of the site is active, or nil
	sent    int64
	acked   map[int64]bool
	arrived []int64
}

// standIn replaces the site's Nimbus and workers for a word count whose spout is in eu and whose bolts are in us.
func (s *site) standIn(t *testing.T, id string) *standIn {
	t.Helper()
	w := &standIn{record: *s.awaitSitePart(t, id), acked: map[int64]bool{}}
	s.StopNimbus()
	ln, err := net.Listen("tcp", hostA+":0")
	testbed.Must(t, err)
	a := storm.NewAssignment()
	a.NodeHost = map[string]string{"m": hostA}
	a.ExecutorNodePort = map[storm.ExecutorID]*storm.NodeInfo{}
	status := kryo.Status{ID: 1, Worker: "m"}
	address, _ := ln.Addr().(*net.TCPAddr)
	for _, component := range []string{topology.AckerID, "split"} {
		task := w.component(component).First
		a.ExecutorNodePort[storm.ExecutorID{int64(task), int64(task)}] = &storm.NodeInfo{Node: "m", Port: []int64{int64(address.Port)}}
		status.Free = append(status.Free, task)
	}
	payload, err := kryo.AppendObject(nil, status)
	testbed.Must(t, err, s.State.SetAssignment(t.Context(), id, a))
	w.parts.Go(func() {
		for conn, err := ln.Accept(); err == nil; conn, err = ln.Accept() {
			_, _ = conn.Write(frame.Append(nil, frame.Status, payload))
			w.parts.Go(func() { w.read(t, conn) })
		}
	})
	t.Cleanup(func() {
		_ = ln.Close()
		w.parts.Wait()
	})
	return w
}

func (w *standIn) component(id string) multisite.Component {
	all := w.record.Plan.Components
	return all[slices.IndexFunc(all, func(c multisite.Component) bool { return c.ID == id })]
}

// send writes a frame to the active gateway, or drops it like a worker without a connection.
func (w *standIn) send(to, from, stream string, anchorsAndValues []byte) {
	source := w.component(from)
	payload := append([]byte{byte(source.First), byte(slices.Index(source.Streams, stream) + 1)}, anchorsAndValues...)
	head := binary.BigEndian.AppendUint32([]byte{0, byte(w.component(to).First)}, uint32(len(payload)))
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, port := range w.record.Ports {
		for _, host := range []string{hostA, hostB} {
			if w.out == nil {
				w.dial(fmt.Sprint(host, ":", port))
			}
		}
	}
	if w.out != nil {
		_, _ = w.out.Write(append(head, payload...)) // The reader notices a failure.
	}
}

// dial sets out until that connection ends. The caller holds mu.
func (w *standIn) dial(address string) {
	conn, err := net.Dial("tcp", address)
	if err != nil {
		return
	}
	w.out = conn
	go func() {
		_, _ = io.Copy(io.Discard, conn)
		_ = conn.Close()
		w.mu.Lock()
		defer w.mu.Unlock()
		w.out = nil
	}()
}

func (w *standIn) read(t *testing.T, conn net.Conn) {
	t.Helper()
	defer context.AfterFunc(t.Context(), func() { _ = conn.Close() })()
	defer func() { _ = conn.Close() }()
	frames := frame.Reader{In: frame.NewInput(conn, frame.NewBudget(1<<20), time.Minute), Max: 1 << 20, Small: 1 << 20}
	var decoder kryo.Decoder
	for f, err := frames.Next(); err == nil; f, err = frames.Next() {
		if f.Kind != frame.Task {
			continue
		}
		if int32(f.Code) == w.component("split").First {
			w.mu.Lock()
			w.arrived = append(w.arrived, int64(binary.BigEndian.Uint64(f.Payload[len(f.Payload)-8:])))
			w.mu.Unlock()
			continue
		}
		decoder.Reset(f.Payload[3:])
		tree, _, _ := decoder.Tree()
		if int32(f.Payload[0]) == w.component(topology.BorderID).First { // Each tree of the border is done at once.
			w.send(topology.BorderID, topology.AckerID, tuple.AckStream, kryo.AppendTree([]byte{0}, tree[0], 0, 0, 2))
			continue
		}
		w.mu.Lock()
		w.acked[tree[0]] = true
		w.mu.Unlock()
	}
}

// emit sends the next tuple once, and returns its number.
func (w *standIn) emit() int64 {
	w.mu.Lock()
	w.sent++
	n := uint64(w.sent)
	w.mu.Unlock()
	anchor := binary.LittleEndian.AppendUint64(binary.LittleEndian.AppendUint64([]byte{1}, n), 1)
	w.send("split", "spout", "default", binary.BigEndian.AppendUint64(anchor, n))
	return int64(n)
}

// emitAcked sends tuples until the gateway has acked that many more.
func (w *standIn) emitAcked(t *testing.T, count int) {
	t.Helper()
	before, _ := w.seen()
	nimbustest.Until(t, "acks", func() bool {
		for range count {
			w.emit()
		}
		acked, _ := w.seen()
		return len(acked) >= len(before)+count
	})
}

// settle returns when no tuple that was sent so far can still be acked.
func (w *standIn) settle(t *testing.T) {
	t.Helper()
	var last int64
	nimbustest.Until(t, "the last tuple to be acked", func() bool {
		acked, _ := w.seen()
		if slices.Contains(acked, last) {
			return true
		}
		w.mu.Lock()
		connected := w.out != nil
		w.mu.Unlock()
		if last == 0 || !connected {
			last = w.emit()
		}
		return false
	})
}

// seen returns the sorted numbers that were acked, and those that have arrived in their order.
func (w *standIn) seen() (acked, arrived []int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Sorted(maps.Keys(w.acked)), slices.Clone(w.arrived)
}

// awaitAll waits until every tuple that was acked to a sender has arrived, and returns all arrivals.
func (w *standIn) awaitAll(t *testing.T, sender *standIn) (arrived []int64) {
	t.Helper()
	acked, _ := sender.seen()
	nimbustest.Until(t, fmt.Sprint(len(acked), " acked tuples to arrive"), func() bool {
		_, arrived = w.seen()
		sorted := slices.Sorted(slices.Values(arrived))
		return !slices.ContainsFunc(acked, func(n int64) bool {
			_, found := slices.BinarySearch(sorted, n)
			return !found
		})
	})
	return arrived
}
