// SPDX-License-Identifier: Apache-2.0

// This file has the handshake and the connection.

package tlsconn

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"sync"

	"github.com/gust-stream/gust/internal/netio/lowlatency"
)

const (
	// maxHandshake limits the bytes that the other end may send before the handshake is complete.
	maxHandshake = 64 << 10
	// chunk is the number of bytes that are encrypted before they are sent. It is a multiple of the size of a record.
	chunk = 128 << 10
	// maxUnsent limits the buffer of records. Only answers to a flood of key updates could exceed it.
	maxUnsent = 4 * chunk
	// These are the types of the records with which a TLS connection can begin.
	alertRecord, handshakeRecord = 21, 22
)

// ErrPlain means that the other end has sent something other than TLS.
var ErrPlain = errors.New("the other end does not use TLS")

// Conn is a TLS connection whose handshake is complete. Its deadlines and Close are those of the underlying connection.
type Conn struct {
	net.Conn
	trier   net.Conn // the same socket, for writes that must not block
	tls     *tls.Conn
	records *records

	writing sync.Mutex // guards the fields below
	unsent  []byte     // records that the socket has not accepted yet
	// ahead counts the bytes that TryWrite has encrypted but not reported as written. The next write begins with them, and skips them.
	ahead int
}

// records is the connection below the tls.Conn. After the handshake, it collects what is written instead of sending it.
type records struct {
	net.Conn
	// established is set before the Conn is shared. Until then, budget is the number of bytes that may still be read.
	established bool
	budget      int

	mu   sync.Mutex // guards held, to which a Read may add too
	held []byte
}

func (r *records) Read(b []byte) (int, error) {
	if r.established {
		return r.Conn.Read(b)
	}
	if r.budget == 0 {
		return 0, fmt.Errorf("the handshake exceeds %d bytes", maxHandshake)
	}
	n, err := r.Conn.Read(b[:min(len(b), r.budget)])
	// crypto/tls would wait for a whole header, and the first message of another protocol may be shorter.
	if n > 0 && r.budget == maxHandshake && b[0] != handshakeRecord && b[0] != alertRecord {
		return 0, ErrPlain
	}
	r.budget -= n
	return n, err
}

func (r *records) Write(b []byte) (int, error) {
	if !r.established {
		return r.Conn.Write(b)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.held) > maxUnsent {
		return 0, errors.New("too many TLS records are waiting to be sent")
	}
	r.held = append(r.held, b...)
	return len(b), nil
}

// swap returns the collected records, and collects the next ones in empty.
func (r *records) swap(empty []byte) (held []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()
	held, r.held = r.held, empty
	return held
}

// Client runs the client's handshake within the deadline of conn. It does not close conn if that fails.
func Client(conn net.Conn, cfg *tls.Config) (*Conn, error) { return handshake(conn, cfg, tls.Client) }

// Server runs the server's handshake within the deadline of conn. It does not close conn if that fails.
func Server(conn net.Conn, cfg *tls.Config) (*Conn, error) { return handshake(conn, cfg, tls.Server) }

// Adjust returns a copy of cfg to which change is applied, as it is to each result of cfg.GetConfigForClient.
func Adjust(cfg *tls.Config, change func(*tls.Config)) *tls.Config {
	adjusted := cfg.Clone()
	change(adjusted)
	if current := cfg.GetConfigForClient; current != nil {
		adjusted.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			found, err := current(hello)
			if found == nil || err != nil {
				return nil, err
			}
			return Adjust(found, change), nil
		}
	}
	return adjusted
}

func handshake(conn net.Conn, cfg *tls.Config, side func(net.Conn, *tls.Config) *tls.Conn) (*Conn, error) {
	c := &Conn{Conn: conn, trier: lowlatency.Wrap(conn), records: &records{Conn: conn, budget: maxHandshake}}
	// Without tickets, each connection checks the current certificates against the current trust store.
	c.tls = side(c.records, Adjust(cfg, func(cfg *tls.Config) { cfg.DynamicRecordSizingDisabled, cfg.SessionTicketsDisabled = true, true }))
	if err := c.tls.Handshake(); err != nil { //nolint:noctx // the caller's deadline bounds it
		return nil, fmt.Errorf("TLS handshake: %w", err)
	}
	c.records.established = true
	return c, nil
}

// ConnectionState returns the result of the handshake.
func (c *Conn) ConnectionState() tls.ConnectionState { return c.tls.ConnectionState() }

func (c *Conn) Read(b []byte) (int, error) { return c.tls.Read(b) }

// Write sends b. After a timeout, some of the bytes that it reports as written may be waiting for the next Write.
func (c *Conn) Write(b []byte) (int, error) {
	c.writing.Lock()
	defer c.writing.Unlock()
	n := min(c.ahead, len(b))
	c.ahead -= n
	for {
		if len(c.unsent) > 0 {
			sent, err := c.Conn.Write(c.unsent)
			if c.drop(sent); err != nil {
				return n, err
			}
		}
		if n == len(b) {
			return n, nil
		}
		next := b[n:min(n+chunk, len(b))]
		if err := c.encrypt(next); err != nil {
			return n, err
		}
		n += len(next)
	}
}

// TryWrite implements lowlatency.Trier. It returns either len(b) or 0. After 0, the next write must begin with the same bytes.
func (c *Conn) TryWrite(b []byte) int {
	if len(b) > chunk || !c.writing.TryLock() {
		return 0
	}
	defer c.writing.Unlock()
	if len(c.unsent) > 0 || c.ahead > 0 || c.encrypt(b) != nil {
		return 0
	}
	if c.drop(lowlatency.TryWrite(c.trier, c.unsent)); len(c.unsent) > 0 {
		c.ahead = len(b)
		return 0
	}
	return len(b)
}

// encrypt fills unsent, which must be empty. The caller holds writing.
func (c *Conn) encrypt(b []byte) error {
	_, err := c.tls.Write(b)
	c.unsent = c.records.swap(c.unsent)
	return err
}

// drop removes the bytes that were sent from unsent. The caller holds writing.
func (c *Conn) drop(sent int) {
	if sent == len(c.unsent) {
		c.unsent = c.unsent[:0]
	} else {
		c.unsent = slices.Delete(c.unsent, 0, sent)
	}
}

// CloseWrite sends what is waiting, and then shuts down the sending side of the socket.
func (c *Conn) CloseWrite() error {
	if _, err := c.Write(nil); err != nil {
		return err
	}
	if tcp, ok := c.Conn.(interface{ CloseWrite() error }); ok {
		return tcp.CloseWrite()
	}
	return c.Close()
}
