// SPDX-License-Identifier: Apache-2.0

// This file listens, and bounds what a peer can take.

package httpd

import (
	"cmp"
	"context"
	"crypto/tls"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"strconv"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/internal/sys/fdlimit"
)

const idleTimeout = time.Minute

// StatusHeader has the status that fits a fault, also where Storm's is 500. The UI reads it of logviewers, the web page of the UI.
const StatusHeader = "Gust-Status"

// Listeners are the open ports of a server; one of the two may be nil.
type Listeners struct {
	Plain, TLS net.Listener
}

// Listen opens the ports on an address; "" is every address of this machine.
func (c *Config) Listen(ctx context.Context, host string) (l Listeners, err error) {
	open := func(key string, port int) (net.Listener, error) {
		one, err := (&net.ListenConfig{}).Listen(ctx, "tcp", net.JoinHostPort(host, strconv.Itoa(port)))
		if err != nil {
			l.Close()
			return nil, fmt.Errorf("open %s: %w", key, err)
		}
		return one, nil
	}
	if c.Port >= 0 {
		if l.Plain, err = open(c.keys.port, c.Port); err != nil {
			return Listeners{}, err
		}
	}
	if c.TLS != nil {
		if l.TLS, err = open(c.keys.tlsPort, c.TLSPort); err != nil {
			return Listeners{}, err
		}
	}
	return l, nil
}

// URL is scheme, address and port, those of TLS where there are both; "" if nothing is open.
func (l Listeners) URL() string {
	switch {
	case l.TLS != nil:
		return "https://" + l.TLS.Addr().String()
	case l.Plain != nil:
		return "http://" + l.Plain.Addr().String()
	}
	return ""
}

// Close gives the ports back where Serve will not be called.
func (l Listeners) Close() {
	for _, one := range []net.Listener{l.Plain, l.TLS} {
		if one != nil {
			_ = one.Close() // it fails when it is closed already
		}
	}
}

// Serve answers until ctx ends; requests that are under way then are cut off. It closes the listeners, and returns when all handlers have.
// Each connection takes one of files; nil gives without end.
func (c *Config) Serve(ctx context.Context, l Listeners, handler http.Handler, files *fdlimit.Share, log *zap.Logger) error {
	group, serving := errgroup.WithContext(ctx)
	open := &conns{
		limit: cmp.Or(c.MaxConns, DefaultMaxConns), files: files, load: cmp.Or(c.Load, &Load{}),
		ends: map[net.Conn]context.CancelFunc{}, waiting: map[net.Conn]bool{},
	}
	server := &http.Server{
		Handler: c.audited(c.admit(l, handler, log)), ConnContext: open.begin, ConnState: open.changed, MaxHeaderBytes: c.HeaderBytes,
		ReadTimeout: c.Timeout, WriteTimeout: 2 * c.Timeout, IdleTimeout: idleTimeout,
		BaseContext: func(net.Listener) context.Context { return serving },
	}
	if c.Login != nil && c.Login.spnego != nil {
		server.MaxHeaderBytes += negotiateHeaderBytes
		for _, warning := range c.Login.warnings {
			log.Warn("a parameter of the login filter is not applied", zap.String("reason", warning))
		}
	}
	server.ErrorLog, _ = zap.NewStdLogAt(log, zap.InfoLevel) // it fails for unknown levels only
	if c.Audit != nil {
		server.ErrorLog.SetOutput(handshakeLog{server.ErrorLog.Writer(), c.Audit})
	}
	defer context.AfterFunc(serving, l.Close)()
	if l.Plain != nil {
		group.Go(func() error { return server.Serve(l.Plain) })
	}
	if l.TLS != nil {
		group.Go(func() error { return server.Serve(tls.NewListener(l.TLS, c.TLS)) })
	}
	err := group.Wait()
	open.closeAll()
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return fmt.Errorf("serve %s: %w", l.URL(), err)
}

// Fail answers with an error in Storm's form: {"error": "403 Forbidden", "errorMessage": message}.
func Fail(w http.ResponseWriter, status int, message string) {
	w.Header().Set("Content-Type", "application/json;charset=utf-8")
	w.Header().Set("Cache-Control", "no-cache, no-store")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(Fault(status, message)) // a peer that is gone needs no answer
}

// Fault is the value that Fail sends.
func Fault(status int, message string) map[string]string {
	text := http.StatusText(status)
	if status == http.StatusInternalServerError {
		text = "Server Error" // Jetty's words
	}
	return map[string]string{"error": fmt.Sprint(status, " ", text), "errorMessage": message}
}

// Flowing gives a writer for an answer that takes long, such as a download or a stream of events. Each write is sent at once, and has
// patience from its own beginning. The next write or the end of the answer may follow up to a minute later.
func Flowing(w http.ResponseWriter, patience time.Duration) io.Writer {
	return flowing{w, http.NewResponseController(w), patience}
}

type flowing struct {
	w        io.Writer
	control  *http.ResponseController
	patience time.Duration
}

func (f flowing) Write(p []byte) (int, error) {
	_ = f.control.SetWriteDeadline(time.Now().Add(f.patience)) // without a connection there is no deadline to move
	n, err := f.w.Write(p)
	if err == nil {
		err = f.control.Flush()
	}
	if err == nil { // A deadline that passes in a pause resets an HTTP/2 stream, and keeps HTTP/1 from writing the end of the answer.
		_ = f.control.SetWriteDeadline(time.Now().Add(idleTimeout + f.patience))
	}
	return n, err
}
