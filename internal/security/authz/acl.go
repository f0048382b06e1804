// SPDX-License-Identifier: Apache-2.0

// This file implements SimpleACLAuthorizer and SupervisorSimpleACLAuthorizer.

package authz

import (
	"context"
	"slices"

	"github.com/gust-stream/gust/config"
)

// These are Storm's operations that stand for a whole class of rights.
const (
	// SeeCluster is allowed to nimbus.users and nimbus.groups.
	SeeCluster = "getClusterInfo"
	// SeeTopology is allowed to a topology's users and groups, including the read-only ones.
	SeeTopology = "getTopologyPageInfo"
	// ChangeTopology is allowed to a topology's users and groups.
	ChangeTopology = "rebalance"
	// Download is allowed to nimbus.supervisor.users.
	Download = "fileDownload"
	// Administer is not one of Storm's operations, so its ACLs allow it only to administrators.
	Administer = "administer"
)

// roles holds the lists of users and groups in a daemon's conf.
type roles struct {
	groups                                     Groups
	admins, adminGroups, supervisors, nimbuses []string
	users, userGroups                          []string
}

func newRoles(conf config.Conf, groups Groups) *roles {
	r := &roles{
		groups: groups, admins: conf.Strings(config.NimbusAdmins), adminGroups: conf.Strings(config.NimbusAdminsGroups),
		supervisors: conf.Strings(config.NimbusSupervisorUsers), nimbuses: conf.Strings(config.NimbusDaemonUsers),
		users: conf.Strings(config.NimbusUsers), userGroups: conf.Strings(config.NimbusGroups),
	}
	if !conf.Has(config.NimbusDaemonUsers) {
		r.nimbuses = r.supervisors
	}
	return r
}

// member reports whether a user is in one of the wanted groups. Finding the groups may start a process, so an empty list avoids it.
func member(ctx context.Context, groups Groups, user string, wanted []string) bool {
	return user != "" && len(wanted) > 0 && slices.ContainsFunc(groups.Of(ctx, user), func(group string) bool { return slices.Contains(wanted, group) })
}

func (r *roles) isAdmin(ctx context.Context, c Caller) bool {
	return c.among(r.admins) || member(ctx, r.groups, c.User, r.adminGroups)
}

// mayChange reports whether the caller is one of a topology's users. Earlier releases of gust list a submitter in topology.users only by
// principal. The owner of a topology without a principal is merely the user that Nimbus runs as, and has no rights.
func (r *roles) mayChange(ctx context.Context, c Caller, conf config.Conf) bool {
	submitted := conf.String(config.TopologySubmitterPrincipal, "") != "" && conf.String(config.TopologySubmitterUser, "") == c.User
	return submitted || c.among(conf.Strings(config.TopologyUsers)) || member(ctx, r.groups, c.User, conf.Strings(config.TopologyGroups))
}

func (r *roles) permitOnNimbus(ctx context.Context, c Caller, operation string, conf config.Conf) bool {
	switch {
	case c.User == "":
		return false
	case r.isAdmin(ctx, c):
		return true
	case c.among(r.supervisors):
		return slices.Contains([]string{Download, "processWorkerMetrics", "getSupervisorAssignments", "sendSupervisorWorkerHeartbeats"}, operation)
	}
	switch operation {
	case "submitTopology", "fileUpload", "getNimbusConf", SeeCluster, "getLeader", "isTopologyNameAllowed", "getTopologySummaries",
		"getTopologySummaryByName", "getTopologySummary", "getSupervisorPageInfo", "getOwnerResourceSummaries":
		// Storm 2 admits everybody if only nimbus.groups is set (CVE-2026-82431).
		return len(r.users)+len(r.userGroups) == 0 || slices.Contains(r.users, c.User) || member(ctx, r.groups, c.User, r.userGroups)
	case "killTopology", ChangeTopology, "activate", "deactivate", "uploadNewCredentials", "setLogConfig", "setWorkerProfiler", "debug",
		"sendSupervisorWorkerHeartbeat":
		return r.mayChange(ctx, c, conf)
	case "getTopologyConf", "getTopology", "getUserTopology", "getTopologyInfo", SeeTopology, "getComponentPageInfo",
		"getComponentPendingProfileActions", "getLogConfig":
		return r.mayChange(ctx, c, conf) || c.among(conf.Strings(config.TopologyReadonlyUsers)) ||
			member(ctx, r.groups, c.User, conf.Strings(config.TopologyReadonlyGroups))
	}
	return false
}

func (r *roles) permitOnSupervisor(ctx context.Context, c Caller, operation string, conf config.Conf) bool {
	switch {
	case c.User == "":
		return false
	case r.isAdmin(ctx, c):
		return true
	case c.among(r.nimbuses):
		return operation == "sendSupervisorAssignments"
	}
	return (operation == "getLocalAssignmentForStorm" || operation == "sendSupervisorWorkerHeartbeat") && r.mayChange(ctx, c, conf)
}

// TopologyConf returns the conf by which a topology's users are judged. As in Storm, the daemon's conf supplies the lists that the
// topology's conf lacks.
func TopologyConf(daemon, topology config.Conf) config.Conf {
	for _, key := range []string{config.TopologyUsers, config.TopologyGroups, config.TopologyReadonlyUsers, config.TopologyReadonlyGroups} {
		if _, own := topology[key]; !own && daemon[key] != nil {
			topology = config.Merge(config.Conf{key: daemon[key]}, topology)
		}
	}
	return topology
}
