// SPDX-License-Identifier: Apache-2.0

// This file reports who can use a cluster's ports, and makes the line for gust.trusted.networks.

package doctor

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/stormversion"
	"github.com/gust-stream/gust/internal/netio/trust"
)

const (
	// resolveTimeout bounds the look-ups of all machines together, and maxLookups those that run at once.
	resolveTimeout = 10 * time.Second
	maxLookups     = 32

	firewall = "Close them to untrusted hosts with a firewall, or run \"gust secure init\"."
)

// TrustedLine returns the line for storm.yaml that trusts some hosts and this machine. Its comment names the hosts without an address.
func TrustedLine(ctx context.Context, hosts []string) string {
	var all []netip.Addr
	var unknown []string
	for host, addresses := range resolve(ctx, hosts) {
		all = append(all, addresses...)
		if len(addresses) == 0 {
			unknown = append(unknown, host)
		}
	}
	all = slices.DeleteFunc(append(all, trust.OwnAddresses()...), func(a netip.Addr) bool { return !a.IsGlobalUnicast() })
	if len(all) == 0 {
		all = []netip.Addr{netip.MustParseAddr(localhostAddress)}
	}
	slices.SortFunc(all, netip.Addr.Compare)
	var entries []string
	for _, address := range slices.Compact(all) {
		entries = append(entries, strconv.Quote(address.String()))
	}
	line := fmt.Sprintf("%s: [%s]", config.GustTrustedNetworks, strings.Join(entries, ", "))
	if len(unknown) > 0 {
		line += fmt.Sprintf(" # add the addresses of %q", slices.Sorted(slices.Values(unknown)))
	}
	return line
}

// resolve returns the addresses of each host. A host that does not resolve has none.
func resolve(ctx context.Context, hosts []string) map[string][]netip.Addr {
	ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
	defer cancel()
	hosts = slices.Compact(slices.Sorted(slices.Values(hosts)))
	found := make([][]netip.Addr, len(hosts))
	var lookups errgroup.Group
	lookups.SetLimit(maxLookups)
	for i, host := range hosts {
		lookups.Go(func() error {
			addresses, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
			for _, address := range addresses {
				found[i] = append(found[i], address.Unmap().WithZone(""))
			}
			return nil
		})
	}
	_ = lookups.Wait() // No look-up returns an error.
	byHost := map[string][]netip.Addr{}
	for i, host := range hosts {
		byHost[host] = found[i]
	}
	return byHost
}

// ExamineAccess checks only which trusted networks the daemons need, in order to start or to serve the running cluster.
func ExamineAccess(ctx context.Context, in Input) Report {
	access := DecideAccess(in.Conf, in.Sources, in.Daemons, "")
	if _, err := trust.Parse(in.Conf.Strings(config.GustTrustedNetworks)); err != nil {
		return Unreadable(fmt.Errorf("conf key %s: %w", config.GustTrustedNetworks, err))
	}
	switch {
	case access.IsRefused():
		return NewReport([]Finding{survey(ctx, in).judgeRefusal(ctx, in, access)})
	case access.LoopbackName != "":
		return NewReport([]Finding{survey(ctx, in).judgeOneMachine(ctx, in)})
	case len(access.Open) > 0:
		return NewReport(survey(ctx, in).judgeList(ctx, in))
	}
	return NewReport(nil)
}

// hosts returns the machines of the conf and of the running cluster.
func (s snapshot) hosts(conf config.Conf) []string {
	hosts := config.NamedHosts(conf)
	if s.fault != nil {
		return hosts
	}
	for _, n := range s.summary.Nimbuses {
		hosts = append(hosts, n.Host)
	}
	for _, supervisor := range s.summary.Supervisors {
		hosts = append(hosts, supervisor.Host)
	}
	return hosts
}

func (s snapshot) judgeRefusal(ctx context.Context, in Input, access Access) Finding {
	others := "your clients"
	if s.fault != nil {
		others = "the other machines and your clients"
	}
	return Finding{
		Area: Security, Subject: config.GustTrustedNetworks, Verdict: Blocks, Detail: "the daemons do not start: " + access.cause(),
		Action: fmt.Sprintf("Run \"gust secure init\", or put this line into storm.yaml on each machine, and add %s to it: %s", others, TrustedLine(ctx, s.hosts(in.Conf))),
	}
}

// checkAccess says who can use the ports without a login. java is the major version of the workers' Java, or 0.
func (s snapshot) checkAccess(ctx context.Context, in Input, java int) []Finding {
	var findings []Finding
	warn := func(subject, detail, action string) {
		findings = append(findings, Finding{Area: Security, Subject: subject, Verdict: Warning, Detail: detail, Action: action})
	}
	access := DecideAccess(in.Conf, in.Sources, in.Daemons, "")
	trusted := config.TrustedNetworks(in.Conf)
	switch {
	case access.IsRefused():
		findings = append(findings, s.judgeRefusal(ctx, in, access))
	case access.LoopbackName != "":
		findings = append(findings, s.judgeOneMachine(ctx, in))
	case len(access.Open) > 0:
		for _, p := range access.Open {
			warn("no authentication on "+p.String(), fmt.Sprintf("anyone on this machine or in %s can %s", strings.Join(trusted.Strings(), ", "), p.Risk), "")
		}
		findings[len(findings)-1].Action = "Run \"gust secure init\" to require certificates on every port. See docs/operate/security.md."
		findings = append(findings, s.judgeList(ctx, in)...)
	}
	for _, p := range openMetrics(in.Conf, in.Daemons) {
		warn("no authentication on "+p.String(), "anyone who reaches it can "+p.Risk, "Set "+config.GustMetricsBearerFile+" to require a token.")
	}
	for _, ports := range s.beyondGust(in, java) {
		warn("ports that gust cannot close", ports, firewall)
	}
	return findings
}

// judgeList finds the machines that the trusted networks lack.
func (s snapshot) judgeList(ctx context.Context, in Input) []Finding {
	left := leftOut(ctx, s.hosts(in.Conf), config.TrustedNetworks(in.Conf))
	if len(left) == 0 {
		return nil
	}
	return []Finding{{
		Area: Security, Subject: config.GustTrustedNetworks, Verdict: Differs, Detail: "it lacks these machines of the cluster: " + strings.Join(left, ", "),
		Action: "Add their addresses, unless they connect from others. This line has all machines: " + TrustedLine(ctx, s.hosts(in.Conf)),
	}}
}

// judgeOneMachine covers a conf that names only loopback hosts. Storm serves other machines with such a conf, and so did gust 0.7.0.
func (s snapshot) judgeOneMachine(ctx context.Context, in Input) Finding {
	f := Finding{Area: Security, Subject: config.GustTrustedNetworks, Verdict: Works, Detail: "it is not set, so the daemons serve only this machine"}
	if left := leftOut(ctx, s.hosts(in.Conf), nil); len(left) > 0 {
		f.note(Blocks, "the running cluster has other machines: "+strings.Join(left, ", "), "Put this line into storm.yaml on each machine: "+TrustedLine(ctx, s.hosts(in.Conf)))
	}
	return f
}

// leftOut returns the hosts that have addresses, but none on this machine or in the networks.
func leftOut(ctx context.Context, hosts []string, trusted trust.Networks) []string {
	own := trust.OwnAddresses()
	admitted := func(a netip.Addr) bool { return a.IsLoopback() || trusted.Contains(a) || slices.Contains(own, a) }
	var left []string
	for host, addresses := range resolve(ctx, hosts) {
		if len(addresses) > 0 && !slices.ContainsFunc(addresses, admitted) {
			left = append(left, host)
		}
	}
	slices.Sort(left)
	return left
}

// beyondGust describes the ports without a login that other programs than gust listen on.
func (s snapshot) beyondGust(in Input, java int) []string {
	var ports []string
	servers := in.Conf.Strings(config.StormZookeeperServers)
	hasLogin := isOn(in.Conf, config.GustZookeeperLoginRequired) || isOn(in.Conf, config.StormZookeeperSslEnable)
	switch {
	case hasLogin:
	case in.runs(config.DaemonZookeeper) && len(servers) > 1:
		ports = append(ports, "the members of the ensemble are JVMs of Apache ZooKeeper, whose client, quorum and election ports serve every host")
	case !in.runs(config.DaemonZookeeper) && !allLoopback(servers):
		ports = append(ports, "ZooKeeper on "+strings.Join(servers, ", ")+" serves every host, unless it is a single \"gust zookeeper\" or has its own rules")
	}
	if !in.runs(config.DaemonSupervisor) || config.WorkersLogIn(in.Conf) {
		return ports
	}
	if s.fault == nil && !s.isGust() {
		ports = append(ports, "Storm's own workers accept tuples from every host, also after gust has adopted them, until they restart")
	}
	const oldestGuardedJava = 11
	if java > 0 && java < oldestGuardedJava {
		ports = append(ports, fmt.Sprintf("workers on Java %d run without gust's launcher, and accept tuples from every host", java))
	}
	for _, t := range s.topologies {
		ownTransport := t.conf.String(config.StormMessagingTransport, nettyTransport) != nettyTransport
		if ownTransport || stormversion.Parse(t.summary.GetStormVersion()).Before(2, 0) {
			ports = append(ports, "the workers of "+t.summary.Name+" run on Storm 1 or on a transport of their own, and accept tuples from every host")
		}
	}
	return ports
}

const nettyTransport = "org.apache.storm.messaging.netty.Context"
