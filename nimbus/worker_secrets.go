// SPDX-License-Identifier: Apache-2.0

// The credentials with which a topology's workers authenticate to ZooKeeper and to each other, and the ACLs that follow from them.

package nimbus

import (
	"context"
	"crypto/rand"
	"strings"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

// setWorkerSecrets changes the credentials in a topology's own conf to ones that work in this cluster. Storm's clients always bring
// some. Other clients and site parts may not, and then get random ones.
func setWorkerSecrets(nimbus, own config.Conf) {
	payload := own.String(config.StormZookeeperTopologyAuthPayload, "")
	switch daemons := cluster.ConfigFor(nimbus, config.NimbusChildopts); {
	case daemons.Authenticated():
		if user, password, _ := strings.Cut(payload, ":"); user == "" || password == "" {
			own[config.StormZookeeperTopologyAuthPayload] = rand.Text() + ":" + rand.Text()
		}
		own[config.StormZookeeperTopologyAuthScheme] = "digest"
		own[config.StormZookeeperSuperACL] = daemons.DaemonID() // Workers open the znodes that they create to this identity.
	case own.Bool(config.StormMessagingNettyAuthentication, nimbus.Bool(config.StormMessagingNettyAuthentication, false)):
		// Workers also use the payload to authenticate each other. Without a scheme they do not send it to ZooKeeper.
		delete(own, config.StormZookeeperTopologyAuthScheme)
		if payload == "" {
			own[config.StormZookeeperTopologyAuthPayload] = rand.Text() + ":" + rand.Text()
		}
	default:
		delete(own, config.StormZookeeperTopologyAuthScheme)
		delete(own, config.StormZookeeperTopologyAuthPayload)
	}
}

// loginOf returns the ZooKeeper login of a topology's workers, or "" if it is not known. t may be nil.
func loginOf(t *model.Topology) string {
	if t == nil || !t.Readable() {
		return ""
	}
	return cluster.TopologyLogin(t.Code.Conf)
}

// clusterFor returns the cluster state for writing the znodes of topologies that are not in the model yet.
func (n *Nimbus) clusterFor(topologies ...*model.Topology) *cluster.State {
	if !n.cluster.Authenticated() {
		return n.cluster
	}
	logins := make(map[string]string, len(topologies))
	for _, t := range topologies {
		if t != nil {
			logins[t.ID] = loginOf(t)
		}
	}
	return n.cluster.WithLogins(func(id string) string { return logins[id] })
}

// verifyACLs checks or repairs the ACLs of the cluster state, given all its topologies.
func (n *Nimbus) verifyACLs(ctx context.Context, topologies []*model.Topology) error {
	conf := n.cfg.Conf
	policy := cluster.ACLPolicy{Check: conf.Bool(config.StormNimbusZookeeperAclsCheck, true), Fix: conf.Bool(config.StormNimbusZookeeperAclsFixup, true)}
	if len(conf.Strings(config.TransactionalZookeeperServers)) == 0 {
		policy.Transactional = conf.String(config.TransactionalZookeeperRoot, "")
	}
	return n.clusterFor(topologies...).VerifyACLs(ctx, policy)
}
