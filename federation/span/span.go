// SPDX-License-Identifier: Apache-2.0

// This file has what a site keeps of a topology that spans sites, and what its home ships.

package span

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

// NodePrefix and a site's name make the node at which an assignment has that site's tasks.
const NodePrefix = "site:"

// IsSiteNode says whether a node of an assignment stands for another site, and is no supervisor.
func IsSiteNode(node string) bool { return strings.HasPrefix(node, NodePrefix) }

// Span is one site's record of a topology that spans sites.
type Span struct {
	ID    string `json:"id"`
	Home  string `json:"home"`
	Plan  Plan   `json:"plan"`
	Order Order  `json:"order"`
	// Host and Ports, by neighbour, are where this site's workers find their gateway. Neighbours may share a port.
	Host  string         `json:"host"`
	Ports map[string]int `json:"ports"`
	// Keyed has, by member, the components that have keyed state there, as it last told. Those in Go or Python show that only by opening one.
	Keyed map[string][]string `json:"keyed,omitempty"`
	// Revision counts the home's changes of the topology's blobs and credentials; a member has that of its last delivery, and Bytes of its files.
	Revision int64 `json:"revision,omitempty"`
	Bytes    int64 `json:"bytes,omitempty"`
	// Name and Owner are those of its states in this site. Copy says whether they have a copy in the site's standby.
	Name  string   `json:"name,omitempty"`
	Owner string   `json:"owner,omitempty"`
	Copy  CopyMode `json:"copy,omitempty"`
	// Ended says that the topology was removed here. The record stays while its home has it, or it would be admitted again.
	Ended bool `json:"ended,omitempty"`
}

// Order is all that operators want of a topology. It is a state and no event, so a site that was away catches up with the last one alone.
type Order struct {
	// Number is when it was given, in milliseconds since 1970, but above that of the order before; Site is where.
	Number int64  `json:"number"`
	Site   string `json:"site"`

	Active bool               `json:"active"`
	Kill   *storm.KillOptions `json:"kill,omitempty"`
	// Rebalance adds up all rebalances so far; Rebalanced is the Number of the order that brought the last one.
	Rebalance  *storm.RebalanceOptions `json:"rebalance,omitempty"`
	Rebalanced int64                   `json:"rebalanced,omitempty"`
	Levels     *storm.LogConfig        `json:"levels,omitempty"`
}

// Overrides says whether o takes the place of old: a kill wins over all else, then the later one.
func (o Order) Overrides(old Order) bool {
	if (o.Kill == nil) != (old.Kill == nil) {
		return o.Kill != nil
	}
	return cmp.Or(cmp.Compare(o.Number, old.Number), cmp.Compare(o.Site, old.Site)) > 0
}

// Shipped is the part of a stored conf that belongs to the topology. A stored conf has all of its Nimbus's in it: addresses, folders and secrets
// that must neither leave a site nor be set from outside. site is that Nimbus's conf, nil for a conf that came from outside.
func Shipped(stored, site config.Conf) config.Conf {
	under := func(key string, prefixes ...string) bool {
		return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(key, p) })
	}
	// This decides on task ids, and a worker would take it from its own storm.yaml if it were missing.
	shipped := config.Conf{config.TopologyMetricsConsumerRegister: []any{}}
	for key, value := range stored {
		own, isOwn := site[key]
		switch {
		case under(key, "storm.zookeeper.", "storm.local.", "storm.log", "storm.home", "storm.workers.", "storm.cgroup.", "storm.thrift.",
			"nimbus.", "supervisor.", "topology.submitter.", "gust.site.", "gust.federation.", "gust.gateway.", "gust.balance.", "storm.messaging.netty.tls."):
		case isOwn && config.IsSecret(key): // also one that the site has changed since
		case isOwn && reflect.DeepEqual(own, value) &&
			(!under(key, "topology.", "gust.topology.", config.GustShed) ||
				under(key, config.TopologyEnvironment, config.TopologyWorkerChildopts, config.TopologyClasspath)):
		default:
			shipped[key] = value
		}
	}
	return shipped
}
