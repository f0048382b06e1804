// SPDX-License-Identifier: Apache-2.0

// This file secures the connections to a port.

package thriftauth

import (
	"cmp"
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"os/user"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/disk/filecache"
	"github.com/gust-stream/gust/internal/identity/jaas"
	"github.com/gust-stream/gust/internal/identity/kerberos"
	"github.com/gust-stream/gust/internal/identity/sasl"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/rpc"
)

// Client holds the credentials for one port. Make one for each daemon or command, because it caches Kerberos tickets. It is safe for
// concurrent use. A nil *Client stands for a port that is not secured, and all its methods work.
type Client struct {
	transport
	// fault is what is wrong with the conf. Every connection fails with it.
	fault error

	tls         *tls.Config
	checkStores func() error
	verifyHost  func(server *x509.Certificate, host string) error // nil if any name will do
	tlsPort     int                                               // of Nimbus

	login    *filecache.Value[login] // nil if the client has no SASL login of its own
	actingAs string
	token    func() (user, password string, ok bool)
}

// login begins a SASL exchange with a host.
type login func(ctx context.Context, host, actingAs string) (sasl.Client, error)

// NewClient returns the client of a port, or an error if the conf or a file that it names is unusable. It contacts nobody. For Nimbus,
// it chooses the TLS port if the conf asks for that.
func NewClient(conf config.Conf, port Port) (*Client, error) {
	c := LazyClient(conf, port)
	if c == nil {
		return nil, nil //nolint:nilnil // a nil Client works
	}
	_, err := c.current()
	if err == nil && c.tls != nil {
		err = c.checkStores()
	}
	if err != nil {
		return nil, err
	}
	return c, nil
}

// LazyClient is like NewClient, but leaves all errors to the connections. It suits a daemon that can work without them.
func LazyClient(conf config.Conf, port Port) *Client {
	t, err := transportOf(conf, reached(conf, port))
	if err == nil && t.plugin == simple && t.tlsKey == "" {
		return nil
	}
	c := &Client{transport: t, fault: err}
	if c.fault == nil && t.tlsKey != "" {
		c.fault = c.prepareTLS(conf)
	}
	if t.port == NimbusTLS {
		if c.tlsPort = int(conf.Int(config.NimbusThriftTlsPort, 0)); c.tlsPort <= 0 {
			c.fault = fmt.Errorf("connect with TLS: %s is not set", config.NimbusThriftTlsPort)
		}
	}
	if t.plugin.isSASL() && !t.machine {
		c.login = t.loginFor(conf)
	}
	return c.As(conf.String(config.StormDoAsUser, ""))
}

// WorkerClient is like LazyClient for a worker, which never uses the machine's key or a keytab. Under Kerberos it needs WithToken.
func WorkerClient(conf config.Conf, port Port) *Client {
	conf = conf.Clone()
	// A worker is on its supervisor's machine, where gust.supervisor.thrift.tls lets it log in with SASL and without a certificate.
	for _, key := range []string{config.GustTlsKeystorePath, config.GustTlsTruststorePath, config.GustSupervisorThriftTls, config.StormDoAsUser} {
		delete(conf, key)
	}
	c := LazyClient(conf, port)
	if c != nil && c.login != nil && c.plugin == gssapi {
		c.login = filecache.New(func() (login, error) {
			return nil, errors.New("a worker logs in to a Kerberos port with a worker token, and this topology has none")
		})
	}
	return c
}

func (t transport) loginFor(conf config.Conf) *filecache.Value[login] {
	if t.plugin == plain {
		return filecache.New(func() (login, error) {
			name := os.Getenv("USER")
			if u, err := user.Current(); err == nil {
				name = u.Username
			}
			return func(context.Context, string, string) (sasl.Client, error) { return sasl.PlainClient(name, ""), nil }, nil
		})
	}
	return fromJAAS(conf, func(f jaas.File) (login, error) {
		if t.plugin == gssapi {
			return t.kerberosLogin(conf, f)
		}
		name, password := f.Option(clientSection, "username"), f.Option(clientSection, "password")
		if name == "" {
			return nil, t.lacks(conf, clientSection, "a username and a password")
		}
		return func(_ context.Context, host, actingAs string) (sasl.Client, error) {
			return sasl.DigestClient(service, t.digestHost(host), name, password, actingAs), nil
		}, nil
	})
}

func (t transport) kerberosLogin(conf config.Conf, f jaas.File) (login, error) {
	entry, ok := f.Kerberos(clientSection)
	if !ok {
		return nil, t.lacks(conf, clientSection, "a Krb5LoginModule")
	}
	l, err := kerberos.NewLogin(entry, Krb5Conf(conf))
	if err != nil {
		return nil, fmt.Errorf("section %s of %s: %w", clientSection, jaasPath(conf), err)
	}
	name := cmp.Or(f.Option(clientSection, "serviceName"), service)
	return func(ctx context.Context, host, actingAs string) (sasl.Client, error) {
		return l.GSSAPI(ctx, name, host, actingAs)
	}, nil
}

// digestHost returns the host for a digest URI. Storm's digest transport accepts only "localhost" there, whatever its own name is.
func (t transport) digestHost(dialled string) string {
	if t.plugin == digest {
		return "localhost"
	}
	return dialled
}

// current returns the login that the files describe now, or nil if the client needs none.
func (c *Client) current() (login, error) {
	if c.fault != nil || c.login == nil {
		return nil, c.fault
	}
	return c.login.Get()
}

// Start implements rpc.Login.
func (c *Client) Start(ctx context.Context, host string) (sasl.Client, error) {
	if c.token != nil && c.fault == nil && c.plugin.takesTokens() {
		if name, password, ok := c.token(); ok {
			return sasl.DigestClient(service, c.digestHost(host), name, password, ""), nil
		}
	}
	begin, err := c.current()
	if begin == nil {
		return nil, err
	}
	return begin(ctx, host, c.actingAs)
}

// Config adds the client's TLS settings and login to base.
func (c *Client) Config(base rpc.ClientConfig) rpc.ClientConfig {
	if c != nil {
		base.TLS, base.VerifyHost, base.Unframed, base.Login = c.tls, c.verifyHost, c.unframed(), c
	}
	return base
}

// Leader is like Config for a client of Nimbus. It also chooses the port.
func (c *Client) Leader(base leader.Config) leader.Config {
	if c != nil {
		base.Port, base.RPC = cmp.Or(c.tlsPort, base.Port), c.Config(base.RPC)
		base.RPC.MaxFrame = max(base.RPC.MaxFrame, rpc.LargeFrame) // Storm's limit applies neither to TLS nor to SASL
	}
	return base
}

// CanImpersonate reports whether As has an effect, which takes Nimbus with Kerberos or digest.
func (c *Client) CanImpersonate() bool { return c != nil && c.impersonates() }

// As returns a client that shares this one's credentials, and asks to act as another user. It returns c unless CanImpersonate.
func (c *Client) As(user string) *Client {
	if !c.CanImpersonate() {
		return c
	}
	other := *c
	other.actingAs = user
	return &other
}

// As is [Client.As] for settings that [Client.Config] has made. ok is false if their transport cannot impersonate.
func As(cfg rpc.ClientConfig, user string) (_ rpc.ClientConfig, ok bool) {
	c, _ := cfg.Login.(*Client)
	return c.As(user).Config(cfg), c.CanImpersonate()
}

// WithToken returns a client that logs in with a worker token whenever token has one and the port's transport takes it.
func (c *Client) WithToken(token func() (user, password string, ok bool)) *Client {
	if c == nil {
		return nil
	}
	other := *c
	other.token = token
	return &other
}
