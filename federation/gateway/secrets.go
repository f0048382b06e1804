// SPDX-License-Identifier: Apache-2.0

// This file obtains the secrets of this site's topologies, with which the gateway authenticates their workers and itself to them. They
// come from this site's Nimbus, are kept only in memory, and are never sent to another site.

package gateway

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/stream"
	"github.com/gust-stream/gust/internal/security/workerauth"
	"github.com/gust-stream/gust/localstate"
)

// maxSecrets limits the topologies whose secrets are cached.
const maxSecrets = 1024

// topologySecret is the part of a topology's stored conf that identifies it. It never changes.
type topologySecret struct{ name, submitter, payload string }

// secretCache lets a border be replaced, and a worker log in again, while the site has no leading Nimbus.
type secretCache struct {
	known sync.Map // topology id to topologySecret

	fetching sync.Mutex // lets one download run at a time, and guards count
	count    int
}

func (g *Gateway) secretOf(ctx context.Context, id string) (topologySecret, error) {
	cached := func() (secret topologySecret, ok bool) {
		value, _ := g.secrets.known.Load(id)
		secret, ok = value.(topologySecret)
		return secret, ok
	}
	if secret, ok := cached(); ok {
		return secret, nil
	}
	g.secrets.fetching.Lock()
	defer g.secrets.fetching.Unlock()
	if secret, ok := cached(); ok {
		return secret, nil
	}
	conf, err := g.storedConf(ctx, id)
	if err != nil {
		return topologySecret{}, fmt.Errorf("read the secret of topology %s: %w", id, err)
	}
	secret := topologySecret{
		name: conf.String(config.TopologyName, ""), submitter: conf.String(config.TopologySubmitterUser, ""),
		payload: conf.String(config.StormZookeeperTopologyAuthPayload, ""),
	}
	if g.secrets.count++; g.secrets.count > maxSecrets {
		g.secrets.known.Clear()
		g.secrets.count = 1
	}
	g.secrets.known.Store(id, secret)
	return secret, nil
}

// storedConf downloads a topology's conf as a supervisor does, because getTopologyConf hides secrets.
func (g *Gateway) storedConf(ctx context.Context, id string) (config.Conf, error) {
	ctx, cancel := context.WithTimeout(ctx, chunkTimeout)
	defer cancel()
	var packed []byte
	err := g.withNimbus(ctx, func(nimbus localNimbus) error {
		download, err := nimbus.BeginBlobDownload(ctx, id+"-"+localstate.TopologyConf)
		for more := true; err == nil && more; {
			var chunk []byte
			chunk, err = nimbus.DownloadBlobChunk(ctx, download.Session)
			packed, more = append(packed, chunk...), len(chunk) > 0
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return cluster.DecodeConf(packed)
}

// workerGuard returns the protection of the connections between a border and its workers. The key stores are those of the gateway's own
// conf, so that a submitter cannot make the gateway use a file.
func (g *Gateway) workerGuard(ctx context.Context, s multisite.Record) (client, server workerauth.Secure, _ error) {
	conf := config.Merge(g.cfg.WorkerTLS, config.Conf{
		config.StormMessagingNettyAuthentication: s.Authenticated, config.StormMessagingNettyTlsEnable: s.Encrypted,
	})
	if s.Authenticated {
		secret, err := g.secretOf(ctx, s.ID)
		if err != nil {
			return nil, nil, err
		}
		conf[config.TopologyName], conf[config.StormZookeeperTopologyAuthPayload] = secret.name, secret.payload
	}
	guard, err := workerauth.New(conf)
	if err != nil {
		return nil, nil, fmt.Errorf("protect the gateway's connections with workers: %w", err)
	}
	return guard.Client, guard.Server, nil
}

// workerTLS returns the keys of conf that configure TLS between workers.
func workerTLS(conf config.Conf) config.Conf {
	keys := config.Conf{}
	for key, value := range conf {
		if strings.HasPrefix(key, "storm.messaging.netty.tls.") {
			keys[key] = value
		}
	}
	return keys
}

// streamAccount describes a running topology that logs in to the port for named streams.
func (g *Gateway) streamAccount(ctx context.Context, id string) (stream.Account, error) {
	if err := localstate.CheckName("topology", id); err != nil {
		return stream.Account{}, err
	}
	base, err := g.Cluster.Storm(ctx, id)
	if err != nil {
		return stream.Account{}, err
	}
	if base == nil {
		return stream.Account{}, errors.New("the topology is not running")
	}
	secret, err := g.secretOf(ctx, id)
	account := stream.Account{Secret: secret.payload}
	if home, _, foreign := strings.Cut(secret.submitter, "/"); foreign {
		if peer, listed := g.directory.Peers()[home]; !listed || peer.User != "" {
			account.Site = home
		}
	}
	return account, err
}
