// SPDX-License-Identifier: Apache-2.0

package kerberos

// This file adapts the Kerberos login of gust's daemons to the Kafka client.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/sasl"

	"github.com/gust-stream/gust/internal/identity/jaas"
	"github.com/gust-stream/gust/internal/identity/kerberos"
	gustsasl "github.com/gust-stream/gust/internal/identity/sasl"
)

// Client says who logs in. No field is required. The files must exist on each worker's machine, and are read again when they change.
type Client struct {
	// Keytab has the client's keys. Without it, the tickets come from TicketCache, whose default is that of kinit.
	Keytab, TicketCache string
	// Principal is needed if the keytab has keys for several.
	Principal string
	// Service is the first part of the brokers' principals. The default is "kafka".
	Service string
	// Config is the path of krb5.conf. The default is that in KRB5_CONFIG, or /etc/krb5.conf.
	Config string
}

// Mechanism returns the value for the field SASL of a cluster. Only the AES encryption types are supported.
func Mechanism(c Client) sasl.Mechanism { return &mechanism{client: c} }

type mechanism struct {
	client Client
	mu     sync.Mutex
	login  *kerberos.Login
}

func (*mechanism) Name() string { return gustsasl.GSSAPI }

// Check reports mistakes in the settings when the job is built.
func (m *mechanism) Check() error {
	if m.client.Keytab != "" && m.client.TicketCache != "" {
		return errors.New("only one of Keytab and TicketCache may be given")
	}
	return nil
}

func (m *mechanism) open() (_ *kerberos.Login, err error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if c := m.client; m.login == nil {
		m.login, err = kerberos.NewLogin(jaas.Entry{Options: map[string]string{
			"principal": c.Principal, "keyTab": c.Keytab, "ticketCache": c.TicketCache,
			"useKeyTab": strconv.FormatBool(c.Keytab != ""), "useTicketCache": strconv.FormatBool(c.Keytab == ""),
		}}, c.Config)
	}
	return m.login, err
}

func (m *mechanism) Authenticate(ctx context.Context, address string) (sasl.Session, []byte, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, nil, err
	}
	var client gustsasl.Client
	login, err := m.open()
	if err == nil {
		client, err = m.begin(ctx, login, host)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("log in with Kerberos: %w", err)
	}
	ticket, _, err := client.Step(nil)
	return session{client}, ticket, err
}

// begin gets the ticket for a broker. One that is given by its address may have that in its principal. Usually it has its name there, which
// Java's client looks up.
func (m *mechanism) begin(ctx context.Context, login *kerberos.Login, host string) (gustsasl.Client, error) {
	service := cmp.Or(m.client.Service, "kafka")
	client, err := login.GSSAPI(ctx, service, kerberos.FullHostName(ctx, host), "")
	if err == nil {
		return client, nil
	}
	name := nameOf(ctx, host)
	if name == "" {
		return nil, err
	}
	client, nameErr := login.GSSAPI(ctx, service, kerberos.FullHostName(ctx, name), "")
	if nameErr != nil {
		return nil, errors.Join(nameErr, err)
	}
	return client, nil
}

// nameOf returns the name of an address, or "". Like Java, it accepts only a name that leads back to the address.
func nameOf(ctx context.Context, host string) string {
	address := net.ParseIP(host)
	if address == nil {
		return ""
	}
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	names, _ := net.DefaultResolver.LookupAddr(ctx, host) // Without an answer, the error for the address stands.
	for _, name := range names {
		if addresses, _ := net.DefaultResolver.LookupIP(ctx, "ip", name); slices.ContainsFunc(addresses, address.Equal) {
			return name
		}
	}
	return ""
}

type session struct{ client gustsasl.Client }

func (s session) Challenge(challenge []byte) (done bool, response []byte, err error) {
	response, done, err = s.client.Step(challenge)
	return done, response, err
}
