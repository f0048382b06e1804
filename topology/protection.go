// SPDX-License-Identifier: Apache-2.0

// This file decides whether Go code can protect a topology's connections in the way that its conf asks for.

package topology

import (
	"fmt"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
)

// ProtectionObstacle returns the reason why Go workers cannot authenticate or encrypt their connections as conf asks, or "" if they
// can or if it asks for neither.
func ProtectionObstacle(conf config.Conf) string {
	outdated := conf.String(config.GustTopologyGoBinary, "") != "" && !conf.Bool(config.GustTopologyGoSecure, false)
	for _, key := range []string{config.StormMessagingNettyAuthentication, config.StormMessagingNettyTlsEnable} {
		if outdated && conf.Bool(key, false) {
			return fmt.Sprintf("%s is on, and the program would ignore it; build the program with this release of gust, which sets %s",
				key, config.GustTopologyGoSecure)
		}
	}
	if !conf.Bool(config.StormMessagingNettyTlsEnable, false) {
		return ""
	}
	ciphers := conf.Strings(config.StormMessagingNettyTlsCiphers)
	switch protocol := conf.String(config.StormMessagingNettyTlsSslProtocols, "TLSv1.3"); {
	case protocol != "TLSv1.2" && protocol != "TLSv1.3":
		return fmt.Sprintf("%s is %s, and Go workers support TLSv1.2 and TLSv1.3", config.StormMessagingNettyTlsSslProtocols, protocol)
	case len(ciphers) == 0:
	case protocol == "TLSv1.3" && !slices.Contains(ciphers, "TLS_AES_128_GCM_SHA256"):
		return config.StormMessagingNettyTlsCiphers + " lacks TLS_AES_128_GCM_SHA256, which Go workers always choose among themselves"
	case protocol == "TLSv1.2" && !slices.ContainsFunc(ciphers, modernCipher):
		return config.StormMessagingNettyTlsCiphers + " has no cipher suite with ECDHE and either AES-GCM or ChaCha20"
	}
	return ""
}

func modernCipher(name string) bool {
	return strings.HasPrefix(name, "TLS_ECDHE_") && (strings.Contains(name, "_WITH_CHACHA20_") || strings.Contains(name, "_WITH_AES_") && strings.Contains(name, "_GCM_"))
}
