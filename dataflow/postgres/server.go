// SPDX-License-Identifier: Apache-2.0

package postgres

// This file connects to servers.
//
// pgx sends each option of a connection string that it does not know to the server, as a setting. That fails for the options that libpq
// handles itself, so they are applied here, or refused by name.

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"math/rand/v2"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/internal/identity/connectorlogin"
)

// Server says how to reach a database. The files must exist on each worker's machine.
type Server struct {
	// URL is a connection string as psql takes it, such as "postgres://views@db/shop?sslmode=verify-full". The few options that are not
	// supported, such as sslcrl and gssencmode=require, are refused.
	URL string
	// PasswordFile contains the password. Alternatively, Password returns it. Either is consulted for each new connection.
	PasswordFile string
	Password     func() (string, error)
}

func (s Server) login() connectorlogin.Settings {
	return connectorlogin.Settings{PasswordFile: s.PasswordFile, Password: s.Password}
}

// check leaves a URL that cannot be parsed to the workers, because it may name files that only they have.
func (s Server) check() error {
	err := s.login().Check()
	if config, parseErr := s.parse(); parseErr == nil {
		err = errors.Join(err, applyOptions(config))
	}
	return err
}

// connect also returns the name of the user.
func (s Server) connect(ctx context.Context) (conn *pgconn.PgConn, user string, err error) {
	config, err := s.parse()
	if err == nil {
		err = applyOptions(config)
	}
	if err != nil {
		return nil, "", dataflow.Halt(err) // The library leaves out the password.
	}
	if s.login().HasPassword() {
		if config.Password, err = s.login().ReadPassword(); err != nil {
			return nil, "", err
		}
	}
	if config.ConnectTimeout == 0 {
		config.ConnectTimeout = 10 * time.Second
	}
	config.RuntimeParams["client_encoding"] = "UTF8"
	conn, err = pgconn.ConnectConfig(ctx, config)
	return conn, config.User, err
}

// parse takes hostaddr for the host if the URL names none, in which case pgx has chosen a Unix socket.
func (s Server) parse() (*pgconn.Config, error) {
	config, err := pgconn.ParseConfig(s.URL)
	if err != nil {
		return nil, err
	}
	addresses := config.RuntimeParams["hostaddr"]
	if addresses == "" || !strings.HasPrefix(config.Host, "/") {
		return config, nil
	}
	switch {
	case !strings.HasPrefix(s.URL, "postgres://") && !strings.HasPrefix(s.URL, "postgresql://"):
		return pgconn.ParseConfig(s.URL + " host=" + addresses)
	case strings.Contains(s.URL, "?"):
		return pgconn.ParseConfig(s.URL + "&host=" + url.QueryEscape(addresses))
	}
	return pgconn.ParseConfig(s.URL + "?host=" + url.QueryEscape(addresses))
}

// clientOptions has the options of libpq that pgx does not know, in the order in which they are applied.
const clientOptions = `keepalives_idle keepalives_interval keepalives_count keepalives hostaddr load_balance_hosts fallback_application_name
	ssl_min_protocol_version ssl_max_protocol_version gssencmode gssdelegation gsslib sslcompression requiressl requirepeer sslcrl sslcrldir
	sslkeylogfile oauth_issuer oauth_client_id oauth_client_secret oauth_scope scram_client_key scram_server_key`

var errUnsupported = errors.New("gust does not support it")

// dialing is what the options change.
type dialing struct {
	*pgconn.Config

	dialer net.Dialer
	// hosts has the attempts for each host: one with TLS, one without, or both.
	hosts [][]*pgconn.FallbackConfig
}

func applyOptions(config *pgconn.Config) error {
	d := &dialing{Config: config, dialer: net.Dialer{KeepAliveConfig: net.KeepAliveConfig{Enable: true}}, hosts: hostsOf(config)}
	for name := range strings.FieldsSeq(clientOptions) {
		value := config.RuntimeParams[name]
		delete(config.RuntimeParams, name)
		if value == "" {
			continue
		}
		if err := d.apply(name, value); err != nil {
			return fmt.Errorf("the option %s of the URL: %w", name, err) // The value may be a secret.
		}
	}
	attempts := slices.Concat(d.hosts...)
	config.Host = attempts[0].Host
	config.Port = attempts[0].Port
	config.TLSConfig = attempts[0].TLSConfig
	config.Fallbacks = attempts[1:]
	config.DialFunc = d.dialer.DialContext
	return nil
}

func hostsOf(config *pgconn.Config) [][]*pgconn.FallbackConfig {
	hosts := [][]*pgconn.FallbackConfig{{{Host: config.Host, Port: config.Port, TLSConfig: config.TLSConfig}}}
	for _, attempt := range config.Fallbacks {
		last := &hosts[len(hosts)-1]
		if first := (*last)[0]; len(*last) == 1 && first.Host == attempt.Host && first.Port == attempt.Port && (first.TLSConfig == nil) != (attempt.TLSConfig == nil) {
			*last = append(*last, attempt)
		} else {
			hosts = append(hosts, []*pgconn.FallbackConfig{attempt})
		}
	}
	return hosts
}

func (d *dialing) apply(name, value string) error {
	switch name {
	case "keepalives", "keepalives_idle", "keepalives_interval", "keepalives_count":
		return d.setKeepAlive(name, value)
	case "hostaddr":
		return d.setAddresses(strings.Split(value, ","))
	case "ssl_min_protocol_version", "ssl_max_protocol_version":
		return d.setTLSVersion(name, value)
	case "fallback_application_name":
		if d.RuntimeParams["application_name"] == "" {
			d.RuntimeParams["application_name"] = value
		}
		return nil
	}
	switch name + "=" + value {
	case "load_balance_hosts=random":
		rand.Shuffle(len(d.hosts), func(i, j int) { d.hosts[i], d.hosts[j] = d.hosts[j], d.hosts[i] })
	case "load_balance_hosts=disable", "gssencmode=disable", "gssencmode=prefer", "gssdelegation=0", "sslcompression=0", "requiressl=0":
	default:
		return errUnsupported
	}
	return nil
}

func (d *dialing) setKeepAlive(name, value string) error {
	number, err := strconv.ParseUint(value, 10, 31)
	if err != nil {
		return fmt.Errorf("%q is not a number", value)
	}
	switch settings := &d.dialer.KeepAliveConfig; {
	case name == "keepalives_idle":
		settings.Idle = time.Duration(number) * time.Second
	case name == "keepalives_interval":
		settings.Interval = time.Duration(number) * time.Second
	case name == "keepalives_count":
		settings.Count = int(number)
	case number == 0:
		settings.Enable = false
		d.dialer.KeepAlive = -1
	}
	return nil
}

// setAddresses replaces the name of each host. Its certificate is still checked against the name, which the TLS configuration has.
func (d *dialing) setAddresses(addresses []string) error {
	if len(addresses) != len(d.hosts) {
		return fmt.Errorf("it has %d addresses for %d hosts", len(addresses), len(d.hosts))
	}
	for i, address := range addresses {
		if address == "" {
			continue
		}
		if net.ParseIP(address) == nil {
			return fmt.Errorf("%q is not an IP address", address)
		}
		for _, attempt := range d.hosts[i] {
			attempt.Host = address
		}
	}
	return nil
}

func (d *dialing) setTLSVersion(name, value string) error {
	version := map[string]uint16{"tlsv1": tls.VersionTLS10, "tlsv1.1": tls.VersionTLS11, "tlsv1.2": tls.VersionTLS12, "tlsv1.3": tls.VersionTLS13}[strings.ToLower(value)]
	if version == 0 {
		return fmt.Errorf("%q is not a version of TLS, such as TLSv1.3", value)
	}
	for _, attempt := range slices.Concat(d.hosts...) {
		switch {
		case attempt.TLSConfig == nil:
		case name == "ssl_min_protocol_version":
			attempt.TLSConfig.MinVersion = version
		default:
			attempt.TLSConfig.MaxVersion = version
		}
	}
	return nil
}
