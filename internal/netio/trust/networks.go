// SPDX-License-Identifier: Apache-2.0

// This file parses and matches lists of networks.

package trust

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// Networks is a list of address ranges.
type Networks []netip.Prefix

// Everyone returns the list that has all addresses.
func Everyone() Networks {
	return Networks{netip.PrefixFrom(netip.IPv4Unspecified(), 0), netip.PrefixFrom(netip.IPv6Unspecified(), 0)}
}

// Parse reads addresses and CIDR ranges. It refuses names, because whoever answers for a name would decide who is trusted.
func Parse(entries []string) (Networks, error) {
	var networks Networks
	for _, entry := range entries {
		network, err := parseEntry(strings.TrimSpace(entry))
		if err != nil {
			return nil, err
		}
		networks = append(networks, network)
	}
	return networks, nil
}

func parseEntry(entry string) (netip.Prefix, error) {
	if address, err := netip.ParseAddr(entry); err == nil {
		if address.IsUnspecified() {
			return netip.Prefix{}, fmt.Errorf("%q is the address of no host; write 0.0.0.0/0 and ::/0 for all hosts", entry)
		}
		address = plain(address)
		return netip.PrefixFrom(address, address.BitLen()), nil
	}
	network, err := netip.ParsePrefix(entry)
	if err != nil {
		return netip.Prefix{}, fmt.Errorf("%.80q is neither an address such as 10.0.0.5 nor a CIDR range such as 10.0.0.0/24", entry)
	}
	const mappedBits = 96
	if network.Addr().Is4In6() && network.Bits() >= mappedBits {
		network = netip.PrefixFrom(network.Addr().Unmap(), network.Bits()-mappedBits)
	}
	return network.Masked(), nil
}

// Contains reports whether one of the networks has an address.
func (n Networks) Contains(address netip.Addr) bool {
	address = plain(address)
	return slices.ContainsFunc(n, func(network netip.Prefix) bool { return network.Contains(address) })
}

// Strings returns each network in CIDR form.
func (n Networks) Strings() []string {
	entries := make([]string, len(n))
	for i, network := range n {
		entries[i] = network.String()
	}
	return entries
}

// plain removes the zone of an address, and the IPv6 form in which a socket of both families reports an IPv4 peer.
func plain(address netip.Addr) netip.Addr { return address.Unmap().WithZone("") }

// IsLoopback reports whether a host of a configuration is localhost or a loopback address.
func IsLoopback(host string) bool {
	address, err := netip.ParseAddr(host)
	if err != nil {
		return strings.EqualFold(host, "localhost")
	}
	return address.IsLoopback()
}
