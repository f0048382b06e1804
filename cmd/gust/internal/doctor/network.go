// SPDX-License-Identifier: Apache-2.0

// This file checks this machine's name, and that it reaches ZooKeeper.

package doctor

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strconv"
	"sync"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/netio/trust"
)

func checkNetwork(ctx context.Context, in Input) []Finding {
	if in.Dial == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, in.Timeout)
	defer cancel()
	servers := in.Conf.Strings(config.StormZookeeperServers)
	port := strconv.FormatInt(in.Conf.Int(config.StormZookeeperPort, 2181), 10)
	faults := make([]error, len(servers))
	var dials sync.WaitGroup
	for i, server := range servers {
		dials.Go(func() {
			conn, err := new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(server, port))
			if faults[i] = err; err == nil {
				_ = conn.Close() // nothing was sent
			}
		})
	}
	name := checkHostname(ctx, in)
	dials.Wait()
	return append([]Finding{name, judgeZookeeper(servers, faults, in.runs(config.DaemonZookeeper))}, checkZookeeperSecurity(ctx, in)...)
}

func checkHostname(ctx context.Context, in Input) Finding {
	f := Finding{Area: Local, Subject: "host name", Verdict: Works}
	action := "Set " + config.StormLocalHostname + " to a name or address by which the other machines reach this one."
	name, err := config.Hostname(in.Conf)
	var addrs []string
	if err == nil {
		addrs, err = net.DefaultResolver.LookupHost(ctx, name)
	}
	if err != nil {
		f.note(Differs, "daemons and workers reach each other by this machine's name, which does not resolve here: "+err.Error(), action)
		return f
	}
	f.Detail = fmt.Sprintf("%s is %v", name, addrs)
	if trust.IsLoopback(name) && !allLoopback(config.HostsOf(in.Conf, config.NimbusSeeds)) {
		f.note(Differs, "Nimbus on another machine cannot reach this one by that name", action)
	}
	return f
}

// judgeZookeeper takes the result of connecting to each server. own says that gust zookeeper is to run on this machine.
func judgeZookeeper(servers []string, faults []error, own bool) Finding {
	f := Finding{Area: Cluster, Subject: "ZooKeeper", Verdict: Works}
	down := slices.DeleteFunc(slices.Clone(faults), func(err error) bool { return err == nil })
	f.Detail = fmt.Sprintf("%d of %d servers accept connections", len(servers)-len(down), len(servers))
	for _, err := range down {
		switch {
		case own || allLoopback(servers):
			f.note(Unchecked, err.Error(), "Start \"gust zookeeper\" or your own server; \"gust dev\" has one built in.")
		case 2*len(down) >= len(servers):
			f.note(Blocks, err.Error(), "Start ZooKeeper or \"gust zookeeper\" there, or correct storm.zookeeper.servers, storm.zookeeper.port or the firewall.")
		default:
			f.note(Differs, err.Error(), "Repair that server; the ensemble works as long as a majority does.")
		}
	}
	if len(servers) == 1 && !allLoopback(servers) {
		f.note(Warning, "a single server has no standby: while its host is down, nothing is scheduled or recovered",
			"For production, change to an ensemble of three; see docs/operate/zookeeper.md.")
	}
	return f
}

func allLoopback(hosts []string) bool {
	return !slices.ContainsFunc(hosts, func(host string) bool { return !trust.IsLoopback(host) })
}
