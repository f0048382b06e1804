// SPDX-License-Identifier: Apache-2.0

// This file defines the settings of a Server and of a Client, and their defaults.

package rpc

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"math"
	"net"
	"time"

	"github.com/gust-stream/gust/internal/identity/sasl"
	"github.com/gust-stream/gust/internal/netio/trust"
	"github.com/gust-stream/gust/internal/sys/fdlimit"
)

// Defaults for settings that are left at zero. They are those of Storm's
// nimbus, apart from the bounds that Storm does not have.
const (
	// DefaultMaxFrame is Storm's nimbus.thrift.max_buffer_size in bytes.
	DefaultMaxFrame = 1 << 20
	// LargeFrame is the largest frame that gust's own daemons accept from each other where Storm's bound is too low, in
	// bytes.
	LargeFrame = 16 << 20
	// DefaultWorkers is Storm's nimbus.thrift.threads.
	DefaultWorkers = 64
	// DefaultQueueLen is Storm's nimbus.queue.size.
	DefaultQueueLen = 100_000
	// DefaultMaxConns leaves room for ten thousand idle peers below the usual
	// limit of open files.
	DefaultMaxConns = 16_384
	// DefaultReadIdleTimeout is Storm's nimbus.thrift.client.socket timeout: no Storm client keeps an unused connection
	// for longer.
	DefaultReadIdleTimeout = 10 * time.Minute
	// DefaultFrameTimeout bounds the time between a frame's first byte and its last.
	DefaultFrameTimeout = 30 * time.Second
	// DefaultWriteTimeout bounds the time a peer may take to accept a reply.
	DefaultWriteTimeout = 30 * time.Second
	// DefaultShutdownGrace bounds the time running calls get when a server stops.
	DefaultShutdownGrace = 5 * time.Second
	// DefaultConnectTimeout bounds a client's connect and handshakes together.
	DefaultConnectTimeout = 10 * time.Second
	// DefaultCallTimeout bounds a client's call where its context has no earlier deadline.
	DefaultCallTimeout = 10 * time.Minute
)

// Config says where a Server listens and how much a peer may ask of it. Zero
// fields take the defaults above.
type Config struct {
	// Addr is host:port; port 0 lets the system choose.
	Addr string
	// Listener, if set, is served in place of Addr. Run and Close close it.
	Listener net.Listener
	// Trusted has the other hosts that may connect.
	Trusted trust.Networks
	// MaxFrame bounds a frame in bytes, its length prefix not counted, in both directions.
	MaxFrame int
	// FrameKey is the conf key of MaxFrame, which is named when a request or a reply is above it. It may be empty.
	FrameKey string
	// MaxRequest and MaxEncoded replace MaxFrame for requests and for the answers of Encoded and Assembled handlers, if they are
	// larger.
	MaxRequest, MaxEncoded int
	// Workers is how many calls run at once.
	Workers int
	// MaxConns is how many connections are open at once. At the limit a new connection evicts one whose peer has stalled,
	// or else the longest idle one, or is refused. With TLS or SASL, it does so only after its handshake.
	MaxConns int
	// Files, if set, limits connections to a share of the process's file descriptors, with the same eviction as
	// MaxConns.
	Files *fdlimit.Share
	// QueueLen is how many calls may wait for one of the Workers; further
	// calls are answered with an exception at once.
	QueueLen int
	// MaxBuffered bounds, in bytes and over all connections together, the
	// larger frames that are being received or handled and the replies that
	// wait for their reader. Zero means 64 times MaxFrame, and it is never
	// less than two frames. Package intake says what happens when it is full.
	MaxBuffered int64
	// ReadIdleTimeout is how long a connection may stay without a call, or without the start of its handshake.
	ReadIdleTimeout time.Duration
	// FrameTimeout is how long a frame may take from its first byte to its last, and the same for TLS and SASL
	// together.
	FrameTimeout time.Duration
	// WriteTimeout is how long a peer may take to accept a reply.
	WriteTimeout time.Duration
	// ShutdownGrace is how long running calls may go on after Run is told to stop. Their contexts are then cancelled,
	// and they get the same time again to return.
	ShutdownGrace time.Duration
	// TLS, if set, is used on every connection.
	TLS *tls.Config
	// CheckCertificate, if set, says what is wrong with the server's own certificate. Its error is added to that of a failed
	// handshake, because clients do not say why they reject a certificate.
	CheckCertificate func() error
	// Mechanisms, if set, makes every connection log in with one of these SASL mechanisms. Each function begins one exchange.
	Mechanisms map[string]func() (sasl.Server, error)
	// CheckToken, if set, is asked before a call whether the worker token with which its connection has logged in is still valid. An
	// error closes the connection. An answer counts for CheckTokenEvery.
	CheckToken      func(token string) error
	CheckTokenEvery time.Duration
	// OptionalSASL lets a peer that uses TLS make calls without logging in with one of Mechanisms.
	OptionalSASL bool
	// LocalSASL lets a peer on this machine do without TLS if it logs in with one of Mechanisms.
	LocalSASL bool
	// Refused, if set, is told of each failed handshake, except if the peer sent nothing. It is called concurrently.
	Refused func(peer PeerInfo, err error)
	// Guard, if set, runs before every handler, including those of Encoded and Assembled, and returns the handler's context. args is
	// the encoded argument struct, which is valid only during the call. An error refuses the call: a *Refusal is sent as its result,
	// and the text of any other error as a TApplicationException.
	Guard func(ctx context.Context, method string, args []byte) (context.Context, error)
	// Unframed sends and expects messages without frames, as Storm does over TLS. The frame limits then apply to
	// messages. A connection that has logged in with SASL always has frames.
	Unframed bool
	// Sessions gives each connection a [Session].
	Sessions bool
	// Timed makes the server record the duration of each call; see [Server.Timings].
	Timed bool
	// Encoded holds, by method name, handlers that may answer without
	// decoding and encoding. See EncodedFunc.
	Encoded map[string]EncodedFunc
	// Assembled is like Encoded, for answers that consist of several cached pieces.
	Assembled map[string]AssembledFunc
}

// AssembledFunc is an [EncodedFunc] whose result is the concatenation of the pieces, which are sent without being copied.
type AssembledFunc func(ctx context.Context, args []byte) (pieces [][]byte, ok bool)

// EncodedFunc answers a call with bytes that were encoded earlier. args is the encoded argument struct, which is
// valid only during the call and must not be changed. result is the method's XxxResult struct as Encode returns it.
// It must not be changed afterwards, since it may still be being sent. Returning false passes the call to the
// ordinary processor. The function counts against Config.Workers and gets the context of an ordinary call. A result
// may be as large as Config.MaxEncoded, but the function must know whether the peer accepts more than MaxFrame.
type EncodedFunc func(ctx context.Context, args []byte) (result []byte, ok bool)

// withDefaults fills what was left out.
func (c Config) withDefaults() Config {
	c.MaxFrame = cmp.Or(c.MaxFrame, DefaultMaxFrame)
	c.MaxRequest, c.MaxEncoded = max(c.MaxRequest, c.MaxFrame), max(c.MaxEncoded, c.MaxFrame)
	c.Workers = cmp.Or(c.Workers, DefaultWorkers)
	c.MaxConns = cmp.Or(c.MaxConns, DefaultMaxConns)
	c.QueueLen = cmp.Or(c.QueueLen, DefaultQueueLen)
	c.MaxBuffered = max(cmp.Or(c.MaxBuffered, 64*int64(c.MaxFrame)), 2*int64(c.MaxRequest))
	c.ReadIdleTimeout = cmp.Or(c.ReadIdleTimeout, DefaultReadIdleTimeout)
	c.FrameTimeout = cmp.Or(c.FrameTimeout, DefaultFrameTimeout)
	c.WriteTimeout = cmp.Or(c.WriteTimeout, DefaultWriteTimeout)
	c.ShutdownGrace = cmp.Or(c.ShutdownGrace, DefaultShutdownGrace)
	return c
}

// check returns an error that lists every invalid setting.
func (c Config) check() error {
	var faults []error
	for _, size := range []int{c.MaxFrame, c.MaxRequest, c.MaxEncoded} {
		if size < 0 || size > math.MaxInt32-4 {
			faults = append(faults, fmt.Errorf("largest frame: %d bytes is outside 1..%d", size, math.MaxInt32-4))
			break
		}
	}
	for _, f := range []struct {
		name  string
		value int64
	}{
		{"workers", int64(c.Workers)},
		{"connections", int64(c.MaxConns)},
		{"queue length", int64(c.QueueLen)},
		{"read idle timeout", int64(c.ReadIdleTimeout)},
		{"frame timeout", int64(c.FrameTimeout)},
		{"write timeout", int64(c.WriteTimeout)},
		{"shutdown grace", int64(c.ShutdownGrace)},
	} {
		if f.value < 0 {
			faults = append(faults, fmt.Errorf("%s: %d is negative", f.name, f.value))
		}
	}
	return errors.Join(faults...)
}

// ClientConfig bounds what a Client waits for and accepts. Zero fields take
// the defaults above.
type ClientConfig struct {
	// ConnectTimeout bounds connecting, including TLS and the login.
	ConnectTimeout time.Duration
	// CallTimeout bounds each call; an earlier deadline of the call's context counts.
	CallTimeout time.Duration
	// MaxFrame bounds a frame in bytes, its length prefix not counted, in both directions.
	MaxFrame int
	// TLS, if set, is used on the connection. Its ServerName defaults to the dialled host.
	TLS *tls.Config
	// Unframed leaves out the frames, as Storm's servers expect over TLS, unless the connection logs in with SASL.
	Unframed bool
	// VerifyHost, if set, decides whether the server's certificate is that of the dialled host, even if TLS skips the standard verification.
	VerifyHost func(server *x509.Certificate, host string) error
	// Login, if set, authenticates the connection with SASL.
	Login Login
}

func (c ClientConfig) withDefaults() ClientConfig {
	c.ConnectTimeout = cmp.Or(c.ConnectTimeout, DefaultConnectTimeout)
	c.CallTimeout = cmp.Or(c.CallTimeout, DefaultCallTimeout)
	c.MaxFrame = cmp.Or(c.MaxFrame, DefaultMaxFrame)
	return c
}
