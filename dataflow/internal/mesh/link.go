// SPDX-License-Identifier: Apache-2.0

package mesh

// This file reads and writes the frames of one connection.

import (
	"bufio"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/internal/netio/tlsconn"
)

const (
	// ping is the length that stands for a sign of life.
	ping = 0xffffffff
	// pingsPerTimeout is how many of those an idle connection carries within Config.Timeout.
	pingsPerTimeout = 6
	// smallFrame is the length up to which copying a frame is cheaper than giving it its own place in a vectored write.
	smallFrame = 2 << 10
	// smallEncryptedFrame is that length with TLS, which has no vectored writes.
	smallEncryptedFrame = 64 << 10
	// readBuffer is the size of the reader's buffer. Longer frames are read in place.
	readBuffer = 32 << 10
	// firstAllocation is how much of a frame is allocated before its bytes have arrived.
	firstAllocation = 1 << 20
)

// link is one established connection.
type link struct {
	conn    net.Conn
	timeout time.Duration
	queued  chan struct{} // holds a signal while queue is not empty
	done    chan struct{} // closed after the receiver has been told of the end

	mu    sync.Mutex
	queue [][]byte
}

func newLink(conn net.Conn, timeout time.Duration) *link {
	return &link{conn: conn, timeout: timeout, queued: make(chan struct{}, 1), done: make(chan struct{})}
}

func (l *link) send(frame []byte) {
	l.mu.Lock()
	l.queue = append(l.queue, frame)
	l.mu.Unlock()
	signal(l.queued)
}

// run passes frames in both directions until the connection fails or is closed, and returns the first cause. When finish is closed, it
// writes what is queued and then waits for the other end to close the connection.
func (l *link) run(finish <-chan struct{}, receive func(frame []byte) error) error {
	stop, causes := make(chan struct{}), make(chan error, 2)
	end := func(cause error) {
		causes <- cause
		_ = l.conn.Close() // it ends the other direction
	}
	var writing sync.WaitGroup
	writing.Go(func() {
		if err := l.writeAll(finish, stop); err != nil {
			end(err)
		}
	})
	end(readFrames(bufio.NewReaderSize(l, readBuffer), receive))
	close(stop)
	writing.Wait()
	return <-causes
}

// Read reads from the connection, and fails if the other end is silent for too long.
func (l *link) Read(p []byte) (int, error) {
	if err := l.conn.SetReadDeadline(time.Now().Add(l.timeout)); err != nil {
		return 0, err
	}
	n, err := l.conn.Read(p)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		err = fmt.Errorf("it has sent nothing for %v", l.timeout)
	}
	return n, err
}

// readFrames hands each frame to receive, which then owns it, until there is an error.
func readFrames(r io.Reader, receive func(frame []byte) error) error {
	var head [4]byte
	for {
		if _, err := io.ReadFull(r, head[:]); err != nil {
			return err
		}
		announced := binary.LittleEndian.Uint32(head[:])
		if announced == ping {
			continue
		}
		if announced > engine.MaxFrame {
			return fmt.Errorf("it announced a frame of %d bytes, and the limit is %d", announced, engine.MaxFrame)
		}
		var frame []byte
		for length := int(announced); len(frame) < length; { // memory grows with the bytes that have arrived
			have, more := len(frame), min(length-len(frame), max(firstAllocation, len(frame)))
			frame = slices.Grow(frame, more)[:have+more]
			if _, err := io.ReadFull(r, frame[have:]); err != nil {
				return fmt.Errorf("read a frame of %d bytes: %w", length, err)
			}
		}
		if err := receive(frame); err != nil {
			return err
		}
	}
}

// writeAll writes everything that has been queued with one system call, again and again.
func (l *link) writeAll(finish, stop <-chan struct{}) error {
	tick := time.NewTicker(l.timeout / pingsPerTimeout)
	defer tick.Stop()
	var w frameWriter
	_, w.encrypted = l.conn.(*tlsconn.Conn)
	var frames [][]byte
	for last := false; !last; {
		pinging := false
		select {
		case <-stop:
			return nil
		case <-finish:
			last = true
		case <-tick.C:
			pinging = true
		case <-l.queued:
		}
		l.mu.Lock()
		frames, l.queue = l.queue, frames[:0]
		l.mu.Unlock()
		if err := l.write(w.encode(frames, pinging)); err != nil {
			return err
		}
		clear(frames)
	}
	// Closing the whole connection with unread input would reset it, and the other end could lose the last frames.
	if tcp, ok := l.conn.(interface{ CloseWrite() error }); ok {
		return tcp.CloseWrite()
	}
	return net.ErrClosed
}

// write fails if the other end takes no byte for too long.
func (l *link) write(pieces net.Buffers) error {
	for len(pieces) > 0 {
		if err := l.conn.SetWriteDeadline(time.Now().Add(l.timeout)); err != nil {
			return err
		}
		switch n, err := pieces.WriteTo(l.conn); {
		case err == nil:
		case !errors.Is(err, os.ErrDeadlineExceeded):
			return err
		case n == 0:
			return fmt.Errorf("it has read nothing for %v", l.timeout)
		}
	}
	return nil
}

// frameWriter holds the buffers from which writes are assembled.
type frameWriter struct {
	small  []byte // lengths and small frames
	pieces net.Buffers
	// encrypted is set if each piece costs a TLS record and a system call of its own.
	encrypted bool
}

// encode returns the bytes of frames, or of a ping if there are none and one is due. They are valid until the next call.
func (w *frameWriter) encode(frames [][]byte, pinging bool) net.Buffers {
	w.small, w.pieces = w.small[:0], w.pieces[:0]
	if pinging && len(frames) == 0 {
		w.small = binary.LittleEndian.AppendUint32(w.small, ping)
	}
	start := 0
	for _, frame := range frames {
		w.small = binary.LittleEndian.AppendUint32(w.small, uint32(len(frame)))
		if len(frame) <= smallFrame || w.encrypted && len(frame) <= smallEncryptedFrame {
			w.small = append(w.small, frame...)
			continue
		}
		w.pieces = append(w.pieces, w.small[start:], frame) // if small grows later, this piece keeps the old array
		start = len(w.small)
	}
	if start < len(w.small) {
		w.pieces = append(w.pieces, w.small[start:])
	}
	return w.pieces
}
