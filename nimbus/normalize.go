// SPDX-License-Identifier: Apache-2.0

// The conf that is stored for a topology and handed to its workers.

package nimbus

import (
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/nimbus/internal/replication"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// submission holds the properties of a new topology that Nimbus determines itself.
type submission struct {
	arrival replication.Arrival
	// placement is set for a site part, whose home site has computed it.
	placement multisite.Placement
	id        string
	name      string
	owner     string
	// principal is "" for a caller who is not authenticated.
	principal string
}

// savedConf returns the conf to store: the submitted conf merged over Nimbus's own and normalized, with the keys that a submitter may
// not set replaced or removed. It does not modify its arguments.
func savedConf(nimbus, submitted config.Conf, topo *storm.StormTopology, sub submission) (config.Conf, error) {
	own, err := topology.NormalizeConf(nimbus, submitted, topo)
	if err != nil {
		return nil, err
	}
	saved := withSite(nimbus, own, sub)
	if topology.ResourceAware(nimbus) {
		err = topology.SetSystemExecutors(saved, topo)
	}
	return saved, err
}

// withSite adds the settings that this cluster determines to a topology's own conf, which it modifies.
func withSite(nimbus, own config.Conf, sub submission) config.Conf {
	own[config.StormId] = sub.id
	own[config.TopologyName] = sub.name
	own[config.TopologySubmitterPrincipal] = sub.principal
	own[config.TopologySubmitterUser] = sub.owner
	own[config.TopologyUsers] = withUser(own.Strings(config.TopologyUsers), sub.principal)
	own[config.StormZookeeperSuperACL] = nimbus[config.StormZookeeperSuperACL]
	setWorkerSecrets(nimbus, own)
	if !nimbus.Bool(config.StormTopologyClasspathBeginningEnabled, false) {
		delete(own, config.TopologyClasspathBeginning)
	}
	saved := config.Merge(withoutStores(forTopologies(nimbus)), own)
	if !own.Has(config.GustStormVersion) { // On Nimbus, that key is the cluster's default, which the topology may not have.
		delete(saved, config.GustStormVersion)
	}
	delete(saved, config.StormLocalHostname)
	delete(saved, config.StormZookeeperAuthPayload)
	return saved
}

// withUser adds the submitter to the users of a topology. Storm adds its null caller when callers are not authenticated, and the
// stored conf then holds [null].
func withUser(users []string, principal string) []any {
	out := make([]any, 0, len(users)+1)
	for _, u := range users {
		if !slices.Contains(out, any(u)) {
			out = append(out, u)
		}
	}
	switch {
	case principal == "":
		out = append(out, nil)
	case !slices.Contains(users, principal):
		out = append(out, principal)
	}
	return out
}

// logUsers returns who may see a topology's logs: logs.users and topology.users. logGroups does the same for groups.
func logUsers(conf config.Conf) []string {
	return union(conf.Strings(config.LogsUsers), conf.Strings(config.TopologyUsers))
}

func logGroups(conf config.Conf) []string {
	return union(conf.Strings(config.LogsGroups), conf.Strings(config.TopologyGroups))
}

// union returns the members of both lists, sorted, each once.
func union(a, b []string) []string {
	all := slices.Concat([]string{}, a, b)
	slices.Sort(all)
	return slices.Compact(all)
}

// withoutStores removes the paths and passwords of key stores and trust stores from Nimbus's conf if each machine has its own, because
// the stored conf overrides a worker's storm.yaml.
func withoutStores(nimbus config.Conf) config.Conf {
	if !nimbus.Bool(config.GustWorkerLocalStores, false) {
		return nimbus
	}
	conf := maps.Clone(nimbus)
	maps.DeleteFunc(conf, func(key string, _ any) bool {
		return !strings.HasPrefix(key, "topology.") && (strings.Contains(key, ".keystore.p") || strings.Contains(key, ".truststore.p"))
	})
	return conf
}
