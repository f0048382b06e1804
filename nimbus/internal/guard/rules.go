// SPDX-License-Identifier: Apache-2.0

// The rule of each of Nimbus's calls. docs/operate/authorization.md summarizes them for users.

package guard

import (
	"cmp"

	"github.com/gust-stream/gust/federation/roster"
	"github.com/gust-stream/gust/internal/security/authz"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/extension"
)

// killTopology is the operation that the replacement of a running topology needs.
const killTopology = "killTopology"

// Rules returns the rules by method. A method that is missing here is refused to everybody.
func (g *Guard) Rules() map[string]authz.Rule {
	rules := g.stormRules()
	for call, rule := range g.ownRules() {
		rule.Exception = authz.Extension
		rules[string(call)] = rule
	}
	return rules
}

// stormRules has the operations that Storm's Nimbus checks. Storm asks no authorizer about the calls that have none here.
func (g *Guard) stormRules() map[string]authz.Rule {
	return map[string]authz.Rule{
		"beginFileUpload":           {Operation: "fileUpload", Exception: 1},
		"uploadChunk":               {Operation: "fileUpload", Exception: 1},
		"finishFileUpload":          {Operation: "fileUpload", Exception: 1},
		"submitTopology":            {Operation: "submitTopology", Exception: 3, Target: nameOnly, Changes: true},
		"submitTopologyWithOpts":    {Operation: "submitTopology", Exception: 3, Target: nameOnly, Changes: true},
		"isTopologyNameAllowed":     {Operation: "isTopologyNameAllowed", Exception: 1, Target: nameOnly},
		"getLeader":                 {Operation: "getLeader", Exception: 1, Daemons: true, Tokens: authz.AnyWorker},
		"getNimbusConf":             {Operation: "getNimbusConf", Exception: 1},
		"getClusterInfo":            {Operation: "getClusterInfo", Exception: 1},
		"getOwnerResourceSummaries": {Operation: "getOwnerResourceSummaries", Exception: 1},
		"getSupervisorPageInfo":     {Operation: "getSupervisorPageInfo", Exception: 2},
		"getTopologySummaries":      {Operation: "getTopologySummaries", Exception: 1},
		"getTopologySummary":        {Operation: "getTopologySummary", Exception: 2, Target: nameOnly},
		"getTopologySummaryByName":  {Operation: "getTopologySummaryByName", Exception: 2, Target: nameOnly},

		// Storm 3 checks these under their own names, which an authorizer that was written for Storm 2 would refuse.
		"getTopologyHistory":     {Operation: authz.SeeCluster, Name: "getTopologyHistory", Exception: 1},
		"listBlobs":              {Operation: authz.SeeCluster, Name: "listBlobs"},
		"createStateInZookeeper": {Operation: authz.SeeCluster, Name: "createStateInZookeeper"},

		"getTopologyConf":                   {Operation: "getTopologyConf", Exception: 2, Target: g.byID},
		"getTopology":                       {Operation: "getTopology", Exception: 2, Target: g.byID},
		"getUserTopology":                   {Operation: "getUserTopology", Exception: 2, Target: g.byID},
		"getTopologyInfo":                   {Operation: "getTopologyInfo", Exception: 2, Target: g.byID},
		"getTopologyInfoWithOpts":           {Operation: "getTopologyInfo", Exception: 2, Target: g.byID},
		"getTopologyInfoByName":             {Operation: "getTopologyInfo", Exception: 2, Target: g.byName},
		"getTopologyInfoByNameWithOpts":     {Operation: "getTopologyInfo", Exception: 2, Target: g.byName},
		"getTopologyPageInfo":               {Operation: "getTopologyPageInfo", Exception: 2, Target: g.byID},
		"getComponentPageInfo":              {Operation: "getComponentPageInfo", Exception: 2, Target: g.byID},
		"getComponentPendingProfileActions": {Operation: "getComponentPendingProfileActions", Target: g.byID},
		"getLogConfig":                      {Operation: "getLogConfig", Target: g.byID},

		"killTopology":         {Operation: killTopology, Exception: 2, Target: g.byName, Changes: true},
		"killTopologyWithOpts": {Operation: killTopology, Exception: 2, Target: g.byName, Changes: true},
		"activate":             {Operation: "activate", Exception: 2, Target: g.byName, Changes: true},
		"deactivate":           {Operation: "deactivate", Exception: 2, Target: g.byName, Changes: true},
		"rebalance":            {Operation: "rebalance", Exception: 3, Target: g.byName, Changes: true},
		"debug":                {Operation: "debug", Exception: 2, Target: g.byName, Changes: true},
		"uploadNewCredentials": {Operation: "uploadNewCredentials", Exception: 3, Target: g.byName, Changes: true},
		"setLogConfig":         {Operation: "setLogConfig", Target: g.byID, Changes: true},
		"setWorkerProfiler":    {Operation: "setWorkerProfiler", Target: g.byID, Changes: true},

		"sendSupervisorWorkerHeartbeat":  {Operation: "sendSupervisorWorkerHeartbeat", Exception: 1, Target: g.byHeartbeat, Tokens: authz.OwnTopology},
		"sendSupervisorWorkerHeartbeats": {Operation: "sendSupervisorWorkerHeartbeats", Exception: 1, Tokens: authz.NoTokens},
		"getSupervisorAssignments":       {Operation: "getSupervisorAssignments", Exception: 1, Tokens: authz.NoTokens},
		"processWorkerMetrics":           {Operation: "processWorkerMetrics"},
		"downloadChunk":                  {Operation: authz.Download, Exception: 1},

		"beginCreateBlob":       {Exception: 1, Changes: true},
		"beginUpdateBlob":       {Exception: 1, Changes: true},
		"setBlobMeta":           {Exception: 1, Changes: true},
		"deleteBlob":            {Exception: 1, Changes: true},
		"updateBlobReplication": {Exception: 1, Changes: true},
		"uploadBlobChunk":       {Exception: 1},
		"finishBlobUpload":      {Exception: 1},
		"cancelBlobUpload":      {Exception: 1},
		"beginBlobDownload":     {Exception: 1},
		"downloadBlobChunk":     {Exception: 1},
		"getBlobMeta":           {Exception: 1},
		"getBlobReplication":    {Exception: 1},
		"isRemoteBlobExists":    {Exception: 1},
	}
}

// ownRules asks about the closest of Storm's operations, so that an authorizer that was written for Storm decides gust's calls too.
func (g *Guard) ownRules() map[extension.Call]authz.Rule {
	named := g.byRequest(func(r request) *model.Topology { return g.Model.BySiteName(r.Topology) })
	slid := g.byRequest(func(r request) *model.Topology {
		return cmp.Or(g.Model.ByID(r.Topology), g.Model.BySiteName(r.Topology))
	})
	queried := g.byRequest(func(r request) *model.Topology {
		if r.ID != "" {
			return g.Model.ByID(r.ID)
		}
		return cmp.Or(g.Model.BySiteName(r.Name), g.Model.ByID(r.Name))
	})
	versioned := g.byRequest(func(r request) *model.Topology {
		return cmp.Or(g.Model.BySiteName(r.Topology), g.Model.ByVersionID(r.Topology))
	})
	const report = "sendSupervisorWorkerHeartbeats"
	return map[extension.Call]authz.Rule{
		extension.Move:     {Name: "move", Operation: authz.ChangeTopology, Target: named, Changes: true},
		extension.ScaleOut: {Name: "copy", Operation: authz.ChangeTopology, Target: named, Changes: true},
		extension.Slide:    {Name: "slide", Operation: authz.ChangeTopology, Target: slid, Changes: true},

		extension.Autoscale: {Name: "autoscale", Operation: authz.ChangeTopology, Target: named, Changes: true},
		// A tap changes nothing, but it reveals data, so the audit log has each.
		extension.Tap: {Name: "tap", Operation: "debug", Target: named, Changes: true},

		// CheckUpdate decides about the topology that an update replaces.
		extension.Update:       {Name: "update", Operation: "submitTopology", Target: requestedName, Changes: true},
		extension.ExpectUpdate: {Name: "expectUpdate", Operation: "fileUpload"},
		extension.Rollback:     {Name: "rollback", Operation: killTopology, Target: named, Changes: true},
		extension.GetVersions:  {Name: "getVersions", Operation: authz.SeeTopology, Target: versioned},

		extension.InviteSite:      peerRule("inviteSite", describeOrder[roster.InviteOrder]),
		extension.JoinSites:       peerRule("joinSites", describeOrder[roster.JoinOrder]),
		extension.GrantSite:       peerRule("grantSite", describeOrder[roster.GrantChange]),
		extension.RemoveSite:      peerRule("removeSite", describeOrder[roster.RemoveOrder]),
		extension.AcceptSite:      peerRule("acceptSite", describeOrder[roster.AcceptOrder]),
		extension.Invitations:     peerRule("invitations", describeInvitations),
		extension.GetCoveredSites: {Name: "getCoveredSites", Operation: authz.Administer, Tokens: authz.NoTokens},

		extension.Drain:       {Name: "drain", Operation: authz.Administer, Tokens: authz.NoTokens, Changes: true},
		extension.GetMachines: {Name: "getMachines", Operation: authz.SeeCluster},

		extension.GetFlow:        {Name: "getFlow", Operation: authz.SeeTopology, Target: queried},
		extension.GetReplacement: {Name: "getReplacement", Operation: authz.SeeTopology, Target: queried},
		extension.GetHistory:     {Name: "getHistory", Operation: authz.SeeTopology, Target: queried},
		extension.GetOverview:    {Name: "getOverview", Operation: authz.SeeCluster},
		extension.GetMarks:       {Name: "getMarks", Operation: authz.SeeCluster},
		extension.GetUsage:       {Name: "getUsage", Operation: authz.SeeCluster},
		extension.GetEvents:      {Name: "getEvents", Operation: authz.SeeCluster},
		extension.GetStates:      {Name: "getStates", Operation: authz.SeeCluster},
		extension.GetSites:       {Name: "getSites", Operation: authz.SeeCluster},

		// CheckStates decides these.
		extension.ReadState:   {Name: "readState", Tokens: authz.NoTokens},
		extension.ChangeState: {Name: "changeState", Tokens: authz.NoTokens, Changes: true},

		extension.ReportCodedDeaths: {Name: "reportDeaths", Operation: report, Tokens: authz.NoTokens},
		extension.ReportDeaths:      {Name: "reportDeaths", Operation: report, Tokens: authz.NoTokens},
		extension.ReportLaunch:      {Name: "reportLaunch", Operation: report, Tokens: authz.NoTokens},
		extension.ReportShortage:    {Name: "reportShortage", Operation: report, Tokens: authz.NoTokens},
		extension.ReportHindrances:  {Name: "reportHindrances", Operation: report, Tokens: authz.NoTokens},
		extension.ReportSymptoms:    {Name: "reportSymptoms", Operation: report, Tokens: authz.NoTokens},
		extension.GetStanding:       {Name: "getStanding", Operation: report, Tokens: authz.NoTokens},
		extension.ReportUsage:       {Name: "reportUsage", Operation: report, Tokens: authz.NoTokens},
		extension.ReportRoom:        {Name: "reportRoom", Operation: report, Tokens: authz.NoTokens},
		extension.GetRoom:           {Name: "getRoom", Operation: authz.Download, Tokens: authz.NoTokens},
		extension.BlobConflicts:     {Name: "getBlobConflicts", Operation: authz.Download, Tokens: authz.NoTokens},
		extension.BlobReplica:       {Name: "getBlobReplica", Operation: authz.Download, Tokens: authz.NoTokens},

		extension.Step:            {Name: "step", Operation: authz.Administer, Tokens: authz.NoTokens, Changes: true},
		extension.DeliverSitePart: {Name: "deliverSitePart", Operation: authz.Administer, Tokens: authz.NoTokens, Changes: true},
		extension.PackSitePart:    {Name: "packSitePart", Operation: authz.Administer, Tokens: authz.NoTokens},
		extension.Work:            {Name: "work", Operation: authz.Administer, Tokens: authz.NoTokens},
	}
}
