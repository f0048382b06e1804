// SPDX-License-Identifier: Apache-2.0

// This file is "gust gateway".

package daemoncmd

import (
	"context"
	"maps"
	"net"
	"slices"
	"time"

	"github.com/spf13/cobra"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/gateway"
	"github.com/gust-stream/gust/federation/roster"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/netio/trust"
	"github.com/gust-stream/gust/internal/security/audit"
)

// NewGateway returns the command "gateway".
func NewGateway() *cobra.Command {
	var d DaemonSettings
	cmd := &cobra.Command{
		Use:   "gateway",
		Short: "Run the gateway, which connects this site to other sites",
		Long: `Keeps one TLS connection to each site that has joined or is in gust.federation.peers, and sends tuples and
topologies over it. Tuples that are waiting for another site are buffered in storm.local.dir.

Run the gateway on gust.gateway.host or, if that key is not set, on the machine of a Nimbus. For a
standby gateway, set gust.gateway.hosts instead, and run a gateway on each of those hosts. They elect
the active one.`,
		Example: "  gust gateway --config /etc/storm/storm.yaml",
		Args:    command.Usage(cobra.NoArgs),
		RunE: d.RunE(config.GustMetricsGatewayPort, func(ctx context.Context, p Process) error {
			build, err := PrepareGateway(p.Conf, p.sources, p.bind, d.Bind, p.log)
			if err != nil {
				return err
			}
			state, err := connectCluster(ctx, withGatewaySession(p.Conf), p.log)
			if err != nil {
				return Told(ctx, err)
			}
			defer state.Close()
			g := build(state, p.confFiles, p.audit)
			p.monitor.Gateway(g, p.local())
			return p.serve(ctx, g.Run)
		}),
	}
	d.Register(cmd, "")
	return cmd
}

// withGatewaySession gives a gateway that has standbys the session timeout after which they replace it.
func withGatewaySession(conf config.Conf) config.Conf {
	if len(conf.Strings(config.GustGatewayHosts)) == 0 {
		return conf
	}
	return config.Merge(conf, config.Conf{config.StormZookeeperSessionTimeout: 1000 * conf.Int(config.GustGatewayFailoverSecs, 0)})
}

// GatewayBuilder makes a gateway whose settings have been checked.
type GatewayBuilder func(*cluster.State, roster.Files, *audit.Log) *gateway.Gateway

// PrepareGateway finds what is wrong with conf and certificates before anybody waits for the cluster state. bind is the address
// of the ports for this site, and flag is the value of --bind.
func PrepareGateway(conf config.Conf, sources config.Sources, bind, flag string, log *zap.Logger) (GatewayBuilder, error) {
	cfg, err := gateway.ConfigFrom(conf, sources.StormHome, bind)
	if err != nil {
		return nil, err
	}
	// Sites log in with certificates, and one that joins by an invitation is in no configuration.
	cfg.IsOpenToPeers = bind != flag && !hasOnlyLocalPeers(cfg.Site)
	identity, err := sites.LoadIdentity(cfg.Site)
	if err != nil {
		return nil, err
	}
	dial, err := command.NimbusDialer(conf, time.Minute)
	if err != nil {
		return nil, err
	}
	return func(state *cluster.State, files roster.Files, trail *audit.Log) *gateway.Gateway {
		return gateway.New(cfg, gateway.Deps{Identity: identity, Cluster: state, Nimbus: dial, Log: log, ConfFiles: files, Audit: trail})
	}, nil
}

// hasOnlyLocalPeers reports whether a site lists peers, and reaches all of them on loopback.
func hasOnlyLocalPeers(site sites.Config) bool {
	return len(site.Peers) > 0 && !slices.ContainsFunc(slices.Collect(maps.Values(site.Peers)), func(peer sites.Peer) bool {
		host, _, _ := net.SplitHostPort(peer.Address) // A peer without an address may connect from anywhere.
		return !trust.IsLoopback(host)
	})
}
