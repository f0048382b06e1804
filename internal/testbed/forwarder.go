// SPDX-License-Identifier: Apache-2.0

// This file is a TCP link on loopback that can be broken or delayed, and counts its bytes. Unlike package netem, it needs no root.

package testbed

import (
	"context"
	"errors"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// Forwarder passes connections on to a target. It is safe for concurrent use.
type Forwarder struct {
	listener  net.Listener
	running   sync.WaitGroup
	forwarded atomic.Int64
	delay     atomic.Int64

	mu     sync.Mutex // guards broken and open
	broken bool
	open   []net.Conn
}

// NewForwarder listens on loopback until Close is called.
func NewForwarder(ctx context.Context, target string) (*Forwarder, error) {
	listener, err := new(net.ListenConfig).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	f := &Forwarder{listener: listener}
	f.running.Go(func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			f.running.Go(func() { f.serve(ctx, conn, target) })
		}
	})
	return f, nil
}

// Addr is where callers connect.
func (f *Forwarder) Addr() string { return f.listener.Addr().String() }

// Forwarded returns the bytes that have gone to the target.
func (f *Forwarder) Forwarded() int64 { return f.forwarded.Load() }

// SetRoundTrip delays all bytes that are read from now on by half of trip.
func (f *Forwarder) SetRoundTrip(trip time.Duration) { f.delay.Store(int64(trip / 2)) }

// admit reports whether a connection may pass.
func (f *Forwarder) admit(conn net.Conn) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.open = append(f.open, conn)
	return !f.broken
}

func (f *Forwarder) serve(ctx context.Context, caller net.Conn, target string) {
	defer func() { _ = caller.Close() }() // It may be closed already.
	if !f.admit(caller) {
		return
	}
	callee, err := new(net.Dialer).DialContext(ctx, "tcp", target)
	if err != nil {
		return // The caller sees the connection end.
	}
	pipe := func(to io.Writer, from io.Reader) {
		underWay := make(chan segment, maxSegments)
		f.running.Go(func() { f.read(from, underWay) })
		for s := range underWay {
			<-time.After(time.Until(s.due))
			if _, err := to.Write(s.bytes); err != nil { // The two ends report what goes wrong.
				_ = errors.Join(caller.Close(), callee.Close())
			}
		}
		_ = errors.Join(caller.Close(), callee.Close())
	}
	f.running.Go(func() { pipe(caller, callee) })
	pipe(countedWriter{callee, &f.forwarded}, caller)
}

// maxSegments bounds the reads that are under way in one direction.
const maxSegments = 256

// segment is the result of one read, with the time at which it arrives.
type segment struct {
	bytes []byte
	due   time.Time
}

func (f *Forwarder) read(from io.Reader, underWay chan<- segment) {
	defer close(underWay)
	buffer := make([]byte, 32<<10)
	for {
		n, err := from.Read(buffer)
		if err != nil {
			return
		}
		underWay <- segment{slices.Clone(buffer[:n]), time.Now().Add(time.Duration(f.delay.Load()))}
	}
}

type countedWriter struct {
	io.Writer
	count *atomic.Int64
}

func (w countedWriter) Write(b []byte) (int, error) {
	n, err := w.Writer.Write(b)
	w.count.Add(int64(n))
	return n, err
}

// Break closes all connections, and each new one until Restore is called.
func (f *Forwarder) Break() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.broken = true
	for _, conn := range f.open {
		_ = conn.Close() // It may be closed already.
	}
	f.open = nil
}

// Restore ends a break.
func (f *Forwarder) Restore() {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.broken = false
}

// Close closes the port and all connections.
func (f *Forwarder) Close() {
	_ = f.listener.Close() // It only ends the loop.
	f.Break()
	f.running.Wait()
}
