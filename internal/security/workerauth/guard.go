// SPDX-License-Identifier: Apache-2.0

// This file reads the settings, and runs the steps of either side.

package workerauth

import (
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/identity/sasl"
)

// The digest URI is "null/default", because Storm passes null as the name of its protocol.
const (
	digestService = "null"
	digestHost    = "default"
)

// timeout limits all steps together. A JVM that is starting on a busy machine needs several seconds for them.
const timeout = 30 * time.Second

// Secure protects a new connection, and returns the connection to use in its place. It clears the connection's deadlines. The caller
// closes the connection after an error, or to interrupt it.
type Secure = func(net.Conn) (net.Conn, error)

// Guard has the two sides of a topology's protection. Both are nil if its configuration asks for none.
type Guard struct {
	Client, Server Secure
}

// New returns the Guard for a topology's configuration. It reads the key stores now, and again whenever they have changed.
func New(conf config.Conf) (Guard, error) {
	p := &protection{}
	if conf.Bool(config.StormMessagingNettyAuthentication, false) {
		secret := conf.String(config.StormZookeeperTopologyAuthPayload, "")
		if secret == "" {
			return Guard{}, fmt.Errorf("%s is on, but the topology has no secret in %s",
				config.StormMessagingNettyAuthentication, config.StormZookeeperTopologyAuthPayload)
		}
		p.user = base64.StdEncoding.EncodeToString([]byte(conf.String(config.TopologyName, "")))
		p.password = base64.StdEncoding.EncodeToString([]byte(secret))
	}
	if conf.Bool(config.StormMessagingNettyTlsEnable, false) {
		var err error
		if p.tls, err = newEncryption(conf); err != nil {
			return Guard{}, fmt.Errorf("%s is on: %w", config.StormMessagingNettyTlsEnable, err)
		}
	}
	if p.tls == nil && p.password == "" {
		return Guard{}, nil
	}
	return Guard{Client: p.client, Server: p.server}, nil
}

// protection holds the settings of a Guard.
type protection struct {
	tls            *encryption // nil without TLS
	user, password string      // empty without authentication
}

func (p *protection) client(conn net.Conn) (net.Conn, error) {
	return p.secure(conn, true, func(conn net.Conn) error {
		if p.tls != nil {
			return login(conn, sasl.BoundDigestClient(digestService, digestHost, p.user, p.password, bindingOf(conn)))
		}
		return login(conn, sasl.DigestClient(digestService, digestHost, p.user, p.password, ""))
	})
}

func (p *protection) server(conn net.Conn) (net.Conn, error) {
	return p.secure(conn, false, func(conn net.Conn) error {
		// As in Storm, any user name is accepted. Java encodes the topology's name in the character set of its machine.
		password := func(user string) (string, string, error) { return p.password, user, nil }
		return admit(conn, sasl.BoundDigestServer(digestService, digestHost, password, bindingOf(conn)))
	})
}

func (p *protection) secure(conn net.Conn, dialed bool, authenticate func(net.Conn) error) (net.Conn, error) {
	err := conn.SetDeadline(time.Now().Add(timeout))
	if err == nil && p.tls != nil {
		conn, err = p.tls.handshake(conn, dialed)
	}
	if err == nil && p.password != "" {
		if err = authenticate(conn); err != nil {
			err = fmt.Errorf("%s: %w", config.StormMessagingNettyAuthentication, err)
		}
	}
	if err != nil {
		return nil, err
	}
	return conn, conn.SetDeadline(time.Time{})
}

// errTLS explains what a port without TLS reads from a client that uses it.
var errTLS = errors.New("the other end uses TLS, but " + config.StormMessagingNettyTlsEnable + " is off here")
