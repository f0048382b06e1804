// SPDX-License-Identifier: Apache-2.0

// This file lets workers that check host names use the certificates of "gust secure".

package workerauth

import (
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/identity/keystore"
)

// CommonName is that of the certificates which "gust secure" makes for workers. Every topology can read their keys, so they name
// no host and cannot pass for a daemon's. The topology's secret identifies a worker instead.
const CommonName = "gust worker"

// AcceptNamelessCertificate turns the check of host names off in a topology's own conf, if its workers will use a certificate of
// "gust secure" and it does not set the key itself.
func AcceptNamelessCertificate(machine, own config.Conf) {
	const key = config.StormMessagingNettyTlsKeystorePath
	path := machine.String(key, "")
	if path == "" || own.String(key, path) != path || own.Has(config.StormMessagingNettyTlsHostnameVerification) {
		return
	}
	pair, err := keystore.File{Path: path, Password: machine.String(config.StormMessagingNettyTlsKeystorePassword, "")}.Key()
	if err == nil && pair.Leaf != nil && pair.Leaf.Subject.CommonName == CommonName { // Other stores may exist only on supervisors.
		own[config.StormMessagingNettyTlsHostnameVerification] = false
	}
}
