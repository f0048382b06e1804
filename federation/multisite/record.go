// SPDX-License-Identifier: Apache-2.0

// This file defines a site's record of a multi-site topology, and the part of its conf that may leave the site.

package multisite

import (
	"cmp"
	"reflect"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

// NodePrefix followed by a site's name is the node on which an assignment places that site's tasks.
const NodePrefix = "site:"

// IsSiteNode reports whether a node of an assignment stands for another site instead of a supervisor.
func IsSiteNode(node string) bool { return strings.HasPrefix(node, NodePrefix) }

// Description is the version of the analysis that fills in a Record's Cycles, Receivers and Windows. A release that adds to the analysis
// raises it, so that older records are analyzed again.
const Description = 1

// Record is one site's record of a multi-site topology.
type Record struct {
	ID    string `json:"id"`
	Home  string `json:"home"`
	Plan  Plan   `json:"plan"`
	Order Order  `json:"order"`
	// Host and Ports are where this site's workers reach their gateway. Ports is by member, and members may share a port.
	Host  string         `json:"host"`
	Ports map[string]int `json:"ports"`
	// Relocated is set once the gateway's host has changed while the topology runs. Assignments then name the host in their nodes, so that
	// workers connect again (NodeOf).
	Relocated bool `json:"relocated,omitempty"`
	// Authenticated and Encrypted say whether this site's workers use Netty's authentication and TLS, as the gateway then must.
	Authenticated bool `json:"authenticated,omitempty"`
	Encrypted     bool `json:"encrypted,omitempty"`
	// Keyed lists, by member, the components that have keyed state there, as the member last reported. A Go or Python component appears
	// only once it has opened a state.
	Keyed map[string][]string `json:"keyed,omitempty"`
	// Revision counts the home's changes to the topology's blobs and credentials. In a member, it is the revision that was last fetched
	// from the home, and Bytes is the size of the fetched files.
	Revision int64 `json:"revision,omitempty"`
	Bytes    int64 `json:"bytes,omitempty"`
	// Name and Owner identify the topology's keyed states in this site. Copy says how the states are replicated to this site's standby.
	Name  string          `json:"name,omitempty"`
	Owner string          `json:"owner,omitempty"`
	Copy  ReplicationMode `json:"copy,omitempty"`
	// Answered has the id and the result of the last slide request with an id (Slide.Request), so that a repeated request gets the same
	// answer.
	Answered *Answered `json:"answered,omitempty"`
	// Drained is set once this site's workers have finished their tuples for an update. It is the Number of the order that asked for the
	// draining (Order.Draining).
	Drained int64 `json:"drained,omitempty"`
	// Judged is set in a member while the home has not yet decided whether an update has succeeded. The member watches its workers
	// meanwhile, and Trouble is the fault that it has found.
	Judged  bool    `json:"judged,omitempty"`
	Trouble Trouble `json:"trouble,omitzero"`
	// Versions is set in a member, and is the topology's history of updates as the home sent it with the site part.
	Versions []Version `json:"versions,omitempty"`
	// Trusted is set in the home, and lists the sites that get the topology's credentials (gust.topology.trusted.sites). A Nimbus up to
	// gust 0.4.0 leaves it empty.
	Trusted []string `json:"trusted,omitempty"`
	// Cycles has the cycles among the topology's bolts, which borders must keep from deadlocking. A Nimbus up to gust 0.3.0 leaves it
	// empty.
	Cycles []Cycle `json:"cycles,omitempty"`
	// Receivers has the bolts that subscribe to each of the user's components, by which a border finds the queues that its tuples pass. A
	// Nimbus up to gust 0.5.0 leaves it empty.
	Receivers map[string][]string `json:"receivers,omitempty"`
	// Windows has the topology's time windows. Described is the version of the analysis that has filled in Cycles, Receivers and Windows
	// (Description), so that a newer Nimbus knows when to repeat it.
	Windows   Windows `json:"windows,omitzero"`
	Described int     `json:"described,omitempty"`
	// Faults is set in a member, and has the problems that keep its workers from running.
	Faults []Fault `json:"faults,omitempty"`
	// Succession is set if the topology has replaced an earlier version, whose buffered tuples it takes over. Conversion is set in a member
	// until the member has converted its keyed states to the new version. Inherits says that this site's Nimbus can take over buffers and
	// convert states, which a Nimbus up to gust 0.3.0 cannot.
	Succession *Succession `json:"succession,omitempty"`
	Conversion *Conversion `json:"conversion,omitempty"`
	Inherits   bool        `json:"inherits,omitempty"`
	// Upcoming is set in the home while an update is being prepared, and names the next version, which its members are to stage.
	Upcoming *Upcoming `json:"upcoming,omitempty"`
	// Ended means that the topology was removed from this site. The record stays while the home still offers the topology, which would
	// otherwise be admitted again.
	Ended bool `json:"ended,omitempty"`
}

// Trouble says why a member's part of a new version is not healthy, and is zero if it is. Fatal means that waiting will not help.
type Trouble struct {
	Why   string `json:"why"`
	Fatal bool   `json:"fatal,omitempty"`
	// Converting means that the member's workers have not started, because its keyed states do not fit them yet.
	Converting bool `json:"converting,omitempty"`
}

// NodeOf returns the node on which an assignment places the tasks of another site. The node changes with the gateway's host, because
// Storm's worker connects again only if the node or the port of a task has changed.
func (s Record) NodeOf(site string) string {
	if s.Relocated {
		return NodePrefix + site + "@" + s.Host
	}
	return NodePrefix + site
}

// Order is the state that operators want a topology to have. It accumulates all their commands, so a site that was unreachable needs only
// the latest Order to catch up.
type Order struct {
	// Number is the time of the order in milliseconds since 1970, but always above the previous order's Number. Site is where the order was
	// given.
	Number int64  `json:"number"`
	Site   string `json:"site"`

	Active bool               `json:"active"`
	Kill   *storm.KillOptions `json:"kill,omitempty"`
	// Replaced accompanies a member's Kill if the next version of the topology takes over its buffered tuples, which must therefore be
	// kept.
	Replaced bool `json:"replaced,omitempty"`
	// Draining means that the spouts are deactivated for an update, and that the members report when their tuples are done.
	Draining bool `json:"draining,omitempty"`
	// Rebalance merges all rebalances so far. Rebalanced is the Number of the order that contained the last rebalance.
	Rebalance  *storm.RebalanceOptions `json:"rebalance,omitempty"`
	Rebalanced int64                   `json:"rebalanced,omitempty"`
	Levels     *storm.LogConfig        `json:"levels,omitempty"`
}

// Overrides reports whether o replaces old. A kill wins over any other order, and otherwise the later order wins.
func (o Order) Overrides(old Order) bool {
	if (o.Kill == nil) != (old.Kill == nil) {
		return o.Kill != nil
	}
	return cmp.Or(cmp.Compare(o.Number, old.Number), cmp.Compare(o.Site, old.Site)) > 0
}

// NoteSubmitted marks in a conf that is about to be stored whether the submitter has asked for replication to a standby site
// (gust.state.standby). The setting then reaches the other sites even if the home's own conf has the same value. A "none" is not marked,
// because some clients submit their whole storm.yaml, and the home's "none" must not turn off the replication of other sites.
func NoteSubmitted(stored, submitted config.Conf) {
	delete(stored, config.GustStateStandbySubmitted)
	if ReplicationModeOf(submitted) != "" {
		stored[config.GustStateStandbySubmitted] = true
	}
}

// Shipped returns the part of a stored conf that belongs to the topology, and so may travel between sites. A stored conf includes the whole
// conf of its Nimbus, with addresses, directories and secrets that must neither leave a site nor be set from outside. site is the conf of
// that Nimbus, or nil if stored came from another site.
func Shipped(stored, site config.Conf) config.Conf {
	under := func(key string, prefixes ...string) bool {
		return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(key, p) })
	}
	// Always send the list of metrics consumers, which affects the task ids. If it were missing, a worker would take it from its own
	// storm.yaml.
	shipped := config.Conf{config.TopologyMetricsConsumerRegister: []any{}}
	for key, value := range stored {
		own, isOwn := site[key]
		switch {
		case under(key, "storm.zookeeper.", "storm.local.", "storm.log", "storm.home", "storm.workers.", "storm.cgroup.", "storm.thrift.",
			"nimbus.", "supervisor.", "topology.submitter.", "gust.site.", "gust.federation.", "gust.gateway.", "gust.balance.", "storm.messaging.netty.tls."):
		case key == config.GustStateStandbySubmitted, under(key, config.GustTopologySiteConf):
		case key == config.GustStateStandby && stored.Bool(config.GustStateStandbySubmitted, false):
			shipped[key] = value
		// An enabled fast path for Java workers is always sent, even if the home's own conf enables it too. Only the home's Nimbus turns it
		// on by default, so a member's workers would otherwise run without it.
		case key == config.GustWorkerJavaFast && stored.Bool(key, false):
			shipped[key] = value
		case key == config.GustStormVersion: // All sites run the same release, whatever their defaults are.
			shipped[key] = value
		case isOwn && config.IsSecret(key): // a secret key of the site's conf stays in the site, even if its value has changed since the submit
		case isOwn && reflect.DeepEqual(own, value) &&
			(!under(key, "topology.", "gust.topology.", config.GustShed) ||
				under(key, config.TopologyEnvironment, config.TopologyWorkerChildopts, config.TopologyClasspath)):
		default:
			shipped[key] = value
		}
	}
	return shipped
}
