// SPDX-License-Identifier: Apache-2.0

// This file finds the key stores of a port, and makes TLS settings from them.

package thriftauth

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/disk/filecache"
	"github.com/gust-stream/gust/internal/identity/keystore"
)

// storeKeys are the conf keys of one store.
type storeKeys struct{ path, password string }

// stores are the conf keys of one side's own key and of the certificates that it trusts.
type stores struct {
	key, trust storeKeys
	// pemKey and pemCertificate name two files that take precedence over key.
	pemKey, pemCertificate string
}

func machineStores() stores {
	return stores{
		key:   storeKeys{config.GustTlsKeystorePath, config.GustTlsKeystorePassword},
		trust: storeKeys{config.GustTlsTruststorePath, config.GustTlsTruststorePassword},
	}
}

func (t transport) serverStores() stores {
	switch {
	case t.machine:
		return machineStores()
	case t.port == Supervisor:
		return stores{
			key:   storeKeys{config.SupervisorThriftTlsServerKeystorePath, config.SupervisorThriftTlsServerKeystorePassword},
			trust: storeKeys{config.SupervisorThriftTlsServerTruststorePath, config.SupervisorThriftTlsServerTruststorePassword},
		}
	}
	return stores{
		key:   storeKeys{config.NimbusThriftTlsServerKeystorePath, config.NimbusThriftTlsServerKeystorePassword},
		trust: storeKeys{config.NimbusThriftTlsServerTruststorePath, config.NimbusThriftTlsServerTruststorePassword},
	}
}

// clientStores returns the machine's stores for the daemons' calls to gust's TLS on supervisors. DRPC has no keys for clients, so its
// callers use those that they have for Nimbus. So do workers, which lack the machine's key, if their supervisor has tokenTLS.
func (t transport) clientStores(conf config.Conf) stores {
	switch {
	case t.port == Supervisor && t.machine && (t.plugin != tokenTLS || conf.String(config.GustTlsKeystorePath, "") != ""):
		return machineStores()
	case t.port == Supervisor && !t.machine:
		return stores{
			key:    storeKeys{config.SupervisorThriftTlsClientKeystorePath, config.SupervisorThriftTlsClientKeystorePassword},
			trust:  storeKeys{config.SupervisorThriftTlsClientTruststorePath, config.SupervisorThriftTlsClientTruststorePassword},
			pemKey: config.SupervisorThriftTlsClientKeyPath, pemCertificate: config.SupervisorThriftTlsClientCertPath,
		}
	}
	return stores{
		key:    storeKeys{config.NimbusThriftTlsClientKeystorePath, config.NimbusThriftTlsClientKeystorePassword},
		trust:  storeKeys{config.NimbusThriftTlsClientTruststorePath, config.NimbusThriftTlsClientTruststorePassword},
		pemKey: config.NimbusThriftTlsClientKeyPath, pemCertificate: config.NimbusThriftTlsClientCertPath,
	}
}

// certificateKey returns the conf key that says whether clients need a certificate, or "" if they always do.
func (t transport) certificateKey() string {
	switch {
	case t.machine:
		return ""
	case t.port == Supervisor:
		return config.SupervisorThriftTlsClientAuthRequired
	}
	return config.NimbusThriftTlsClientAuthRequired
}

// needsCertificate has Storm's defaults, which differ between the ports.
func (t transport) needsCertificate(conf config.Conf) bool {
	return t.machine || conf.Bool(t.certificateKey(), t.port == NimbusTLS)
}

func (k storeKeys) in(conf config.Conf) keystore.File {
	return keystore.File{Path: conf.String(k.path, ""), Password: conf.String(k.password, "")}
}

// files returns the stores that a conf names. The machine's stores stand in for those that it does not.
func (s stores) files(conf config.Conf) (key, trust keystore.File) {
	key = keystore.File{Path: conf.String(s.pemKey, ""), Certificates: conf.String(s.pemCertificate, "")}
	if key.Path == "" || key.Certificates == "" {
		key = s.key.in(conf)
	}
	if key.Path == "" {
		key = machineStores().key.in(conf)
	}
	if trust = s.trust.in(conf); trust.Path == "" {
		trust = machineStores().trust.in(conf)
	}
	return key, trust
}

// serverTLS returns the TLS settings of a port, and a function that says whether its certificate is valid now.
func (t transport) serverTLS(conf config.Conf) (_ *tls.Config, validity func() error, _ error) {
	s := t.serverStores()
	key, trust := s.files(conf)
	switch {
	case key.Path == "":
		return nil, nil, fmt.Errorf("%s needs %s", t.tlsKey, s.key.path)
	case !t.needsCertificate(conf):
		trust = keystore.File{}
	case trust.Path == "" && t.machine:
		return nil, nil, fmt.Errorf("%s needs %s", t.tlsKey, s.trust.path)
	case trust.Path == "":
		return nil, nil, fmt.Errorf("%s needs %s, or %s: false", t.tlsKey, s.trust.path, t.certificateKey())
	}
	settings, err := keystore.Server(key, trust)
	if err != nil {
		return nil, nil, fmt.Errorf("%s: %w", t.tlsKey, err)
	}
	return settings, keystore.Validity(key), nil
}

// prepareTLS fills in the client's TLS settings. It reads no files.
func (c *Client) prepareTLS(conf config.Conf) error {
	s := c.clientStores(conf)
	key, trust := s.files(conf)
	switch {
	case trust.Path == "":
		return fmt.Errorf("connect with TLS: %s is not set", s.trust.path)
	case !c.needsCertificate(conf):
		key = keystore.File{}
	case key.Path == "":
		return fmt.Errorf("connect with TLS: %s is not set", s.key.path)
	}
	c.tls, c.checkStores = keystore.LazyClient(key, trust)
	trustsMachines := s == machineStores() || s.trust.in(conf).Path == ""
	trustsMachines = trustsMachines && trust == machineStores().trust.in(conf)
	if trustsMachines {
		requireDaemon(c.tls, conf)
	}
	switch {
	case c.port == NimbusTLS:
		if conf.Bool(config.GustNimbusTlsHostnameVerification, true) {
			c.verifyHost = verifyNimbus
		}
	case c.machine, trustsMachines:
		c.verifyHost = (*x509.Certificate).VerifyHostname
	}
	return nil
}

// SupervisorName is the common name of the hosts to which "gust secure" gives only the rights of a supervisor.
const SupervisorName = "gust-supervisor"

// verifyNimbus refuses a supervisor's certificate whatever names it has, because topologies can read its key, and all pods of a
// chart share their names.
func verifyNimbus(server *x509.Certificate, host string) error {
	if server.Subject.CommonName == SupervisorName {
		return fmt.Errorf("it is that of a supervisor, which may not act as Nimbus on %s", host)
	}
	if err := keystore.CheckName(server, host); err != nil {
		return fmt.Errorf("%w; name Nimbus as its certificate does, or set %s: false", err, config.GustNimbusTlsHostnameVerification)
	}
	return nil
}

// requireDaemon makes a client refuse a server that is not a daemon, because the machine's trust store also vouches for users and workers.
// A daemon has the same common name as this machine, one that nimbus.supervisor.users lists, or one that is among its own host names.
func requireDaemon(client *tls.Config, conf config.Conf) {
	key, listed := machineStores().key.in(conf), conf.Strings(config.NimbusSupervisorUsers)
	own := filecache.New(func() (string, error) {
		pair, err := key.Key()
		if err != nil || len(pair.Certificate) == 0 {
			return "", err
		}
		leaf, err := x509.ParseCertificate(pair.Certificate[0])
		if err != nil {
			return "", err
		}
		return leaf.Subject.CommonName, nil
	}, key.Path)
	verify := client.VerifyConnection
	client.VerifyConnection = func(state tls.ConnectionState) error {
		if err := verify(state); err != nil {
			return err
		}
		leaf := state.PeerCertificates[0]
		name := leaf.Subject.CommonName
		if same, _ := own.Get(); name != "" && (name == same || slices.Contains(listed, name) || leaf.VerifyHostname(name) == nil) {
			return nil
		}
		return fmt.Errorf("the server's certificate, of %.200q, is not a daemon's; list its common name in %s if it is", leaf.Subject.String(), config.NimbusSupervisorUsers)
	}
}

// MachineTLS returns mutual TLS settings for this machine's identity, which the keys gust.tls.* name. Both follow the files. They
// check who signed the peer's certificate but not its name, so the caller must decide whether PeerCertificates[0] is a daemon's.
func MachineTLS(conf config.Conf) (server, client *tls.Config, err error) {
	key, trust := machineStores().files(conf)
	if key.Path == "" || trust.Path == "" {
		return nil, nil, fmt.Errorf("TLS between machines needs %s and %s", config.GustTlsKeystorePath, config.GustTlsTruststorePath)
	}
	if server, err = keystore.Server(key, trust); err != nil {
		return nil, nil, fmt.Errorf("read this machine's TLS identity: %w", err)
	}
	client, _ = keystore.LazyClient(key, trust) // the server has just read both files
	return server, client, nil
}
