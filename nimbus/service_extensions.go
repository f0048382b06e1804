// SPDX-License-Identifier: Apache-2.0

// gust's own calls, which are served on the same ports as Storm's.

package nimbus

import (
	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/roster"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/control/clusterview"
	"github.com/gust-stream/gust/internal/control/machines"
	"github.com/gust-stream/gust/internal/control/tap"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/nimbus/internal/guard"
	"github.com/gust-stream/gust/nimbus/internal/sitecoord"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/move"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology/scaleout"
)

// processor returns the Thrift processor for Storm's calls and gust's own.
func (n *Nimbus) processor() *storm.NimbusProcessor {
	p := storm.NewNimbusProcessor(n)
	move.Serve(p, n.migration.Move)
	update.Call().Serve(p, n.rollout.Update)
	update.RollbackCall().Serve(p, n.rollout.Rollback)
	update.HistoryCall().Serve(p, n.rollout.History)
	update.ExpectCall().Serve(p, n.rollout.Expect)
	machines.DrainCall().Serve(p, n.drain.Drain)
	machines.ListCall().Serve(p, n.drain.List)
	machines.StandingCall().Serve(p, n.drain.Standing)
	scaleout.Call().Serve(p, n.scaleout.Request)
	monitor.AutoscaleCall().Serve(p, n.autoscaling.Set)
	tap.Call().Serve(p, n.taps.Tap)
	multisite.SitePartCall().Serve(p, n.packPart)
	multisite.DeliveryCall().Serve(p, n.multisite.DeliverPart)
	multisite.StepCall().Serve(p, n.multisite.Step)
	multisite.SlideCall().Serve(p, pinnedSlide(n))
	multisite.WorkCall().Serve(p, n.multisite.Work)
	n.servePeers(p)
	n.blobsync.Serve(p)
	relay.Serve(p, n.stateCalls.Clients())
	n.serveMonitor(p)
	clusterview.Events().Serve(p, n.guard.Events)
	clusterview.States().Serve(p, n.guard.States)
	clusterview.Sites().Serve(p, n.guard.Sites)
	return p
}

func (n *Nimbus) servePeers(p thrift.TProcessor) {
	s := &sitecoord.PeerService{Directory: n.peers, Model: n.model, Report: sitestore.New(n.cluster).Report, Leading: n.election.AssertLeader, Events: n.events}
	roster.InviteCall().Serve(p, s.Invite)
	roster.JoinCall().Serve(p, s.Join)
	roster.GrantCall().Serve(p, s.Grant)
	roster.RemoveCall().Serve(p, s.Remove)
	roster.CoveredCall().Serve(p, s.Covered)
	roster.AcceptCall().Serve(p, s.Accept)
	roster.InvitationsCall().Serve(p, s.Invitations)
}

func (n *Nimbus) serveMonitor(p thrift.TProcessor) {
	monitor.GetOverview.Serve(p, guard.Narrowed(n.guard, n.health.Overview, guard.Overview))
	monitor.GetFlow.Serve(p, pinned(n, n.autoscaling.Flow))
	monitor.GetHistory.Serve(p, pinned(n, n.health.History))
	monitor.GetReplacement.Serve(p, pinned(n, n.patience.Replacement))
	monitor.GetMarks.Serve(p, guard.Narrowed(n.guard, n.health.Marks, guard.Marks))
	monitor.GetUsage.Serve(p, guard.Narrowed(n.guard, n.health.Usage, guard.Usages))
	monitor.ServeUsageReports(p, n.health.ReportUsage)
	monitor.ServeDeaths(p, n.detector.ReportDeaths)
	monitor.ServeLaunches(p, n.detector.ReportLaunch)
	monitor.ServeShortages(p, n.health.ReportShortage)
	monitor.ServeHindrances(p, n.guard.CheckSupervisor, n.health.ReportHindrances)
	monitor.ServeSymptoms(p, n.guard.CheckSupervisor, n.replication.ReportSymptoms)
	monitor.ServeRoom(p, n.health.ReportRoom, n.health.OwnRoom)
}
