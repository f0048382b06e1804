// SPDX-License-Identifier: Apache-2.0

// This file keeps the names that have moved to cluster/statestore and federation/sitestore. The supervisor and the remote replica store
// still call some of these methods, because their exported interfaces, such as supervisor.ClusterState, list them.

package cluster

import (
	"context"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/federation/stream/query"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// StatePeer has moved.
//
// Deprecated: Use [statestore.Host].
type StatePeer = statestore.Host

// StateWord has moved.
//
// Deprecated: Use [statestore.Record].
type StateWord = statestore.Record

// CopyReport has moved.
//
// Deprecated: Use [statestore.Report].
type CopyReport = statestore.Report

// StateReport has moved.
//
// Deprecated: Use [statestore.Inventory].
type StateReport = statestore.Inventory

// StateComponent has moved.
//
// Deprecated: Use [statestore.StateComponent].
type StateComponent = statestore.StateComponent

// StateStep has moved.
//
// Deprecated: Use [statestore.Update].
type StateStep = statestore.Update

// StateRemoval has moved.
//
// Deprecated: Use [statestore.Removal].
type StateRemoval = statestore.Removal

// ErrChanged has moved.
//
// Deprecated: Use [statestore.ErrChanged].
var ErrChanged = statestore.ErrChanged

// SiteReport has moved.
//
// Deprecated: Use [sitestore.Report].
type SiteReport = sitestore.Report

// SiteReportEvery has moved.
//
// Deprecated: Use [sitestore.ReportInterval].
const SiteReportEvery = sitestore.ReportInterval

// StreamDoor has moved.
//
// Deprecated: Use [sitestore.StreamEndpoint].
type StreamDoor = sitestore.StreamEndpoint

// MakeStateKey forwards to the store.
//
// Deprecated: Use [statestore.Store.EnsureKey].
func (s *State) MakeStateKey(ctx context.Context) error {
	return statestore.New(s).EnsureKey(ctx)
}

// WatchStateKey forwards to the store.
//
// Deprecated: Use [statestore.Store.WatchKey].
func (s *State) WatchStateKey(ctx context.Context, changed func(key []byte)) error {
	return statestore.New(s).WatchKey(ctx, changed)
}

// SetStatePeer forwards to the store.
//
// Deprecated: Use [statestore.Store.SetHost].
func (s *State) SetStatePeer(ctx context.Context, supervisorID string, peer StatePeer) error {
	return statestore.New(s).SetHost(ctx, supervisorID, peer)
}

// RemoveStatePeer forwards to the store.
//
// Deprecated: Use [statestore.Store.RemoveHost].
func (s *State) RemoveStatePeer(ctx context.Context, supervisorID string) error {
	return statestore.New(s).RemoveHost(ctx, supervisorID)
}

// StatePeer forwards to the store.
//
// Deprecated: Use [statestore.Store.Host].
func (s *State) StatePeer(ctx context.Context, supervisorID string) (StatePeer, bool, error) {
	return statestore.New(s).Host(ctx, supervisorID)
}

// StatePeers forwards to the store.
//
// Deprecated: Use [statestore.Store.Hosts].
func (s *State) StatePeers(ctx context.Context) (map[string]StatePeer, error) {
	return statestore.New(s).Hosts(ctx)
}

// WatchStatePeers forwards to the store.
//
// Deprecated: Use [statestore.Store.WatchHosts].
func (s *State) WatchStatePeers(ctx context.Context, changed func()) error {
	return statestore.New(s).WatchHosts(ctx, changed)
}

// StateWord forwards to the store.
//
// Deprecated: Use [statestore.Store.Record].
func (s *State) StateWord(ctx context.Context, name stateapi.Name) (StateWord, error) {
	return statestore.New(s).Record(ctx, name)
}

// StateWords forwards to the store.
//
// Deprecated: Use [statestore.Store.Records].
func (s *State) StateWords(ctx context.Context) (words []StateWord, after uint64, err error) {
	return statestore.New(s).Records(ctx)
}

// ReportCopies forwards to the store.
//
// Deprecated: Use [statestore.Store.SendReport].
func (s *State) ReportCopies(ctx context.Context, report replica.Report) error {
	return statestore.New(s).SendReport(ctx, report)
}

// CopyReports forwards to the store.
//
// Deprecated: Use [statestore.Store.Reports].
func (s *State) CopyReports(ctx context.Context) (reports []CopyReport, err error) {
	return statestore.New(s).Reports(ctx)
}

// WatchCopyReports forwards to the store.
//
// Deprecated: Use [statestore.Store.WatchReports].
func (s *State) WatchCopyReports(ctx context.Context, changed func()) error {
	return statestore.New(s).WatchReports(ctx, changed)
}

// WithdrawCopyReports forwards to the store.
//
// Deprecated: Use [statestore.Store.WithdrawReports].
func (s *State) WithdrawCopyReports(ctx context.Context, supervisorID string) error {
	return statestore.New(s).WithdrawReports(ctx, supervisorID)
}

// WatchStateLetters forwards to the store.
//
// Deprecated: Use [statestore.Store.WatchNotifications].
func (s *State) WatchStateLetters(ctx context.Context, supervisorID string, take func(replica.SetRecord)) error {
	return statestore.New(s).WatchNotifications(ctx, supervisorID, take)
}

// TakeStateSteps forwards to the store.
//
// Deprecated: Use [statestore.Store.Apply].
func (s *State) TakeStateSteps(ctx context.Context, steps []StateStep) error {
	return statestore.New(s).Apply(ctx, steps)
}

// SetStateReport forwards to the store.
//
// Deprecated: Use [statestore.Store.SetInventory].
func (s *State) SetStateReport(ctx context.Context, supervisorID string, report StateReport) error {
	return statestore.New(s).SetInventory(ctx, supervisorID, report)
}

// StateReports forwards to the store.
//
// Deprecated: Use [statestore.Store.Inventories].
func (s *State) StateReports(ctx context.Context) (map[string]StateReport, error) {
	return statestore.New(s).Inventories(ctx)
}

// StateReport forwards to the store.
//
// Deprecated: Use [statestore.Store.Inventory].
func (s *State) StateReport(ctx context.Context, supervisorID string) (StateReport, error) {
	return statestore.New(s).Inventory(ctx, supervisorID)
}

// RemoveStateReport forwards to the store.
//
// Deprecated: Use [statestore.Store.RemoveInventory].
func (s *State) RemoveStateReport(ctx context.Context, supervisorID string) error {
	return statestore.New(s).RemoveInventory(ctx, supervisorID)
}

// DropStateLetters forwards to the store.
//
// Deprecated: Use [statestore.Store.PruneNotifications].
func (s *State) DropStateLetters(ctx context.Context, before []string) (absent []string, err error) {
	return statestore.New(s).PruneNotifications(ctx, before)
}

// StartStateSurvey forwards to the store.
//
// Deprecated: Use [statestore.Store.StartSurvey].
func (s *State) StartStateSurvey(ctx context.Context, term uint64) error {
	return statestore.New(s).StartSurvey(ctx, term)
}

// StateSurvey forwards to the store.
//
// Deprecated: Use [statestore.Store.Survey].
func (s *State) StateSurvey(ctx context.Context) (uint64, error) {
	return statestore.New(s).Survey(ctx)
}

// WatchStateSurvey forwards to the store.
//
// Deprecated: Use [statestore.Store.WatchSurvey].
func (s *State) WatchStateSurvey(ctx context.Context, changed func(term uint64)) error {
	return statestore.New(s).WatchSurvey(ctx, changed)
}

// SetStateClaim forwards to the store.
//
// Deprecated: Use [statestore.Store.SetClaim].
func (s *State) SetStateClaim(ctx context.Context, claim replica.Claim) error {
	return statestore.New(s).SetClaim(ctx, claim)
}

// RemoveStateClaim forwards to the store.
//
// Deprecated: Use [statestore.Store.RemoveClaim].
func (s *State) RemoveStateClaim(ctx context.Context, name stateapi.Name, from replica.Peer) error {
	return statestore.New(s).RemoveClaim(ctx, name, from)
}

// StateClaims forwards to the store.
//
// Deprecated: Use [statestore.Store.Claims].
func (s *State) StateClaims(ctx context.Context) (map[stateapi.Name][]replica.Claim, error) {
	return statestore.New(s).Claims(ctx)
}

// WatchStateClaims forwards to the store.
//
// Deprecated: Use [statestore.Store.WatchClaims].
func (s *State) WatchStateClaims(ctx context.Context, changed func()) error {
	return statestore.New(s).WatchClaims(ctx, changed)
}

// StateRemovals forwards to the store.
//
// Deprecated: Use [statestore.Store.Removals].
func (s *State) StateRemovals(ctx context.Context) (map[stateapi.Name]StateRemoval, error) {
	return statestore.New(s).Removals(ctx)
}

// DropStateRemoval forwards to the store.
//
// Deprecated: Use [statestore.Store.ForgetRemoval].
func (s *State) DropStateRemoval(ctx context.Context, name stateapi.Name) error {
	return statestore.New(s).ForgetRemoval(ctx, name)
}

// Span forwards to the store.
//
// Deprecated: Use [sitestore.Store.Span].
func (s *State) Span(ctx context.Context, topologyID string) (*multisite.Record, error) {
	return sitestore.New(s).Topology(ctx, topologyID)
}

// Spans forwards to the store.
//
// Deprecated: Use [sitestore.Store.Spans].
func (s *State) Spans(ctx context.Context) ([]multisite.Record, error) {
	return sitestore.New(s).Topologies(ctx)
}

// WatchSpans forwards to the store.
//
// Deprecated: Use [sitestore.Store.WatchSpans].
func (s *State) WatchSpans(ctx context.Context, changed func()) error {
	return sitestore.New(s).WatchTopologies(ctx, changed)
}

// GatewayProof forwards to the store.
//
// Deprecated: Use [sitestore.Store.GatewayProof].
func (s *State) GatewayProof(ctx context.Context) ([]byte, error) {
	return sitestore.New(s).GatewayProof(ctx)
}

// SetSiteReport forwards to the store.
//
// Deprecated: Use [sitestore.Store.SetReport].
func (s *State) SetSiteReport(ctx context.Context, report SiteReport) error {
	return sitestore.New(s).SetReport(ctx, report)
}

// SiteReport forwards to the store.
//
// Deprecated: Use [sitestore.Store.Report].
func (s *State) SiteReport(ctx context.Context) (SiteReport, error) {
	return sitestore.New(s).Report(ctx)
}

// SetSiteHoldings forwards to the store.
//
// Deprecated: Use [sitestore.Store.SetHoldings].
func (s *State) SetSiteHoldings(ctx context.Context, holdings []multisite.Holding) error {
	return sitestore.New(s).SetHoldings(ctx, holdings)
}

// SiteHoldings forwards to the store.
//
// Deprecated: Use [sitestore.Store.Holdings].
func (s *State) SiteHoldings(ctx context.Context) ([]multisite.Holding, error) {
	return sitestore.New(s).Holdings(ctx)
}

// SetDepotPort forwards to the store.
//
// Deprecated: Use [sitestore.Store.SetReplicaStorePort].
func (s *State) SetDepotPort(ctx context.Context, port int) error {
	return sitestore.New(s).SetReplicaStorePort(ctx, port)
}

// DepotPort forwards to the store.
//
// Deprecated: Use [sitestore.Store.ReplicaStorePort].
func (s *State) DepotPort(ctx context.Context) (int, error) {
	return sitestore.New(s).ReplicaStorePort(ctx)
}

// SetSiteStats forwards to the store.
//
// Deprecated: Use [sitestore.Store.SetStats].
func (s *State) SetSiteStats(ctx context.Context, topologyID, site string, stats multisite.Stats) error {
	return sitestore.New(s).SetStats(ctx, topologyID, site, stats)
}

// SiteStatsSince forwards to the store.
//
// Deprecated: Use [sitestore.Store.StatsSince].
func (s *State) SiteStatsSince(ctx context.Context, topologyID, site string, known int64) (stats multisite.Stats, version int64, err error) {
	return sitestore.New(s).StatsSince(ctx, topologyID, site, known)
}

// SetStreamDoor forwards to the store.
//
// Deprecated: Use [sitestore.Store.SetStreamEndpoint].
func (s *State) SetStreamDoor(ctx context.Context, door StreamDoor) error {
	return sitestore.New(s).SetStreamEndpoint(ctx, door)
}

// StreamDoor forwards to the store.
//
// Deprecated: Use [sitestore.Store.StreamEndpoint].
func (s *State) StreamDoor(ctx context.Context) (StreamDoor, error) {
	return sitestore.New(s).StreamEndpoint(ctx)
}

// SetStreams forwards to the store.
//
// Deprecated: Use [sitestore.Store.SetStreams].
func (s *State) SetStreams(ctx context.Context, streams []query.Status) error {
	return sitestore.New(s).SetStreams(ctx, streams)
}

// Streams forwards to the store.
//
// Deprecated: Use [sitestore.Store.Streams].
func (s *State) Streams(ctx context.Context) ([]query.Status, error) {
	return sitestore.New(s).Streams(ctx)
}

// SetSpan forwards to the store.
//
// Deprecated: Use [sitestore.SetTopology].
func (b *Batch) SetSpan(s *multisite.Record) { sitestore.SetTopology(b, s) }

// RemoveSpan forwards to the store.
//
// Deprecated: Use [sitestore.RemoveTopology].
func (b *Batch) RemoveSpan(topologyID string) { sitestore.RemoveTopology(b, topologyID) }

// Announce is a former name.
//
// Deprecated: Use [State.PublishMigration].
func (s *State) Announce(ctx context.Context, a Announcement) error {
	return s.PublishMigration(ctx, a)
}

// Announcement is a former name.
//
// Deprecated: Use [PendingMigration].
type Announcement = PendingMigration

// Announcement is a former name.
//
// Deprecated: Use [State.PendingMigration].
func (s *State) Announcement(ctx context.Context) (Announcement, error) {
	return s.PendingMigration(ctx)
}

// FewCopies is a former name.
//
// Deprecated: Use [FewReplicas].
const FewCopies = FewReplicas

// MostEvents is a former name.
//
// Deprecated: Use [MaxEvents].
const MostEvents = MaxEvents

// WatchAnnouncement is a former name.
//
// Deprecated: Use [State.WatchPendingMigration].
func (s *State) WatchAnnouncement(ctx context.Context, changed func(Announcement)) error {
	return s.WatchPendingMigration(ctx, changed)
}

// WithdrawAnnouncement is a former name.
//
// Deprecated: Use [State.WithdrawMigration].
func (s *State) WithdrawAnnouncement(ctx context.Context) error {
	return s.WithdrawMigration(ctx)
}
