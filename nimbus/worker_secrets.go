// SPDX-License-Identifier: Apache-2.0

// The credentials in a topology's conf with which its Java workers authenticate to ZooKeeper and to each other.

package nimbus

import (
	"crypto/rand"

	"github.com/gust-stream/gust/config"
)

// setWorkerSecrets changes the credentials in a topology's own conf to ones that work in this cluster.
func setWorkerSecrets(nimbus, own config.Conf) {
	scheme := nimbus.String(config.StormZookeeperAuthScheme, "")
	login := forTopologies(nimbus).String(config.StormZookeeperAuthPayload, "")
	switch {
	case scheme != "" && login != "":
		// Znodes are open to the daemons' login only, so a worker that used the submitter's would be refused. Go workers use the
		// daemons' login too, and every worker can read it in its supervisor's conf.
		own[config.StormZookeeperTopologyAuthScheme] = scheme
		own[config.StormZookeeperTopologyAuthPayload] = login
		if !own.Has(config.StormZookeeperSuperACL) {
			// A Java worker that has a login needs this key. Its znodes are open to the daemons anyway, so no password matches this one.
			own[config.StormZookeeperSuperACL] = "digest:nobody:none"
		}
	case scheme != "": // the daemons' login is withheld; gust.unenforced.keys has allowed that
	case own.Bool(config.StormMessagingNettyAuthentication, false):
		// Workers also use the payload to authenticate each other. Without a scheme they do not send it to ZooKeeper.
		delete(own, config.StormZookeeperTopologyAuthScheme)
		if own.String(config.StormZookeeperTopologyAuthPayload, "") == "" {
			own[config.StormZookeeperTopologyAuthPayload] = rand.Text() + ":" + rand.Text()
		}
	default:
		delete(own, config.StormZookeeperTopologyAuthScheme)
		delete(own, config.StormZookeeperTopologyAuthPayload)
	}
}
