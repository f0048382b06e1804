// SPDX-License-Identifier: Apache-2.0

// This file reads which hosts a configuration names, and which it trusts.

package config

import (
	"fmt"
	"net"

	"github.com/gust-stream/gust/internal/netio/trust"
)

// TrustedNetworks returns gust.trusted.networks. [CheckDaemon] refuses a list with a bad entry, and such a list trusts nobody here.
func TrustedNetworks(conf Conf) trust.Networks {
	networks, _ := trust.Parse(conf.Strings(GustTrustedNetworks))
	return networks
}

func checkTrustedNetworks(conf Conf) error {
	if _, err := trust.Parse(conf.Strings(GustTrustedNetworks)); err != nil {
		return &FaultError{Key: GustTrustedNetworks, Text: fmt.Sprintf("conf key %s: %v", GustTrustedNetworks, err)}
	}
	return nil
}

// WorkersLogIn reports whether workers with this conf authenticate each other.
func WorkersLogIn(conf Conf) bool {
	isOn := func(key string) bool { return conf.Bool(key, false) && !Unenforced(conf, key) }
	return isOn(StormMessagingNettyAuthentication) || isOn(StormMessagingNettyTlsEnable)
}

// HostKeys lists the keys that name machines of the cluster.
func HostKeys() []string {
	return []string{NimbusSeeds, StormZookeeperServers, StormLocalHostname, DrpcServers, GustGatewayHost, GustGatewayHosts}
}

// NamedHosts returns the hosts of all [HostKeys].
func NamedHosts(conf Conf) []string {
	var hosts []string
	for _, key := range HostKeys() {
		hosts = append(hosts, HostsOf(conf, key)...)
	}
	return hosts
}

// HostsOf returns the hosts that a key names, without the port that a seed of Nimbus may have.
func HostsOf(conf Conf, key string) []string {
	var hosts []string
	for _, host := range conf.Strings(key) {
		if name, _, err := net.SplitHostPort(host); err == nil {
			host = name
		}
		if host != "" {
			hosts = append(hosts, host)
		}
	}
	return hosts
}
