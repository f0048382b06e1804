// SPDX-License-Identifier: Apache-2.0

// This file checks the list of members, and finds this host in it.

package ensemble

import (
	"context"
	"fmt"
	"net"
	"os"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
)

// StaySingle says how to avoid an ensemble, for an operator whose list is older than gust's support for one.
const StaySingle = "to run a single server instead, list only this host in " + config.StormZookeeperServers

// IsWanted reports whether the list of servers calls for a member of an ensemble. Entries that all name this machine count as one, unless
// dir has a member's data or bind picks one of them.
func IsWanted(ctx context.Context, hosts []string, bind, dir string) bool {
	if len(hosts) <= 1 {
		return false
	}
	isPicked := slices.Contains(hosts, bind) && checkHosts(hosts) == nil
	if isPicked || CheckSingle(dir) != nil {
		return true
	}
	machine, _ := os.Hostname()    // Without a name, the addresses decide.
	own, _ := net.InterfaceAddrs() // Without addresses, the name decides.
	return slices.ContainsFunc(hosts, func(host string) bool { return !strings.EqualFold(host, machine) && !resolvesTo(ctx, host, own) })
}

func checkHosts(hosts []string) error {
	for i, host := range hosts {
		if slices.Contains(hosts[:i], host) {
			return fmt.Errorf("%s lists %s twice; list each member once", config.StormZookeeperServers, host)
		}
	}
	if len(hosts)%2 == 0 {
		return fmt.Errorf("%s lists %d hosts, which survive no more failures than %d do; list an odd number, such as three",
			config.StormZookeeperServers, len(hosts), len(hosts)-1)
	}
	return nil
}

// findSelf returns this host's index. It tries the given names in their order, and then the machine's name and addresses.
func findSelf(ctx context.Context, hosts []string, names ...string) (int, error) {
	machine, _ := os.Hostname() // Without a name, the addresses decide.
	for _, name := range append(names, machine) {
		if i := slices.IndexFunc(hosts, func(host string) bool { return strings.EqualFold(host, name) }); i >= 0 {
			return i, nil
		}
	}
	own, err := net.InterfaceAddrs()
	if err != nil {
		return 0, fmt.Errorf("list this machine's addresses: %w", err)
	}
	local := slices.DeleteFunc(slices.Clone(hosts), func(host string) bool { return !resolvesTo(ctx, host, own) })
	if len(local) != 1 {
		return 0, fmt.Errorf("%d of the hosts in %s (%s) are this machine; run one member on each of them, or set %s to this member's entry",
			len(local), config.StormZookeeperServers, strings.Join(hosts, ", "), config.StormLocalHostname)
	}
	return slices.Index(hosts, local[0]), nil
}

func resolvesTo(ctx context.Context, host string, own []net.Addr) bool {
	addresses, _ := net.DefaultResolver.LookupIP(ctx, "ip", host) // The name of a member that is down may be unknown.
	return slices.ContainsFunc(own, func(a net.Addr) bool {
		network, ok := a.(*net.IPNet)
		return ok && slices.ContainsFunc(addresses, network.IP.Equal)
	})
}
