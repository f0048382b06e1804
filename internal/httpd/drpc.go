// SPDX-License-Identifier: Apache-2.0

// This file has what the DRPC server needs beyond the other HTTP servers: its keys, and requests that wait for minutes.

package httpd

import (
	"context"
	"net"

	"github.com/gust-stream/gust/config"
)

// ForDRPC reads the drpc.http.* and drpc.https.* keys. Like the logviewer, the DRPC server trusts no proxy that is not listed.
func ForDRPC(conf config.Conf) (Config, error) {
	cfg, err := read(conf, keys{
		port: config.DrpcHttpPort, tlsPort: config.DrpcHttpsPort, noPlain: config.DrpcDisableHttpBinding,
		filter: config.DrpcHttpFilter, params: config.DrpcHttpFilterParams,
		store: config.DrpcHttpsKeystorePath, storePassword: config.DrpcHttpsKeystorePassword, keyPassword: config.DrpcHttpsKeyPassword,
		trust: config.DrpcHttpsTruststorePath, opener: config.DrpcHttpsTruststorePassword,
		need: config.DrpcHttpsNeedClientAuth, want: config.DrpcHttpsWantClientAuth, jvmOptions: config.DrpcChildopts, noDoAs: true,
	})
	if !conf.Has(config.DrpcHttpPort) {
		cfg.Port = -1
	}
	cfg.HeaderBytes = 8192 // Jetty's default; ui.header.buffer.bytes does not apply to DRPC
	cfg.MaxConns = 8192    // each request in progress has a connection
	return cfg, err
}

type connKey struct{}

// tracked is the value of connKey in the context of a request.
type tracked struct {
	conns *conns
	conn  net.Conn
}

// Waiting keeps the connection of a request from being closed in favour of new ones, until done is called. A handler uses it while
// the server, not the peer, is the reason for the wait.
func Waiting(ctx context.Context) (done func()) {
	t, ok := ctx.Value(connKey{}).(tracked)
	if !ok {
		return func() {}
	}
	t.conns.mu.Lock()
	defer t.conns.mu.Unlock()
	t.conns.waiting[t.conn] = true
	return func() {
		t.conns.mu.Lock()
		defer t.conns.mu.Unlock()
		delete(t.conns.waiting, t.conn)
		t.conns.touch(t.conn) // After a long wait it is the oldest, and would be closed before its answer is written.
	}
}
