// SPDX-License-Identifier: Apache-2.0

// This file opens a client's connection, and performs its TLS and SASL handshakes.

package rpc

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"
	"syscall"
	"time"

	"github.com/gust-stream/gust/internal/identity/sasl"
)

// dial connects within cfg.ConnectTimeout, and clears cfg.Unframed if it logs in. An error names the address.
func dial(ctx context.Context, addr string, cfg *ClientConfig) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, cfg.ConnectTimeout)
	defer cancel()
	host, _, _ := net.SplitHostPort(addr) // the dialer reports a malformed address
	var exchange sasl.Client
	if cfg.Login != nil {
		var err error
		if exchange, err = cfg.Login.Start(ctx, host); err != nil {
			return nil, fmt.Errorf("connect to %s: %w: %w", addr, ErrLogin, err)
		}
	}
	nc, err := open(ctx, addr, host, cfg)
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Addr != nil {
		return nil, err // it already names the address
	}
	if err == nil && exchange != nil {
		cfg.Unframed = false
		if err = logIn(ctx, nc, exchange); err != nil {
			_ = nc.Close() // the error says more
		}
	}
	if err != nil {
		return nil, fmt.Errorf("connect to %s: %w", addr, err)
	}
	return nc, nil
}

func open(ctx context.Context, addr, host string, cfg *ClientConfig) (net.Conn, error) {
	if cfg.TLS == nil {
		return (&net.Dialer{}).DialContext(ctx, "tcp", addr)
	}
	nc, err := (&tls.Dialer{Config: cfg.TLS}).DialContext(ctx, "tcp", addr)
	if hungUp(err) {
		return nil, fmt.Errorf("the server closed the connection during the TLS handshake; check that this port uses TLS: %w", err)
	}
	if tc, ok := nc.(*tls.Conn); ok && cfg.VerifyHost != nil {
		if err := cfg.VerifyHost(tc.ConnectionState().PeerCertificates[0], host); err != nil {
			_ = nc.Close() // the error says more
			return nil, fmt.Errorf("check the server's certificate: %w", err)
		}
	}
	return nc, markRefusal(err)
}

// markRefusal adds ErrLogin to an alert with which a TLS server refuses the client's certificate. With TLS 1.3, that alert arrives in
// place of the first answer. crypto/tls does not export the type of received alerts, so only their text tells them apart.
func markRefusal(err error) error {
	if op, ok := errors.AsType[*net.OpError](err); ok && op.Op == "remote error" && strings.Contains(op.Err.Error(), "certificate") {
		return fmt.Errorf("%w: the server does not accept this client's certificate, which may be missing, expired, revoked or from another CA: %w", ErrLogin, err)
	}
	return err
}

// logIn runs the SASL exchange until ctx ends. It reads no byte beyond it.
func logIn(ctx context.Context, nc net.Conn, exchange sasl.Client) error {
	stop := context.AfterFunc(ctx, func() { _ = nc.SetDeadline(time.Unix(1, 0)) }) // it fails only if the connection is closed already
	err := initiateSASL(nc, nc, exchange)
	switch {
	case !stop():
		return fmt.Errorf("the server did not finish the %s login: %w", exchange.Mechanism(), ctx.Err())
	case hungUp(err), errors.Is(err, errNotSASL): // A server that is stopping does the same, so this is no ErrLogin.
		return fmt.Errorf("the server did not answer the %s login; check that it has the same Thrift transport as this client: %w", exchange.Mechanism(), err)
	case err != nil:
		return fmt.Errorf("%s %w: %w", exchange.Mechanism(), ErrLogin, err)
	}
	return nil
}

func hungUp(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, syscall.ECONNRESET)
}
