// SPDX-License-Identifier: Apache-2.0

// This file finds the machines of the cluster that gust.trusted.networks keeps out.

package health

import (
	"context"
	"maps"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/nimbus/problems"
)

// refusalsEvery is the pause between two searches, and bounds the look-ups of one.
const refusalsEvery = 3 * time.Second

// watchRefusals searches while this Nimbus leads, until ctx ends. It looks up no name unless an address has been refused.
func (hm *Monitor) watchRefusals(ctx context.Context) {
	addresses := map[string][]netip.Addr{} // by host; a host keeps its addresses for as long as there are refusals
	for clock.Wait(ctx, refusalsEvery) == nil {
		by := hm.refusers()
		if len(by) == 0 || !hm.Leader.Ready() {
			clear(addresses)
			hm.refusals.Store(nil)
			continue
		}
		hm.resolveMachines(ctx, addresses)
		var found []problems.Refusal
		for _, host := range slices.Sorted(maps.Keys(addresses)) {
			for _, address := range addresses[host] {
				if daemon := by[address.Unmap()]; daemon != "" {
					found = append(found, problems.Refusal{Host: host, Address: address.Unmap().String(), By: daemon})
				}
			}
		}
		hm.refusals.Store(&found)
	}
}

// refusers returns, for each address that was refused in the last minute, one daemon that has refused it.
func (hm *Monitor) refusers() map[netip.Addr]string {
	by := map[netip.Addr]string{}
	for id, report := range hm.hindrancesAt(hm.Now()) {
		for _, address := range report.Refused {
			by[address] = "the supervisor on " + hm.Model.HostOf(id)
		}
	}
	for _, address := range hm.Refused() {
		by[address] = "Nimbus"
	}
	return by
}

// resolveMachines adds the addresses of the Nimbuses and of the present and lost supervisors that addresses lacks.
func (hm *Monitor) resolveMachines(ctx context.Context, addresses map[string][]netip.Addr) {
	ctx, cancel := context.WithTimeout(ctx, refusalsEvery)
	defer cancel()
	hosts := config.NamedHosts(hm.cfg.Conf)
	for _, info := range hm.Model.Supervisors() {
		hosts = append(hosts, info.Hostname)
	}
	for _, value := range hm.lost.Range {
		lost, _ := value.(problems.Lost)
		hosts = append(hosts, lost.Host)
	}
	nimbuses, _ := hm.Model.Nimbuses()
	for _, n := range nimbuses {
		hosts = append(hosts, n.Host)
	}
	for _, host := range hosts {
		if _, known := addresses[host]; known {
			continue
		}
		if found, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", host); ctx.Err() == nil { // The next search goes on with the rest.
			addresses[host] = found
		}
	}
}
