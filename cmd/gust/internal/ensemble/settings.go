// SPDX-License-Identifier: Apache-2.0

// This file derives Apache ZooKeeper's configuration files from storm.yaml.

package ensemble

import (
	"crypto/hmac"
	"crypto/sha256"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"maps"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/identity/keystore"
	"github.com/gust-stream/gust/internal/sys/room"
)

const (
	quorumPort   = "2888"
	electionPort = "3888"

	settingsFile = "zoo.cfg"
	loggingFile  = "logback.xml"
	loginFile    = "jaas.conf"
)

const logging = `<configuration>
  <appender name="err" class="ch.qos.logback.core.ConsoleAppender">
    <target>System.err</target>
    <encoder><pattern>%d{ISO8601} %level %logger{0} %msg%n%ex{2}</pattern></encoder>
  </appender>
  <!-- These would log each health check. -->
  <logger name="org.apache.zookeeper.server.NIOServerCnxn" level="WARN"/>
  <logger name="org.apache.zookeeper.server.NettyServerCnxn" level="WARN"/>
  <logger name="org.apache.zookeeper.server.auth.X509AuthenticationProvider" level="WARN"/>
  <root level="INFO"><appender-ref ref="err"/></root>
</configuration>
`

const login = `QuorumServer { org.apache.zookeeper.server.auth.DigestLoginModule required user_member="%[1]x"; };
QuorumLearner { org.apache.zookeeper.server.auth.DigestLoginModule required username="member" password="%[1]x"; };
`

// configure fills m.settings and m.files, and the TLS settings if the ensemble uses TLS.
func (m *Member) configure(conf config.Conf) error {
	if conf.String(config.GustZookeeperJaasPath, "") != "" {
		return fmt.Errorf("conf key %s: an ensemble that gust runs offers no SASL; use a digest login, or an ensemble of your own", config.GustZookeeperJaasPath)
	}
	settings := map[string]string{
		// A silent leader is replaced after 5 s. Sessions have the bounds of the single server.
		"tickTime": "1000", "syncLimit": "5", "initLimit": "30", "minSessionTimeout": "4000", "maxSessionTimeout": "40000",
		"maxClientCnxns": "0", "admin.enableServer": "false", "4lw.commands.whitelist": "srvr,ruok",
		// A follower tries five times to reach its new leader. If it gives up before a busy leader listens, that waits for all of initLimit.
		"leaderConnectDelayDuringRetryMs": "1000",
		"dataDir":                         m.dir,
		// Many hosts resolve their own name to a loopback address.
		"quorumListenOnAllIPs": strconv.FormatBool(m.bind == ""),
	}
	for i, host := range m.hosts {
		settings[fmt.Sprint("server.", i+1)] = net.JoinHostPort(host, quorumPort) + ":" + electionPort
	}
	m.files = map[string][]byte{idFile: []byte(strconv.Itoa(m.self + 1)), hostsFile: []byte(strings.Join(m.hosts, ",")), loggingFile: []byte(logging)}
	portKey := "clientPort"
	if cluster.TLSFrom(conf) != nil {
		portKey = "secureClientPort"
		if err := m.configureTLS(conf, settings); err != nil {
			return err
		}
	}
	settings[portKey] = m.port
	if m.bind != "" {
		settings[portKey+"Address"] = m.bind
	}
	m.settings = settings
	return m.configureLogins(conf, settings)
}

// writeSettings writes the configuration into the member's directory.
func (m *Member) writeSettings() error {
	volume, err := room.OfFileSystem(m.dir)
	if err != nil {
		return err
	}
	m.settings["snapSizeLimitInKb"] = strconv.FormatUint(logLimit(volume)>>10, 10)
	m.settings["preAllocSize"] = strconv.FormatUint(logLimit(volume)/paddingsPerLog>>10, 10)
	m.files[settingsFile] = formatProperties(m.settings)
	for name, content := range m.files {
		if err := m.write(name, content); err != nil {
			return err
		}
	}
	return nil
}

// configureTLS admits the clients that have the same authority as this host's daemons and workers. With "gust secure", that excludes users.
func (m *Member) configureTLS(conf config.Conf, settings map[string]string) (err error) {
	store := func(path, password string) keystore.File {
		return keystore.File{Path: conf.String(path, ""), Password: conf.String(password, "")}
	}
	own := store(config.GustTlsKeystorePath, config.GustTlsKeystorePassword)
	trust := store(config.GustTlsTruststorePath, config.GustTlsTruststorePassword)
	client := store(config.StormZookeeperSslKeystorePath, config.StormZookeeperSslKeystorePassword)
	if slices.Contains([]string{own.Path, trust.Path, client.Path}, "") {
		return fmt.Errorf("conf key %s: a member needs %s, %s and %s, which \"gust secure install\" sets",
			config.StormZookeeperSslEnable, config.GustTlsKeystorePath, config.GustTlsTruststorePath, config.StormZookeeperSslKeystorePath)
	}
	if m.clientTLS, err = keystore.Client(client, trust); err != nil {
		return err
	}
	if m.serverTLS, err = keystore.Server(own, trust); err != nil {
		return err
	}
	for prefix, peer := range map[string]keystore.File{"ssl.": client, "ssl.quorum.": own} {
		name := prefix + "trust.pem"
		if m.files[name], err = authorityOf(peer, trust); err != nil {
			return err
		}
		settings[prefix+"trustStore.location"] = filepath.Join(m.dir, name)
		settings[prefix+"keyStore.location"] = own.Path
		settings[prefix+"keyStore.password"] = own.Password
		settings[prefix+"hostnameVerification"] = "false" // It would need reverse DNS. Members prove themselves with their login.
	}
	settings["serverCnxnFactory"] = "org.apache.zookeeper.server.NettyServerCnxnFactory"
	for _, key := range []string{"sslQuorum", "sslQuorumReloadCertFiles", "client.certReload"} {
		settings[key] = "true"
	}
	return nil
}

// authorityOf returns the certificate in trust that vouches for a key store, as PEM.
func authorityOf(key, trust keystore.File) ([]byte, error) {
	pair, err := key.Key()
	if err != nil {
		return nil, err
	}
	roots, err := trust.Trusted()
	if err != nil {
		return nil, err
	}
	chain, err := x509.ParseCertificates(slices.Concat(pair.Certificate...))
	if err != nil {
		return nil, fmt.Errorf("read %s: %w", key.Path, err)
	}
	options := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool(), KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageAny}}
	for _, certificate := range chain[1:] {
		options.Intermediates.AddCert(certificate)
	}
	verified, err := chain[0].Verify(options)
	if err != nil {
		return nil, fmt.Errorf("verify %s with %s: %w", key.Path, trust.Path, err)
	}
	path := verified[0]
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: path[len(path)-1].Raw}), nil
}

// configureLogins makes the members log in to each other with a password that only the daemons can derive. A certificate is not enough,
// because those of users and supervisors have the same authority.
func (m *Member) configureLogins(conf config.Conf, settings map[string]string) error {
	daemons := cluster.ConfigFrom(conf)
	if conf.Bool(config.GustZookeeperLoginRequired, false) {
		if m.clientTLS == nil || daemons.DigestID() == "" {
			return fmt.Errorf("conf key %s: Apache ZooKeeper accepts any digest login, so an ensemble needs TLS and the daemons' digest login; "+
				"\"gust secure init\" sets up both", config.GustZookeeperLoginRequired)
		}
		settings["DigestAuthenticationProvider.superDigest"] = strings.TrimPrefix(daemons.DigestID(), "digest:")
	}
	if daemons.DigestID() == "" {
		return nil
	}
	password := hmac.New(sha256.New, daemons.Auth)
	password.Write([]byte("ensemble member"))
	m.files[loginFile] = fmt.Appendf(nil, login, password.Sum(nil))
	settings["fips-mode"] = "false" // It forbids DIGEST-MD5.
	for _, key := range []string{"enableSasl", "learnerRequireSasl", "serverRequireSasl"} {
		settings["quorum.auth."+key] = "true"
	}
	return nil
}

// formatProperties writes a Java properties file, which is read as ISO 8859-1.
func formatProperties(settings map[string]string) []byte {
	b := []byte("# gust writes this file from storm.yaml at each start.\n")
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		b = append(b, key+"="...)
		for _, unit := range utf16.Encode([]rune(settings[key])) {
			if unit <= ' ' || unit > '~' || unit == '\\' {
				b = fmt.Appendf(b, `\u%04x`, unit)
			} else {
				b = append(b, byte(unit))
			}
		}
		b = append(b, '\n')
	}
	return b
}
