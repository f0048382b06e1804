// SPDX-License-Identifier: Apache-2.0

// This file reads the keys of a listener, which each daemon has under its own names.

package httpd

import (
	"crypto/tls"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/identity/keystore"
	"github.com/gust-stream/gust/internal/netio/trust"
	"github.com/gust-stream/gust/internal/security/audit"
	"github.com/gust-stream/gust/internal/security/authz/javaplugin"
)

// DefaultTimeout is the Timeout of a Config that is read from a conf.
const DefaultTimeout = 10 * time.Second

// Config says where a server listens, whom it lets in, and how much a peer can take.
type Config struct {
	// Port is that of plain HTTP: 0 takes a free one, -1 is none.
	Port int
	// TLS, where set, is spoken on TLSPort.
	TLS     *tls.Config
	TLSPort int
	// HeaderBytes bounds a request's line and headers; net/http allows 4 KiB more. A Kerberos login adds room for a ticket.
	HeaderBytes int
	// Timeout bounds the arrival of a request; twice that its answer, but for those that go through [Flowing].
	Timeout time.Duration
	// MaxConns limits the open connections; 0 means [DefaultMaxConns].
	MaxConns int
	// Login is nil where nobody is asked who he is.
	Login *Login
	// Trusted has the other hosts that are served without a login. Names are those that browsers may use, beside this machine's own.
	Trusted trust.Networks
	Names   []string
	// OpenPaths are served to every host, under every name.
	OpenPaths []string
	// Load, where set, is told of requests and connections.
	Load *Load
	// Plugins lists the Java classes that the login needs. The daemon adds its authorizer, and runs them around its server.
	Plugins *javaplugin.Plugins
	// Audit, where set, records requests and failed handshakes.
	Audit *audit.Log

	keys keys
}

// Load is what a server has had to do.
type Load struct{ Requests, Connections atomic.Int64 }

// ForMetrics is plain HTTP on the port that a conf key names. It serves every host, because metrics have their own keys for that.
func ForMetrics(conf config.Conf, key string) Config {
	return Config{
		Port: int(conf.Int(key, -1)), HeaderBytes: 4096, Timeout: DefaultTimeout, keys: keys{port: key},
		Trusted: trust.Everyone(), Names: append(listedNames(conf), conf.Strings(config.GustMetricsHost)...),
	}
}

// keys are the names of one daemon's settings.
type keys struct {
	port, tlsPort, noPlain, filter, params           string
	store, storePassword, keyPassword, trust, opener string
	need, want                                       string
	// proxies is what counts where the parameter of that name is not set.
	proxies string
	// jvmOptions may name the Kerberos configuration.
	jvmOptions string
	// noDoAs is set if the daemon refuses impersonation.
	noDoAs bool
}

// ForUI reads the ui.* keys. An error names the key.
func ForUI(conf config.Conf) (Config, error) {
	return read(conf, keys{
		port: config.UiPort, tlsPort: config.UiHttpsPort, noPlain: config.UiDisableHttpBinding, filter: config.UiFilter, params: config.UiFilterParams,
		store: config.UiHttpsKeystorePath, storePassword: config.UiHttpsKeystorePassword, keyPassword: config.UiHttpsKeyPassword,
		trust: config.UiHttpsTruststorePath, opener: config.UiHttpsTruststorePassword,
		need: config.UiHttpsNeedClientAuth, want: config.UiHttpsWantClientAuth, proxies: "127.0.0.1, ::1", jvmOptions: config.UiChildopts,
	})
}

// ForLogviewer reads the logviewer.* keys. Without a filter of its own it has that of the UI, as in Storm. It believes no proxy
// that is not listed: on its loopback are everybody's workers.
func ForLogviewer(conf config.Conf) (Config, error) {
	k := keys{
		port: config.LogviewerPort, tlsPort: config.LogviewerHttpsPort, noPlain: config.LogviewerDisableHttpBinding,
		filter: config.LogviewerFilter, params: config.LogviewerFilterParams,
		store: config.LogviewerHttpsKeystorePath, storePassword: config.LogviewerHttpsKeystorePassword, keyPassword: config.LogviewerHttpsKeyPassword,
		trust: config.LogviewerHttpsTruststorePath, opener: config.LogviewerHttpsTruststorePassword,
		need: config.LogviewerHttpsNeedClientAuth, want: config.LogviewerHttpsWantClientAuth, jvmOptions: config.LogviewerChildopts,
	}
	if conf.String(k.filter, "") == "" {
		k.filter, k.params = config.UiFilter, config.UiFilterParams
	}
	return read(conf, k)
}

func read(conf config.Conf, k keys) (cfg Config, err error) {
	cfg = Config{
		Port: int(conf.Int(k.port, 0)), TLSPort: int(conf.Int(k.tlsPort, 0)), keys: k, Plugins: javaplugin.New(conf),
		HeaderBytes: int(conf.Int(config.UiHeaderBufferBytes, 4096)), Timeout: DefaultTimeout,
		Trusted: config.TrustedNetworks(conf), Names: listedNames(conf),
	}
	if cfg.TLSPort > 0 {
		if cfg.TLS, err = readTLS(conf, k); err != nil {
			return Config{}, fmt.Errorf("conf key %s: %w", k.tlsPort, err)
		}
		if conf.Bool(k.noPlain, true) {
			cfg.Port = -1
		}
	}
	if conf.String(k.filter, "") != "" {
		if cfg.Login, err = readLogin(conf, k, cfg.Plugins); err != nil {
			return Config{}, fmt.Errorf("conf key %s: %w", k.filter, err)
		}
	}
	return cfg, nil
}

func readTLS(conf config.Conf, k keys) (*tls.Config, error) {
	key := keystore.File{Path: conf.String(k.store, ""), Password: conf.String(k.storePassword, "")}
	if key.Path == "" {
		return nil, fmt.Errorf("it needs %s", k.store)
	}
	var authority keystore.File
	need := conf.Bool(k.need, false)
	if need || conf.Bool(k.want, false) {
		authority = keystore.File{Path: conf.String(k.trust, ""), Password: conf.String(k.opener, "")}
		if authority.Path == "" {
			return nil, fmt.Errorf("certificates of clients need %s", k.trust)
		}
	}
	settings, err := keystore.Server(key, authority)
	if err != nil && conf.String(k.keyPassword, key.Password) != key.Password {
		return nil, fmt.Errorf("%w (%s has to be the password of the store)", err, k.keyPassword)
	}
	if err != nil || need || authority.Path == "" {
		return settings, err
	}
	strict := settings.GetConfigForClient
	settings.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		c, err := strict(hello)
		if err == nil {
			c = c.Clone()
			c.ClientAuth = tls.VerifyClientCertIfGiven
		}
		return c, err
	}
	return settings, nil
}
