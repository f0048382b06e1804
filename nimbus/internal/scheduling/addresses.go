// SPDX-License-Identifier: Apache-2.0

// Keeping the host names and addresses in assignments current, when a supervisor returns with its id and another address.

package scheduling

import (
	"context"
	"maps"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// readdress rewrites the assignments that name a supervisor by a former host name or address. No executor moves or restarts.
func (sl *Loop) readdress(ctx context.Context) error {
	supervisors := sl.Model.Supervisors()
	var changes []model.Reassignment
	for _, t := range sl.Model.All() {
		if t.Assignment == nil || t.Outdated || !hasFormerAddress(t.Assignment, supervisors) { // The pass rewrites an outdated one.
			continue
		}
		next := model.CloneLocations(t.Assignment)
		for node := range next.NodeHost {
			if info := supervisors[node]; info != nil {
				next.NodeHost[node] = info.Hostname
			}
		}
		noteAddresses(next, t.Assignment, supervisors)
		changes = append(changes, model.Reassignment{Topology: t, Next: next})
	}
	return sl.writeAssignments(ctx, changes)
}

func hasFormerAddress(a *storm.Assignment, supervisors map[string]*storm.SupervisorInfo) bool {
	noted := cluster.Addresses(a)
	for node, host := range a.NodeHost {
		info := supervisors[node]
		if info != nil && (info.Hostname != host || cluster.Address(info) != noted[node]) {
			return true
		}
	}
	return false
}

// noteAddresses gives an assignment the addresses of its supervisors. One that is not registered keeps that of old, which may be nil.
func noteAddresses(next, old *storm.Assignment, supervisors map[string]*storm.SupervisorInfo) {
	var before map[string]string
	if old != nil {
		before = cluster.Addresses(old)
	}
	addresses := map[string]string{}
	for node := range next.NodeHost {
		address := before[node]
		if info := supervisors[node]; info != nil {
			address = cluster.Address(info)
		}
		if address != "" {
			addresses[node] = address
		}
	}
	cluster.SetAddresses(next, addresses)
}

// addressesDiffer reports whether workers must look for each other elsewhere. before may be nil.
func addressesDiffer(before, after *storm.Assignment) bool {
	return before != nil && (!maps.Equal(before.NodeHost, after.NodeHost) || !maps.Equal(cluster.Addresses(before), cluster.Addresses(after)))
}
