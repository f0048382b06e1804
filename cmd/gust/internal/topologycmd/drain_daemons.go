// SPDX-License-Identifier: Apache-2.0

// This file finds the daemons that a drain does not move, and says what stops without them.

package topologycmd

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

// lookupTimeout limits the resolution of all host names together.
const lookupTimeout = 3 * time.Second

// daemonHosts has the hosts of the daemons that Nimbus knows of, besides the supervisors.
type daemonHosts struct {
	nimbus, zookeeper, drpc, gateway []string
}

// daemonsLeft describes the daemons on a host, or on that of a supervisor with this id.
func daemonsLeft(ctx context.Context, nimbus *leader.Nimbus, host string) []string {
	summary, err := nimbus.GetClusterInfo(ctx)
	var conf config.Conf
	if err == nil {
		var text string
		if text, err = nimbus.GetNimbusConf(ctx); err == nil {
			conf, err = config.ParseJSON([]byte(text))
		}
	}
	var overview monitor.Overview
	if err == nil {
		overview, err = monitor.GetOverview.Ask(ctx, nimbus.NimbusClient, monitor.Query{})
	}
	if err != nil {
		return []string{"perhaps Nimbus, ZooKeeper or a gateway, because their hosts could not be read"}
	}
	if i := slices.IndexFunc(summary.Supervisors, func(s *storm.SupervisorSummary) bool { return s.SupervisorID == host }); i >= 0 {
		host = summary.Supervisors[i].Host
	}
	all := daemonHosts{zookeeper: conf.Strings(config.StormZookeeperServers), drpc: conf.Strings(config.DrpcServers)}
	for _, n := range summary.Nimbuses {
		all.nimbus = append(all.nimbus, n.Host)
		if i := slices.IndexFunc(all.zookeeper, isLocalhost); i >= 0 && n.IsLeader {
			all.zookeeper[i] = n.Host // It is the leader's conf.
		}
	}
	all.gateway = gatewayHosts(conf, all.nimbus)
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	here := func(other string) bool { return isSameHost(ctx, host, other) }
	return append(all.on(here), all.dataOn(here, overview.Problems)...)
}

// dataOn quotes the problems by which data may exist only on the hosts for which here is true.
func (d daemonHosts) dataOn(here func(host string) bool, problems []monitor.Problem) (lines []string) {
	for _, p := range problems {
		var holders []string
		switch p.Kind {
		case monitor.ProblemGatewayData:
			holders = []string{p.Host}
		case monitor.ProblemStandbyBehind:
			holders = d.gateway
		case monitor.ProblemBlobsUnderReplicated:
			holders = d.nimbus
		}
		if slices.ContainsFunc(holders, here) {
			lines = append(lines, termtext.Linef("a daemon whose disk must be kept for now, because %s: %s", p.What, p.Why))
		}
	}
	return lines
}

// gatewayHosts returns the hosts of a site's gateways, as far as its configuration says. Without a key, the only Nimbus has the gateway.
func gatewayHosts(conf config.Conf, nimbus []string) []string {
	host := conf.String(config.GustGatewayHost, "")
	hosts := conf.Strings(config.GustGatewayHosts)
	switch {
	case conf.String(config.GustSiteName, "") == "":
		return nil
	case host != "":
		return []string{host}
	case len(hosts) == 0 && len(conf.Strings(config.NimbusSeeds)) < 2:
		return nimbus
	}
	return hosts
}

func isLocalhost(host string) bool {
	return host == "localhost" || host == "127.0.0.1" || host == "::1"
}

// isSameHost compares two names, and then their addresses. A name that cannot be resolved has none.
func isSameHost(ctx context.Context, a, b string) bool {
	if strings.EqualFold(a, b) {
		return true
	}
	first, _ := net.DefaultResolver.LookupHost(ctx, a)
	second, _ := net.DefaultResolver.LookupHost(ctx, b)
	return slices.ContainsFunc(first, func(address string) bool { return slices.Contains(second, address) })
}

// on describes the daemons on the hosts for which here is true.
func (d daemonHosts) on(here func(host string) bool) (lines []string) {
	others := func(hosts []string) int { return len(slices.DeleteFunc(slices.Clone(hosts), here)) }
	switch left := others(d.nimbus); {
	case left == len(d.nimbus):
	case left == 0:
		lines = append(lines, "the only running Nimbus: without it, workers go on, but no failure is repaired and no command works; "+
			"its disk may have the only replica of the topologies' blobs")
	default:
		lines = append(lines, "a Nimbus: another one will lead without it")
	}
	switch left := others(d.zookeeper); {
	case left == len(d.zookeeper):
	case 2*left <= len(d.zookeeper):
		lines = append(lines, "a ZooKeeper server that the quorum needs: without it, Nimbus cannot lead, and no worker can start")
	default:
		lines = append(lines, fmt.Sprintf("a ZooKeeper server: the quorum holds without it while %d of the other %d run", len(d.zookeeper)/2+1, left))
	}
	switch left := others(d.drpc); {
	case left == len(d.drpc):
	case left == 0:
		lines = append(lines, "the only DRPC server: without it, no DRPC request is answered")
	default:
		lines = append(lines, "a DRPC server: its clients must use another one")
	}
	switch left := others(d.gateway); {
	case left == len(d.gateway):
	case left == 0:
		lines = append(lines, "the site's only gateway: without it, no tuple crosses sites, and its disk may hold acked tuples that have not crossed yet")
	default:
		lines = append(lines, "a gateway: a standby takes over, if gust top shows no problem about one")
	}
	return lines
}

// withDaemons continues a sentence about a drained host with the daemons that are left on it.
func withDaemons(sentence string, daemons []string) string {
	if len(daemons) == 0 {
		return sentence
	}
	return sentence + " Before you switch it off, note that it still runs:\n  " + strings.Join(daemons, "\n  ")
}
