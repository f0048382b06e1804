// SPDX-License-Identifier: Apache-2.0

// This file holds the configuration of a Server, with its defaults and checks.

package server

import (
	"cmp"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/internal/netio/trust"
	"github.com/gust-stream/gust/internal/sys/fdlimit"
)

// Config says where a Server listens, where it keeps its files, and its limits.
// Zero values mean the default.
type Config struct {
	// Addr is host:port to listen on; port 0 picks a free one. Required.
	Addr string
	// Trusted has the other hosts that may connect.
	Trusted trust.Networks
	// Dir holds the log and snapshots, and belongs to one server at a time. Required.
	Dir string
	// TickTime is ZooKeeper's unit of session time. Default 2 s.
	TickTime time.Duration
	// MinSessionTimeout and MaxSessionTimeout bound what clients may ask for.
	// Defaults: 2 and 20 ticks.
	MinSessionTimeout, MaxSessionTimeout time.Duration
	// MaxFrame is the largest request in bytes, Java's jute.maxbuffer. Default 0xfffff.
	MaxFrame int
	// MaxConns bounds the open connections. At the limit, the oldest connection without a session is closed to make room. If there is none, the
	// new connection is closed. Default 20000.
	MaxConns int
	// Files, if set, is this server's share of the process's file descriptors. It bounds the connections in the same way as MaxConns.
	Files *fdlimit.Share
	// HandshakeTimeout is how long a connection may stay silent before its session
	// starts, and how long a required login may take. Default 10 s.
	HandshakeTimeout time.Duration
	// SnapshotBytes is how much log is written between two snapshots. Default 16 MiB.
	SnapshotBytes int64
	// ContainerCheck is how often empty container znodes are deleted. Default 60 s.
	ContainerCheck time.Duration
	// SuperDigest is the user:hash of a digest identity that passes every ACL, like ZooKeeper's
	// zookeeper.DigestAuthenticationProvider.superDigest. By default there is none.
	SuperDigest string
	// TLS, where set, makes the server speak only TLS. A verified certificate gives its client an identity of the scheme x509.
	TLS *tls.Config
	// Logins, where set, offers SASL or requires a login.
	Logins *Logins
}

const (
	defaultTick     = 2 * time.Second
	defaultMaxFrame = 0xfffff
	defaultMaxConns = 20000
	defaultSnapshot = 16 << 20

	maxFrameLimit = 64 << 20
)

// withDefaults replaces zero values by their defaults.
func (c Config) withDefaults() Config {
	c.TickTime = cmp.Or(c.TickTime, defaultTick)
	c.MinSessionTimeout = cmp.Or(c.MinSessionTimeout, 2*c.TickTime)
	c.MaxSessionTimeout = cmp.Or(c.MaxSessionTimeout, 20*c.TickTime)
	c.MaxFrame = cmp.Or(c.MaxFrame, defaultMaxFrame)
	c.MaxConns = cmp.Or(c.MaxConns, defaultMaxConns)
	c.HandshakeTimeout = cmp.Or(c.HandshakeTimeout, 10*time.Second)
	c.SnapshotBytes = cmp.Or(c.SnapshotBytes, defaultSnapshot)
	c.ContainerCheck = cmp.Or(c.ContainerCheck, time.Minute)
	return c
}

// Validate returns an error that lists every invalid setting.
func (c Config) Validate() error {
	c = c.withDefaults()
	var errs []error
	check := func(ok bool, format string, args ...any) {
		if !ok {
			errs = append(errs, fmt.Errorf("zookeeper server: "+format, args...))
		}
	}
	check(c.Addr != "", "no address to listen on")
	check(c.Dir != "", "no directory for log and snapshots")
	check(c.TickTime >= time.Millisecond, "tick time %v is below 1ms", c.TickTime)
	check(c.MinSessionTimeout > 0 && c.MinSessionTimeout <= c.MaxSessionTimeout,
		"session timeouts %v to %v are not a range", c.MinSessionTimeout, c.MaxSessionTimeout)
	check(c.MaxFrame >= 1024 && c.MaxFrame <= maxFrameLimit, "largest frame %d is not within 1024 and %d", c.MaxFrame, maxFrameLimit)
	check(c.MaxConns > 0, "connection limit %d is not positive", c.MaxConns)
	check(c.HandshakeTimeout > 0, "handshake timeout %v is not positive", c.HandshakeTimeout)
	check(c.SnapshotBytes > 0, "snapshot interval %d bytes is not positive", c.SnapshotBytes)
	check(c.ContainerCheck > 0, "container check interval %v is not positive", c.ContainerCheck)
	check(c.SuperDigest == "" || strings.Contains(c.SuperDigest, ":"), "super digest is not user:hash")
	if c.Logins != nil {
		for _, id := range slices.Concat(c.Logins.Admins, c.Logins.Users) {
			scheme, name, _ := strings.Cut(id, ":")
			check(name != "" && slices.Contains([]string{"digest", "sasl", "x509"}, scheme), "identity %q is not digest:user:hash, sasl:name or x509:subject", id)
		}
	}
	return errors.Join(errs...)
}
