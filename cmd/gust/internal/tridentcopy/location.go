// SPDX-License-Identifier: Apache-2.0

// This file finds where a conf keeps Trident's state.

package tridentcopy

import (
	"cmp"
	"fmt"
	"net"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/gust-stream/gust/config"
)

// Location is a root in a ZooKeeper ensemble.
type Location struct {
	Servers []string // as host:port
	Root    string
}

// LocationOf returns the location that workers with this conf use. As in Storm, the servers and the port default to those of the cluster state.
func LocationOf(conf config.Conf) Location {
	hosts := conf.Strings(config.TransactionalZookeeperServers)
	if len(hosts) == 0 {
		hosts = conf.Strings(config.StormZookeeperServers)
	}
	port := conf.Int(config.TransactionalZookeeperPort, conf.Int(config.StormZookeeperPort, defaultPort))
	l := Location{Root: path.Join("/", conf.String(config.TransactionalZookeeperRoot, "/transactional"))}
	for _, host := range hosts {
		l.Servers = append(l.Servers, net.JoinHostPort(host, strconv.FormatInt(port, 10)))
	}
	return l
}

const defaultPort = 2181

// ParseLocation reads "HOST[:PORT],...[/ROOT]". The servers or the root, but not both, may be left out, and are then those of base.
func ParseLocation(text string, base Location) (Location, error) {
	hosts, root, _ := strings.Cut(strings.TrimSpace(text), "/")
	if hosts == "" && root == "" {
		return Location{}, fmt.Errorf("%q names neither servers nor a root", text)
	}
	l := Location{Servers: base.Servers, Root: path.Join("/", cmp.Or(root, base.Root))}
	if hosts == "" {
		return l, nil
	}
	l.Servers = nil
	for server := range strings.SplitSeq(hosts, ",") {
		server = strings.TrimSpace(server)
		host, port, err := net.SplitHostPort(server)
		if err != nil {
			host, port = strings.Trim(server, "[]"), strconv.Itoa(defaultPort)
		}
		if number, err := strconv.ParseUint(port, 10, 16); err != nil || number == 0 || host == "" {
			return Location{}, fmt.Errorf("%q is not HOST or HOST:PORT", server)
		}
		l.Servers = append(l.Servers, net.JoinHostPort(host, port))
	}
	return l, nil
}

func (l Location) String() string { return strings.Join(l.Servers, ",") + l.Root }

// Same reports whether two locations have the same root and a server in common, which means that they name one ensemble.
func (l Location) Same(other Location) bool {
	return l.Root == other.Root && slices.ContainsFunc(l.Servers, func(server string) bool { return slices.Contains(other.Servers, server) })
}
