// SPDX-License-Identifier: Apache-2.0

// This file checks the protection of connections between Java workers.

package doctor

import "github.com/gust-stream/gust/config"

// checkWorkerLogins reports that Java workers do not bind their logins to TLS, in a cluster that is meant to separate its users.
func checkWorkerLogins(in Input) []Finding {
	if !in.runs(config.DaemonSupervisor) || in.Sources.StormHome == "" || in.Conf.String(config.NimbusAuthorizer, "") == "" ||
		!isOn(in.Conf, config.StormMessagingNettyTlsEnable) || !isOn(in.Conf, config.StormMessagingNettyAuthentication) {
		return nil
	}
	return []Finding{{
		Area: Security, Subject: "logins of Java workers", Verdict: Warning,
		Detail: "Storm does not bind them to TLS, so a topology that has the same certificate and takes over a worker's port can relay them",
		Action: "If users do not trust each other, give each one's Java topologies their own authority and stores in storm.messaging.netty.tls.*.",
	}}
}
