// SPDX-License-Identifier: Apache-2.0

// This file decides the settings of a secure cluster's hosts and users.

package secure

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"strings"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
)

const (
	stormYAML = "storm.yaml"
	// authYAML is read by daemons only, and overrides storm.yaml. Java workers write storm.yaml's values to logs that a
	// topology's owner may read, so the daemons' secrets must not be there.
	authYAML    = "storm-cluster-auth.yaml"
	drpcACLFile = "drpc-auth-acl.yaml"
	// storesPlaceholder stands for the directory of the stores, which Install fills in.
	storesPlaceholder = "@STORES@"

	stormAuth = "org.apache.storm.security.auth."
	// tlsPlugin gives Java clients TLS on the ports of DRPC and the supervisors, and Java workers a token login over TLS. It is in gust-state.jar.
	tlsPlugin = "io.github.guststream.security.TlsTransportPlugin"
)

// The ports that a secure cluster has in place of Storm's usual ones.
const (
	nimbusPort    = 6667
	uiPort        = 8443
	logviewerPort = 8444
	drpcHTTPSPort = 3775
)

const drpcACL = `# Who may call each DRPC function, and whose topology serves it. A function that is not listed here is refused.
# Changes take effect within seconds.
#
# drpc.authorizer.acl:
#   words:
#     client.users: [ann, bob]
#     invocation.user: ann
`

// confFiles returns the conf of a host or a user.
func (c *Cluster) confFiles(m *member) files {
	file := func(conf config.Conf) []byte {
		head := "# \"gust secure install\" merges these settings into the file of the same name. Without gust, add them to that file\n" +
			"# yourself, and replace " + storesPlaceholder + " with the absolute path of this directory.\n"
		return append([]byte(head), formatConf(conf)...)
	}
	if m.Kind == User {
		return files{stormYAML: file(c.clientConf(userStore, m.Password))}
	}
	return files{stormYAML: file(c.hostConf(m)), authYAML: file(c.daemonConf(m))}
}

// setStore sets the two keys that name a store.
func setStore(conf config.Conf, prefix, file, password string) {
	conf[prefix+".path"] = storesPlaceholder + "/" + file
	if password != "" {
		conf[prefix+".password"] = password
	}
}

// clientConf is how users and workers reach Nimbus, the DRPC servers and the logviewers.
func (c *Cluster) clientConf(store, password string) config.Conf {
	conf := config.Conf{
		config.NimbusSeeds:              c.record.Roles.Nimbus,
		config.NimbusThriftTlsPort:      nimbusPort,
		config.NimbusThriftClientUseTls: true,
		config.DrpcThriftTransport:      tlsPlugin,
		config.LogviewerHttpsPort:       logviewerPort,
	}
	if servers := c.record.Roles.DRPC; len(servers) > 0 {
		conf[config.DrpcServers] = servers
	}
	setStore(conf, "nimbus.thrift.tls.client.keystore", store, password)
	setStore(conf, "nimbus.thrift.tls.client.truststore", trustStore, trustPassword)
	return conf
}

// hostConf is what a host's daemons and workers both read.
func (c *Cluster) hostConf(host *member) config.Conf {
	admins := []string{daemonUser}
	for _, m := range c.current() {
		if m.Admin {
			admins = append(admins, m.Name)
		}
	}
	password := c.record.Secrets.Workers
	conf := config.Merge(c.clientConf(workerStore, password), config.Conf{
		config.StormLocalHostname:    host.Name,
		config.GustWorkerLocalStores: true,

		config.StormPrincipalTolocal:              stormAuth + "X509CertPrincipalToLocal",
		"x509.cert.principal.to.local.regex":      userPattern,
		config.NimbusAuthorizer:                   stormAuth + "authorizer.SimpleACLAuthorizer",
		config.NimbusImpersonationAuthorizer:      stormAuth + "authorizer.ImpersonationAuthorizer",
		config.SupervisorAuthorizer:               stormAuth + "authorizer.SupervisorSimpleACLAuthorizer",
		config.DrpcAuthorizer:                     stormAuth + "authorizer.DRPCSimpleACLAuthorizer",
		config.DrpcAuthorizerAclStrict:            true,
		config.StormBlobstoreAclValidationEnabled: true,
		config.NimbusAdmins:                       admins,
		config.NimbusSupervisorUsers:              []string{daemonUser},
		config.NimbusImpersonationAcl:             map[string]any{daemonUser: map[string]any{"hosts": []string{"*"}, "groups": []string{"*"}}}, // for the UI
		config.NimbusDaemonUsers:                  []string{daemonUser},

		config.NimbusThriftTlsServerOnly:              true,
		config.NimbusThriftTlsClientAuthRequired:      true,
		config.NimbusThriftTlsTransport:               tlsPlugin,
		config.TopologyWorkerNimbusThriftClientUseTls: true,
		config.DrpcInvocationsThriftTransport:         tlsPlugin,
		config.SupervisorThriftTransport:              tlsPlugin,

		config.StormZookeeperServers:                 c.record.Roles.Zookeeper,
		config.StormZookeeperSslEnable:               true,
		config.StormZookeeperSslHostnameVerification: true,
		config.StormZookeeperAuthScheme:              "digest",
		config.GustZookeeperLoginRequired:            true,

		config.StormMessagingNettyAuthentication: true,
		config.StormMessagingNettyTlsEnable:      true,

		config.UiHttpsPort:   uiPort,
		config.DrpcHttpsPort: drpcHTTPSPort,
	})
	if c.SeparatesSupervisors() {
		conf[config.NimbusSupervisorUsers] = []string{daemonUser, supervisorUser}
		conf[config.GustZookeeperSupervisorACL] = digestOf(c.zookeeperLogin(supervisorUser))
	}
	if c.HasSupervisorOnly() {
		conf[config.GustWorkerActsAsOwner] = false // A supervisor's keys open the tokens of all topologies.
	}
	setStore(conf, "storm.zookeeper.ssl.keystore", workerStore, password)
	setStore(conf, "storm.zookeeper.ssl.truststore", trustStore, trustPassword)
	for _, side := range []string{"storm.messaging.netty.tls.", "storm.messaging.netty.tls.client."} {
		setStore(conf, side+"keystore", workerStore, password)
		setStore(conf, side+"truststore", workerTrust, trustPassword)
	}
	return conf
}

// daemonConf is what only a host's daemons read.
func (c *Cluster) daemonConf(host *member) config.Conf {
	conf := config.Conf{
		config.StormZookeeperAuthPayload: c.zookeeperLogin(host.user()),
		config.GustLogviewerSecret:       c.record.Secrets.Logviewer,
		config.GustMetricsBearerFile:     storesPlaceholder + "/" + metricsToken,
		config.GustStateTls:              true,
		config.GustMetricsTls:            true,
		config.GustGatewayStreamsTls:     true,
	}
	if host.SupervisorOnly {
		conf[config.StormZookeeperSuperACL] = digestOf(c.zookeeperLogin(daemonUser))
	}
	setStore(conf, "nimbus.thrift.tls.client.keystore", hostStore, host.Password)
	for _, server := range []string{"gust.tls", "nimbus.thrift.tls.server", "ui.https", "logviewer.https", "drpc.https"} {
		setStore(conf, server+".keystore", hostStore, host.Password)
		setStore(conf, server+".truststore", peersStore, "")
	}
	for daemon, filter := range map[string]string{"ui": config.UiFilter, "logviewer": config.LogviewerFilter, "drpc": config.DrpcHttpFilter} {
		conf[filter] = "gust.ClientCertificate"
		conf[daemon+".https.need.client.auth"] = true
		conf[daemon+".disable.http.binding"] = true
	}
	return conf
}

// zookeeperLogin returns user:password. That of supervisors is derived from the daemons', and does not reveal it.
func (c *Cluster) zookeeperLogin(user string) string {
	if user == daemonUser {
		return user + ":" + c.record.Secrets.Zookeeper
	}
	mac := hmac.New(sha256.New, []byte(c.record.Secrets.Zookeeper))
	mac.Write([]byte(user))
	return user + ":" + hex.EncodeToString(mac.Sum(nil))
}

func digestOf(login string) string {
	return cluster.Config{Scheme: "digest", Auth: []byte(login)}.DigestID()
}

// mayDiffer reports whether a machine's own value of a key leaves the cluster as secure as the usual one does.
func mayDiffer(key string, own config.Conf) bool {
	switch {
	case strings.HasSuffix(key, ".port"):
		return own.Int(key, 0) > 0
	case strings.HasSuffix(key, ".filter"):
		return own.String(key, "") != ""
	}
	return key == config.DrpcServers || key == config.GustMetricsBearerFile || key == config.GustLogviewerSecret ||
		key == config.DrpcAuthorizerAclStrict
}

// mustAgree reports whether replacing a machine's own value of a key would cut it off from its cluster or its data.
func mustAgree(key string, own config.Conf) bool {
	switch key {
	case config.NimbusSeeds, config.StormZookeeperServers, config.StormLocalHostname:
		return slices.ContainsFunc(own.Strings(key), func(host string) bool { return host != "localhost" && host != "127.0.0.1" })
	}
	return key == config.StormZookeeperAuthPayload
}
