// SPDX-License-Identifier: Apache-2.0

// The security of Nimbus's two Thrift ports, and of its calls to supervisors and to other Nimbuses.

package nimbus

import (
	"fmt"
	"net"
	"net/netip"
	"strconv"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/workertoken"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/thrift/rpc"
)

// tlsBuffered bounds the memory for large messages on all TLS connections together, in bytes.
const tlsBuffered = 64 << 20

// thriftPorts holds the settings of both ports, and the clients for Nimbus's own calls.
type thriftPorts struct {
	plain rpc.Config
	tls   *rpc.Config // nil if no TLS port is configured
	// only is set if the TLS port is the only one.
	only    bool
	clients clients
	// tokens is nil if neither port accepts worker tokens.
	tokens *workertoken.Verifier
}

// clients are nil where the other side's port is not secured. Their faults do not stop Nimbus, because supervisors also poll for their
// assignments, and a single Nimbus calls no other.
type clients struct{ supervisors, nimbuses *thriftauth.Client }

// readThriftPorts reads them from a conf. listen is the address to bind to, or "" for all.
func readThriftPorts(conf config.Conf, listen string) (thriftPorts, error) {
	p := thriftPorts{
		plain: rpc.Config{
			Addr:     net.JoinHostPort(listen, strconv.FormatInt(conf.Int(config.NimbusThriftPort, 6627), 10)),
			MaxFrame: int(conf.Int(config.NimbusThriftMaxBufferSize, rpc.DefaultMaxFrame)),
			FrameKey: config.NimbusThriftMaxBufferSize,
			Workers:  int(conf.Int(config.NimbusThriftThreads, rpc.DefaultWorkers)),
			QueueLen: int(conf.Int(config.NimbusQueueSize, rpc.DefaultQueueLen)),
		},
		tokens:  workertoken.VerifierFor(conf, workertoken.Nimbus),
		only:    conf.Bool(config.NimbusThriftTlsServerOnly, false),
		clients: clients{supervisors: thriftauth.LazyClient(conf, thriftauth.Supervisor), nimbuses: thriftauth.LazyClient(conf, thriftauth.Nimbus)},
	}
	if !p.only {
		if err := thriftauth.Serve(conf, thriftauth.Nimbus, p.tokens.OrNil(), &p.plain); err != nil {
			return p, err
		}
	}
	port := conf.Int(config.NimbusThriftTlsPort, 0)
	if port <= 0 && p.only {
		return p, fmt.Errorf("%s needs %s", config.NimbusThriftTlsServerOnly, config.NimbusThriftTlsPort)
	}
	if port <= 0 {
		return p, nil
	}
	p.tls = &rpc.Config{
		Addr: net.JoinHostPort(listen, strconv.FormatInt(port, 10)),
		// Storm does not limit messages on this unframed port, and answers may be large.
		MaxFrame: max(rpc.LargeFrame, int(conf.Int(config.NimbusThriftTlsMaxBufferSize, 0))), FrameKey: config.NimbusThriftTlsMaxBufferSize,
		MaxBuffered: tlsBuffered,
		Workers:     int(conf.Int(config.NimbusThriftTlsThreads, rpc.DefaultWorkers)),
		QueueLen:    p.plain.QueueLen,
	}
	return p, thriftauth.Serve(conf, thriftauth.NimbusTLS, p.tokens.OrNil(), p.tls)
}

// refusedBy returns the addresses that either port has refused in the last minute. secure may be nil.
func refusedBy(plain, secure *rpc.Server) []netip.Addr {
	if secure == nil {
		return plain.Refused()
	}
	return append(plain.Refused(), secure.Refused()...)
}

// tlsOnly reports whether the non-TLS port stays closed.
func (c *Config) tlsOnly() bool { return c.TLSOnly && c.TLS != nil }

// plainPort returns the number of the non-TLS port. As in Storm, it is part of this Nimbus's name even if the port stays closed.
func (c *Config) plainPort(listening net.Addr) int {
	if !c.tlsOnly() {
		return portOf(listening)
	}
	_, text, _ := net.SplitHostPort(c.Server.Addr)
	port, _ := strconv.Atoi(text) // ConfigFrom has written a number
	return port
}
