// SPDX-License-Identifier: Apache-2.0

// This file reads from a conf how a process secures its connection to ZooKeeper.
//
// Storm takes TLS and the digest login from conf keys. It leaves SASL to ZooKeeper's client, which reads only system properties, so
// the key java.security.auth.login.config has no effect here, and the option of that name in a daemon's childopts has.

package cluster

import (
	"cmp"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/identity/jaas"
)

// The system properties that turn on SASL and TLS in ZooKeeper's client.
const (
	jaasProperty = "java.security.auth.login.config"
	tlsProperty  = "zookeeper.client.secure"
)

// TLS names the stores of a client. They are read for each connection.
type TLS struct {
	// KeyStore holds the client's certificate, or is "" if it shows none.
	KeyStore, KeyStorePassword string
	// TrustStore holds the authorities that vouch for servers, or is "" for those of the system.
	TrustStore, TrustStorePassword string
	// VerifyHost requires the server's certificate to name the server.
	VerifyHost bool
}

// Authenticated reports whether the cluster's znodes have ACLs. It is Storm's isZkAuthenticationConfiguredStormServer.
func (c Config) Authenticated() bool { return c.Scheme != "" || c.JAAS != "" }

// ConfigFor is [ConfigFrom] for the daemon whose JVM options are under the given key, such as supervisor.childopts. If those do not
// mention ZooKeeper, Nimbus's options count.
func ConfigFor(conf config.Conf, childopts string) Config {
	cfg := baseConfig(conf)
	cfg.Guest = childopts == config.DrpcChildopts || cfg.isSupervisorOnly()
	if config.Unenforced(conf, childopts) || childopts != config.SupervisorChildopts && config.Unenforced(conf, config.NimbusChildopts) {
		return cfg
	}
	options := jvmOptions(conf, childopts)
	if jaas.Property(options, jaasProperty) == "" && jaas.Property(options, tlsProperty) == "" && !config.Unenforced(conf, config.NimbusChildopts) {
		options = jvmOptions(conf, config.NimbusChildopts)
	}
	cfg.useOptions(options)
	return cfg
}

// ConfigForWorker returns the settings of a worker. As in Storm, the machine's conf says how to reach the servers, and the topology's
// has the login. A topology that was submitted without one uses the machine's.
func ConfigForWorker(machine, topology config.Conf) Config {
	cfg := baseConfig(machine)
	if !config.Unenforced(machine, config.NimbusChildopts) && !config.Unenforced(machine, config.SupervisorChildopts) {
		cfg.useOptions(append(jvmOptions(machine, config.WorkerChildopts), jvmOptions(topology, config.TopologyWorkerChildopts)...))
	}
	login, super := TopologyLogin(topology), topology.String(config.StormZookeeperSuperACL, "")
	if login == "" || super == "" {
		cfg.JAAS = ""
		return cfg
	}
	cfg.Scheme, cfg.Auth, cfg.SuperACL, cfg.Guest, cfg.worker = digestScheme, []byte(login), super, true, true
	return cfg
}

// TopologyLogin returns the user:password with which a topology's workers log in, or "" if they do not.
func TopologyLogin(topology config.Conf) string {
	if topology.String(config.StormZookeeperTopologyAuthScheme, "") == "" {
		return ""
	}
	return topology.String(config.StormZookeeperTopologyAuthPayload, "")
}

// TLSFrom returns what storm.zookeeper.ssl.* says, or nil if that is off.
func TLSFrom(conf config.Conf) *TLS {
	if !conf.Bool(config.StormZookeeperSslEnable, false) || config.Unenforced(conf, config.StormZookeeperSslEnable) {
		return nil
	}
	return &TLS{
		KeyStore:           conf.String(config.StormZookeeperSslKeystorePath, ""),
		KeyStorePassword:   conf.String(config.StormZookeeperSslKeystorePassword, ""),
		TrustStore:         conf.String(config.StormZookeeperSslTruststorePath, ""),
		TrustStorePassword: conf.String(config.StormZookeeperSslTruststorePassword, ""),
		VerifyHost:         conf.Bool(config.StormZookeeperSslHostnameVerification, true),
	}
}

// useOptions applies the system properties among a JVM's options.
func (c *Config) useOptions(options []string) {
	c.JVMOptions = options
	c.JAAS = strings.TrimPrefix(strings.TrimPrefix(c.property(jaasProperty, ""), "="), "file:")
	if c.TLS == nil && strings.EqualFold(c.property(tlsProperty, ""), "true") {
		c.TLS = &TLS{
			KeyStore:           c.property("zookeeper.ssl.keyStore.location", ""),
			KeyStorePassword:   c.property("zookeeper.ssl.keyStore.password", ""),
			TrustStore:         c.property("zookeeper.ssl.trustStore.location", ""),
			TrustStorePassword: c.property("zookeeper.ssl.trustStore.password", ""),
			VerifyHost:         c.isOn("zookeeper.ssl.hostnameVerification"),
		}
	}
}

func (c Config) property(name, otherwise string) string {
	return cmp.Or(jaas.Property(c.JVMOptions, name), otherwise)
}

// isOn reads a property that is true by default.
func (c Config) isOn(name string) bool { return strings.EqualFold(c.property(name, "true"), "true") }

// jvmOptions splits the value of a key, which is a text or a list.
func jvmOptions(conf config.Conf, key string) []string {
	if text, ok := conf[key].(string); ok {
		return strings.Fields(strings.NewReplacer(`"`, "", "'", "").Replace(text))
	}
	return conf.Strings(key)
}
