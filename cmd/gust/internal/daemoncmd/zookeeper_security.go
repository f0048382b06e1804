// SPDX-License-Identifier: Apache-2.0

// This file reads from the conf how the embedded ZooKeeper server encrypts connections and admits clients.

package daemoncmd

import (
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/identity/jaas"
	"github.com/gust-stream/gust/internal/identity/kerberos"
	"github.com/gust-stream/gust/internal/identity/keystore"
	"github.com/gust-stream/gust/internal/identity/sasl"
	"github.com/gust-stream/gust/zookeeper/server"
)

// zookeeperTLS returns the server's TLS settings, or nil if clients do not use TLS.
func zookeeperTLS(conf config.Conf) (*tls.Config, error) {
	if cluster.TLSFrom(conf) == nil {
		return nil, nil
	}
	key := keystore.File{Path: conf.String(config.GustTlsKeystorePath, ""), Password: conf.String(config.GustTlsKeystorePassword, "")}
	trust := keystore.File{Path: conf.String(config.GustTlsTruststorePath, ""), Password: conf.String(config.GustTlsTruststorePassword, "")}
	if key.Path == "" || trust.Path == "" {
		return nil, fmt.Errorf("conf key %s: gust's ZooKeeper server needs this machine's certificate in %s, and the clients' authority in %s",
			config.StormZookeeperSslEnable, config.GustTlsKeystorePath, config.GustTlsTruststorePath)
	}
	return keystore.Server(key, trust)
}

// zookeeperLogins returns whom the server admits, or nil if it neither requires a login nor offers SASL.
func zookeeperLogins(conf config.Conf) (*server.Logins, error) {
	required, path := conf.Bool(config.GustZookeeperLoginRequired, false), conf.String(config.GustZookeeperJaasPath, "")
	if !required && path == "" {
		return nil, nil
	}
	daemons := cluster.ConfigFrom(conf)
	unset := func(id string) bool { return id == "" }
	logins := &server.Logins{
		Required:   required,
		Admins:     slices.DeleteFunc([]string{daemons.DigestID(), daemons.SuperACL}, unset),
		Users:      slices.DeleteFunc(slices.Concat(conf.Strings(config.GustZookeeperUsers), []string{daemons.DRPCACL, daemons.SupervisorACL}), unset),
		Topologies: strings.TrimSuffix(daemons.Root, "/") + "/storms",
	}
	if required && len(logins.Admins) == 0 {
		return nil, fmt.Errorf("conf key %s: the daemons have no login; set %s to digest and %s to user:password, or name their identity in %s",
			config.GustZookeeperLoginRequired, config.StormZookeeperAuthScheme, config.StormZookeeperAuthPayload, config.StormZookeeperSuperACL)
	}
	if path != "" {
		if err := offerSASL(logins, path, daemons.JVMOptions, conf.Bool(config.GustZookeeperShortNames, false)); err != nil {
			return nil, fmt.Errorf("conf key %s: %w", config.GustZookeeperJaasPath, err)
		}
	}
	return logins, nil
}

// offerSASL adds the mechanisms of the section Server in a JAAS file.
func offerSASL(logins *server.Logins, path string, jvmOptions []string, shortNames bool) error {
	const section = "Server"
	file, err := jaas.Read(path, jvmOptions...)
	if err != nil {
		return err
	}
	if passwords := file.Passwords(section); len(passwords) > 0 {
		logins.DigestMD5 = func() sasl.Server {
			return sasl.DigestServer("zookeeper", "zk-sasl-md5", func(user string) (password, principal string, err error) {
				password, known := passwords[user]
				if !known {
					return "", "", errors.New("the user is not in the JAAS file")
				}
				return password, user, nil
			})
		}
	}
	if entry, ok := file.Kerberos(section); ok {
		acceptor, err := kerberos.AcceptorFor(entry, jaas.Property(jvmOptions, "java.security.krb5.conf"))
		if err != nil {
			return err
		}
		logins.GSSAPI = acceptor.GSSAPI
		if shortNames {
			if _, logins.ShortNamesOf, _ = strings.Cut(entry.Options["principal"], "@"); logins.ShortNamesOf == "" {
				return fmt.Errorf("%s needs the realm in the principal of the section %s", config.GustZookeeperShortNames, section)
			}
		}
	}
	if logins.DigestMD5 == nil && logins.GSSAPI == nil {
		return fmt.Errorf("%s has no section %s with a Krb5LoginModule or with user_NAME options", path, section)
	}
	return nil
}
