// SPDX-License-Identifier: Apache-2.0

// This file holds what a client proves itself with, and secures each new connection with it.

package cluster

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/identity/jaas"
	"github.com/gust-stream/gust/internal/identity/kerberos"
	"github.com/gust-stream/gust/internal/identity/keystore"
	"github.com/gust-stream/gust/internal/identity/sasl"
)

// ErrAuthentication means that the TLS handshake or the login has failed for a reason that another attempt will not remove.
var ErrAuthentication = errors.New("authentication with ZooKeeper failed")

// DIGEST-MD5 uses this service and host, whatever the server's name is.
const digestService, digestHost = "zookeeper", "zk-sasl-md5"

// credentials are a Config whose JAAS file has been read. The zero value connects without TLS and without a login.
type credentials struct {
	cfg            Config
	kerberos       *kerberos.Login
	user, password string // for DIGEST-MD5
}

// loadCredentials reads the files that a Config names, so that a fault in them is reported before any server is called.
func loadCredentials(cfg Config) (credentials, error) {
	c := credentials{cfg: cfg}
	if cfg.TLS != nil {
		if _, err := cfg.TLS.config("", ""); err != nil {
			return c, fmt.Errorf("set up TLS for ZooKeeper: %w", err)
		}
	}
	section := cfg.property("zookeeper.sasl.clientconfig", "Client")
	if cfg.JAAS != "" && cfg.isOn("zookeeper.sasl.client") {
		file, err := jaas.Read(cfg.JAAS, cfg.JVMOptions...)
		if err != nil && !cfg.worker { // a topology may name a file that is meant for its Java libraries
			return c, fmt.Errorf("read the daemons' ZooKeeper login: %w", err)
		}
		if err := c.useSection(file[section]); err != nil {
			return c, fmt.Errorf("section %s of %s: %w", section, cfg.JAAS, err)
		}
	}
	switch {
	case !cfg.Authenticated() || c.kerberos != nil || c.user != "" || cfg.Scheme != "" && len(cfg.Auth) > 0:
		return c, nil
	case cfg.JAAS != "":
		return c, fmt.Errorf("-D%s turns on ZooKeeper's ACLs, but there is no login: add a section %s to %s, or set %s",
			jaasProperty, section, cfg.JAAS, config.StormZookeeperAuthPayload)
	default:
		return c, fmt.Errorf("%s is set and %s is not: this needs the daemons' ZooKeeper login, which is usually in storm-cluster-auth.yaml "+
			"and readable only by administrators", config.StormZookeeperAuthScheme, config.StormZookeeperAuthPayload)
	}
}

// useSection takes the login from the entries of a JAAS section, which may be none.
func (c *credentials) useSection(entries []jaas.Entry) (err error) {
	for _, entry := range entries {
		if strings.HasSuffix(entry.Module, ".Krb5LoginModule") {
			c.kerberos, err = kerberos.NewLogin(entry, c.cfg.property("java.security.krb5.conf", ""))
			return err
		}
		if entry.Options["username"] != "" {
			c.user, c.password = entry.Options["username"], entry.Options["password"]
			return nil
		}
	}
	if len(entries) > 0 {
		return errors.New("it has neither a Krb5LoginModule nor the options username and password")
	}
	return nil
}

// secure performs the TLS handshake, and prepares the login. It gets a Kerberos ticket before the server hears of the session, because
// a client that cannot log in must not keep its session and its ephemeral znodes alive.
func (c credentials) secure(ctx context.Context, conn net.Conn, server string) (net.Conn, login, error) {
	var l login
	if len(c.cfg.Auth) > 0 {
		l.scheme, l.auth = c.cfg.Scheme, c.cfg.Auth
	}
	host, _, _ := net.SplitHostPort(server) // both have just been dialled
	address, _, _ := net.SplitHostPort(conn.RemoteAddr().String())
	conn, err := c.cfg.TLS.handshake(ctx, conn, host, address)
	if err != nil {
		return nil, l, err
	}
	switch {
	case c.user != "":
		l.sasl = sasl.DigestClient(digestService, digestHost, c.user, c.password, "")
	case c.kerberos != nil:
		service, name := c.serverPrincipal(ctx, host, address)
		if l.sasl, err = c.kerberos.GSSAPI(ctx, service, name, ""); err != nil {
			return nil, l, classify(fmt.Errorf("get a Kerberos ticket for %s/%s: %w", service, name, err))
		}
	}
	return conn, l, nil
}

// serverPrincipal returns the two parts of the server's principal, which it chooses as ZooKeeper's Java client does.
func (c credentials) serverPrincipal(ctx context.Context, host, address string) (service, name string) {
	if principal := c.cfg.property("zookeeper.server.principal", ""); principal != "" {
		service, name, _ = strings.Cut(principal, "/")
		return service, name
	}
	if c.cfg.isOn("zookeeper.sasl.client.canonicalize.hostname") {
		if names, err := net.DefaultResolver.LookupAddr(ctx, address); err == nil && len(names) > 0 {
			host = strings.TrimSuffix(names[0], ".")
		}
	}
	if realm := c.cfg.property("zookeeper.server.realm", ""); realm != "" {
		host += "@" + realm
	}
	return c.cfg.property("zookeeper.sasl.client.username", "zookeeper"), host
}

// handshake returns an encrypted connection, or conn itself if t is nil.
func (t *TLS) handshake(ctx context.Context, conn net.Conn, host, address string) (net.Conn, error) {
	if t == nil {
		return conn, nil
	}
	cfg, err := t.config(host, address)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrAuthentication, err)
	}
	encrypted := tls.Client(conn, cfg)
	if err := encrypted.HandshakeContext(ctx); err != nil {
		if transient(err) {
			return nil, fmt.Errorf("TLS handshake with %s (does that port serve TLS?): %w", conn.RemoteAddr(), err)
		}
		return nil, fmt.Errorf("%w: TLS handshake with %s: %w", ErrAuthentication, conn.RemoteAddr(), err)
	}
	return encrypted, nil
}

// config reads the stores, and returns the settings for a connection to one server.
func (t *TLS) config(host, address string) (*tls.Config, error) {
	cfg := &tls.Config{MinVersion: tls.VersionTLS12, ServerName: host}
	if t.KeyStore != "" {
		pair, err := keystore.File{Path: t.KeyStore, Password: t.KeyStorePassword}.Key()
		if err != nil {
			return nil, err
		}
		cfg.GetClientCertificate = func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &pair, nil }
	}
	if t.TrustStore != "" {
		var err error
		if cfg.RootCAs, err = (keystore.File{Path: t.TrustStore, Password: t.TrustStorePassword}).Trusted(); err != nil {
			return nil, err
		}
	}
	keystore.AnyName(cfg)
	if t.VerifyHost {
		verifyChain := cfg.VerifyConnection
		cfg.VerifyConnection = func(state tls.ConnectionState) error {
			if err := verifyChain(state); err != nil {
				return err
			}
			return verifyHost(state.PeerCertificates[0], host, address)
		}
	}
	return cfg, nil
}

// verifyHost accepts a certificate for the server's name or address, as ZooKeeper's Java client does.
func verifyHost(cert *x509.Certificate, host, address string) error {
	if cert.VerifyHostname(address) == nil {
		return nil
	}
	if err := keystore.CheckName(cert, host); err != nil {
		return fmt.Errorf("%w; name the server as its certificate does, or set %s: false", err, config.StormZookeeperSslHostnameVerification)
	}
	return nil
}

// classify adds ErrAuthentication to the error of a handshake, unless it is one of the network.
func classify(err error) error {
	if transient(err) {
		return err
	}
	return fmt.Errorf("%w: %w", ErrAuthentication, err)
}

// transient reports whether an error means only that the peer did not answer.
func transient(err error) bool {
	if _, network := errors.AsType[net.Error](err); network {
		return !isAlert(err)
	}
	return errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) || errors.Is(err, context.Canceled) || errors.Is(err, kerberos.ErrNoKDC)
}

// isAlert reports whether one side has ended TLS with an alert. A server that refuses a client's certificate under TLS 1.3 sends it after
// the handshake.
func isAlert(err error) bool {
	op, ok := errors.AsType[*net.OpError](err)
	return ok && (op.Op == "remote error" || op.Op == "local error")
}

// CheckSecurity reads the stores and the JAAS file, and performs a TLS handshake on conn if that is not nil. It opens no session.
func (c Config) CheckSecurity(ctx context.Context, conn net.Conn, host string) error {
	if _, err := loadCredentials(c); err != nil || conn == nil {
		return err
	}
	address, _, _ := net.SplitHostPort(conn.RemoteAddr().String()) // it is a TCP address
	_, err := c.TLS.handshake(ctx, conn, host, address)
	return err
}
