// SPDX-License-Identifier: Apache-2.0

// This file secures a server's port.

package thriftauth

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/identity/jaas"
	"github.com/gust-stream/gust/internal/identity/kerberos"
	"github.com/gust-stream/gust/internal/identity/sasl"
	"github.com/gust-stream/gust/internal/netio/trust"
	"github.com/gust-stream/gust/thrift/rpc"
)

const (
	// saslFrame is Thrift's own limit on a frame, in bytes. Storm applies no other to a SASL transport.
	saslFrame = 16_384_000
	// largeBuffered bounds the memory for large messages on all connections of such a port, in bytes.
	largeBuffered = 64 << 20
	// checkTokenEvery is how long a connection to a DRPC server can outlast its worker token.
	checkTokenEvery = 5 * time.Second
)

// ErrUndecided is in the error of a TokenVerifier that cannot tell now whether a token is valid.
var ErrUndecided = errors.New("its key cannot be read")

// TokenVerifier checks worker tokens. It must be safe for concurrent use.
type TokenVerifier interface {
	// Password returns the password, the owner and the topology of the token that an untrusted user name encodes.
	Password(user string) (password, principal, topology string, err error)
}

type mechanisms = map[string]func() (sasl.Server, error)

// Serve fills in the SASL mechanisms, TLS and framing of a port. A port without a login serves only the trusted networks. Serve returns
// an error if a file that the port needs is unusable. tokens may be nil.
func Serve(conf config.Conf, port Port, tokens TokenVerifier, cfg *rpc.Config) error {
	t, err := transportOf(conf, port)
	if err != nil {
		return err
	}
	cfg.Trusted = config.TrustedNetworks(conf)
	if Authenticates(conf, port) {
		cfg.Trusted = trust.Everyone()
	}
	if t.tlsKey != "" {
		if cfg.TLS, cfg.CheckCertificate, err = t.serverTLS(conf); err != nil {
			return err
		}
		cfg.Unframed, cfg.OptionalSASL, cfg.LocalSASL = t.unframed(), t.machine || !t.plugin.isSASL(), t.machine && t.plugin.isSASL()
	}
	if port == DRPC && t.plugin != tokenTLS { // As in Storm, a token lets a worker serve functions but not call them.
		tokens = nil
	}
	if cfg.Mechanisms, err = t.mechanisms(conf, tokens); err != nil {
		return err
	}
	// The other daemons ask at each call whether the caller's topology exists.
	if tokens != nil && (port == DRPC || port == DRPCInvocations) {
		cfg.CheckTokenEvery = checkTokenEvery
		cfg.CheckToken = func(token string) error {
			if _, _, _, err := tokens.Password(token); !errors.Is(err, ErrUndecided) {
				return err
			}
			return nil // An outage of ZooKeeper does not stop DRPC.
		}
	}
	if port == Nimbus && t.plugin.isSASL() {
		cfg.MaxFrame, cfg.MaxBuffered = max(cfg.MaxFrame, saslFrame), cmp.Or(cfg.MaxBuffered, largeBuffered)
	}
	return nil
}

// mechanisms returns nil if the port has no SASL.
func (t transport) mechanisms(conf config.Conf, tokens TokenVerifier) (mechanisms, error) {
	offered, users := mechanisms{}, func() (map[string]string, error) { return map[string]string{}, nil }
	switch t.plugin {
	case plain:
		offered[sasl.Plain] = func() (sasl.Server, error) { return &exchange{Server: sasl.PlainServer()}, nil }
	case gssapi:
		acceptor := t.acceptor(conf)
		if _, err := acceptor(); err != nil {
			return nil, err
		}
		offered[sasl.GSSAPI] = func() (sasl.Server, error) {
			a, err := acceptor()
			if err != nil {
				return nil, err
			}
			return &exchange{Server: a.GSSAPI(), impersonation: t.impersonates()}, nil
		}
	case digest:
		users = fromJAAS(conf, func(f jaas.File) (map[string]string, error) { return f.Passwords(serverSection), nil }).Get
		known, err := users()
		if err == nil && len(known) == 0 && tokens == nil && !t.machine {
			err = t.lacks(conf, serverSection, "a user_NAME option")
		}
		if err != nil {
			return nil, err
		}
	default:
	}
	if t.plugin == digest || tokens != nil && t.plugin.takesTokens() {
		offered[sasl.DigestMD5] = func() (sasl.Server, error) {
			known, err := users()
			return t.digestExchange(known, tokens), err
		}
	}
	if len(offered) == 0 {
		return nil, nil //nolint:nilnil // SASL is optional
	}
	return offered, nil
}

// impersonates reports whether a client may ask to act as another user, which only Nimbus allows.
func (t transport) impersonates() bool {
	return (t.port == Nimbus || t.port == NimbusTLS) && (t.plugin == gssapi || t.plugin == digest)
}

// acceptor returns a function that returns the current Kerberos identity of the server.
func (t transport) acceptor(conf config.Conf) func() (*kerberos.Acceptor, error) {
	var (
		current *kerberos.Acceptor
		options map[string]string
	)
	return fromJAAS(conf, func(f jaas.File) (*kerberos.Acceptor, error) {
		entry, ok := f.Kerberos(serverSection)
		if !ok {
			return nil, t.lacks(conf, serverSection, "a Krb5LoginModule")
		}
		if current != nil && maps.Equal(options, entry.Options) { // A new one would forget the authenticators that were seen.
			return current, nil
		}
		next, err := kerberos.AcceptorFor(entry, Krb5Conf(conf))
		if err != nil {
			return nil, fmt.Errorf("section %s of %s: %w", serverSection, jaasPath(conf), err)
		}
		current, options = next, entry.Options
		return current, nil
	}).Get
}

// digestExchange accepts a user of the JAAS file, or else a worker token.
func (t transport) digestExchange(users map[string]string, tokens TokenVerifier) *exchange {
	e := &exchange{}
	e.Server = sasl.DigestServer(service, "", func(user string) (password, principal string, err error) {
		if password, ok := users[user]; ok {
			e.impersonation = t.impersonates()
			return password, user, nil
		}
		if tokens == nil {
			return "", "", fmt.Errorf("unknown user %.32q", user)
		}
		if password, principal, e.topology, err = tokens.Password(user); err != nil {
			return "", "", fmt.Errorf("%.32q is neither a user nor a valid worker token: %w", user, err)
		}
		e.token = user
		return password, principal, nil
	})
	return e
}

// exchange adds a port's rules to a mechanism.
type exchange struct {
	sasl.Server
	impersonation bool   // the client may ask to act as another user
	topology      string // of the worker token that the client names
	token         string
	done          bool
}

func (e *exchange) Step(response []byte) (challenge []byte, done bool, err error) {
	if challenge, done, err = e.Server.Step(response); !done || err != nil {
		return challenge, false, err
	}
	if who := e.Server.Identity(); who.ActingAs != "" && who.ActingAs != who.Principal && !e.impersonation {
		return nil, false, fmt.Errorf("%.128q cannot act as %.128q: %w", who.Principal, who.ActingAs, errImpersonation)
	}
	e.done = true
	return challenge, true, nil
}

var errImpersonation = errors.New("only Nimbus allows impersonation, and only after a Kerberos or digest login of a user")

func (e *exchange) Identity() sasl.Identity {
	if !e.done {
		return sasl.Identity{}
	}
	who := e.Server.Identity()
	who.Topology = e.topology
	who.Token = e.token
	if who.ActingAs == who.Principal {
		who.ActingAs = ""
	}
	return who
}
