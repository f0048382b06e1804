// SPDX-License-Identifier: Apache-2.0

// This file declares the kinds of events that Nimbus records.

package cluster

// EventKind is the type of an event.
type EventKind string

// The kinds of events.
const (
	// SupervisorLost reports that a supervisor and its workers count as lost.
	SupervisorLost EventKind = "supervisor lost"
	// SupervisorBack reports that a lost supervisor is heard again.
	SupervisorBack EventKind = "supervisor back"
	// WorkerAwaited reports that a worker of a lost supervisor is not replaced yet, because results may be only in its memory.
	WorkerAwaited EventKind = "worker awaited"
	// ExecutorsMoved reports that executors of a topology were assigned to other slots.
	ExecutorsMoved EventKind = "moved"
	// MoveAnnounced reports that a migration target is preparing, and MoveGivenUp that the migration was abandoned.
	MoveAnnounced EventKind = "move announced"
	MoveGivenUp   EventKind = "move given up"
	// MoveByRecovery reports that executors have migrated without their keyed state, which is recovered as after a failure.
	MoveByRecovery EventKind = "move recovers"
	// TasksSlid reports that tasks of a topology have changed sites.
	TasksSlid EventKind = "slid"
	// TaskCopied reports that a task has started, changed or stopped its use of helper instances.
	TaskCopied EventKind = "copied"
	// ExecutorsWaiting reports that executors of a topology have no slot.
	ExecutorsWaiting EventKind = "no room"
	// StateUncopied reports that a topology was submitted with gust.state.copies 0, and so has no replicas.
	StateUncopied EventKind = "no copies"
	// FewReplicas reports that there are too few supervisors for the replicas of a submit, or that a rescaled state has none yet.
	FewReplicas EventKind = "few copies"
	// StragglerFound reports a new straggler, and StragglerCured that it has recovered.
	StragglerFound EventKind = "straggler"
	StragglerCured EventKind = "straggler cured"
	// TopologyEvicted reports that a topology has lost its workers to one that ranks higher.
	TopologyEvicted EventKind = "evicted"
	// ConfWarning reports that a topology was submitted with a misspelt key, or with one that has no effect.
	ConfWarning EventKind = "conf warning"
	// NewLeader reports that a Nimbus has taken over from another.
	NewLeader EventKind = "new leader"
	// FewBlobReplicas reports that a topology was accepted although too few Nimbuses hold its blobs.
	FewBlobReplicas EventKind = "few blob replicas"
	// PluginFailed reports that a Java plug-in has thrown an exception, or that the JVM which runs the plug-ins has ended.
	PluginFailed EventKind = "plug-in failed"
	// AssignmentRefused reports that a Java scheduler has returned an impossible assignment for a topology.
	AssignmentRefused EventKind = "assignment refused"
	// StateRebuilt reports that Nimbus rebuilt missing or outdated records of keyed states from what supervisors hold.
	StateRebuilt EventKind = "state rebuilt"
	// StateConflict reports data of a keyed state that Nimbus can neither use nor delete.
	StateConflict EventKind = "state conflict"
	// StateResolved reports that a topology has no such data any more.
	StateResolved EventKind = "state resolved"
	// StateGap reports a period whose acknowledged input a keyed state may lack, and StateGapAccepted that an operator has accepted that.
	StateGap         EventKind = "state gap"
	StateGapAccepted EventKind = "state gap accepted"
	// StateBegun reports that an updated topology has opened a new keyed state.
	StateBegun EventKind = "state begun"
	// StateLost reports that keyed states begin empty because their only holder is gone.
	StateLost EventKind = "state lost"
)

// The kinds of events that record what users have done, and the steps of updates and rollbacks.
const (
	// TopologySubmitted and TopologyKilled name the user in their Why.
	TopologySubmitted EventKind = "submitted"
	TopologyKilled    EventKind = "killed"
	// StateLoaded reports that keyed states were imported or rescaled.
	StateLoaded EventKind = "state loaded"
	// UpdateBegun reports that Nimbus has accepted an update or a rollback, and UpdateGivenUp that the old version continues instead.
	UpdateBegun   EventKind = "update begun"
	UpdateGivenUp EventKind = "update given up"
	// VersionSwitched reports that a new version has replaced the old one.
	VersionSwitched EventKind = "switched"
	// TopologyUpdated and TopologyRolledBack report that the new version is healthy, and VersionFailed that it has not become so.
	TopologyUpdated    EventKind = "updated"
	TopologyRolledBack EventKind = "rolled back"
	VersionFailed      EventKind = "version failed"
)

// The kinds of events of autoscaling. Their Why names the bolt.
const (
	// AutoscaleSet reports that a user has changed the bounds, or has turned autoscaling off.
	AutoscaleSet EventKind = "autoscale set"
	// Autoscaled reports a change of parallelism, and AutoscaleHeld that an overloaded bolt does not grow.
	Autoscaled    EventKind = "autoscaled"
	AutoscaleHeld EventKind = "autoscale held"
)

// The kinds of events of a drain.
const (
	// DrainBegun and DrainUndone name the user in their Why.
	DrainBegun  EventKind = "drain begun"
	DrainUndone EventKind = "drain undone"
	// HostDrained reports that the machine is empty.
	HostDrained EventKind = "drained"
)

// The kinds of events that report a problem. Their Why has the place and the cause.
const (
	// CannotStart reports a worker whose files cannot be fetched.
	CannotStart EventKind = "cannot start"
	// CrashLoop reports a worker or a child process that keeps restarting.
	CrashLoop EventKind = "crash loop"
	// LimitsUnenforced reports a supervisor that cannot enforce the resource limits of its workers.
	LimitsUnenforced EventKind = "limits unenforced"
	// OutOfMemory reports a worker that was killed for the memory that it used.
	OutOfMemory EventKind = "out of memory"
	// CommitsWaiting reports a host, a disk or a site for which the commits of a topology wait.
	CommitsWaiting EventKind = "commits waiting"
	// StateFull reports a supervisor that has no room for keyed state.
	StateFull EventKind = "state full"
	// StateUnreachable reports keyed state whose replicas are all on unreachable supervisors.
	StateUnreachable EventKind = "state unreachable"
)

// The kinds of events that concern a site's gateways. Their Host is that of the active gateway.
const (
	// GatewayRestarted reports that the site's gateway has started again.
	GatewayRestarted EventKind = "gateway restarted"
	// GatewayFailover reports that a standby gateway has become the active one, and what it lacks.
	GatewayFailover EventKind = "gateway failover"
	// GatewayHandover reports that the data of another gateway has been handed over to the active one, or has been given up.
	GatewayHandover EventKind = "gateway handover"
)

// The kinds of events that concern a site's peers.
const (
	// SiteUnreachable reports that a peer has stopped answering, and SiteReachable that it answers again.
	SiteUnreachable EventKind = "site unreachable"
	SiteReachable   EventKind = "site reachable"
	// SiteIntroduced reports that a peer has introduced other sites.
	SiteIntroduced EventKind = "site introduced"
	// SiteAccepted reports that a site has joined, or that its key has been accepted.
	SiteAccepted EventKind = "site accepted"
	// SiteCertificate reports that a peer has another certificate.
	SiteCertificate EventKind = "site certificate"
	// SiteGrants reports that an operator has changed what a peer may do.
	SiteGrants EventKind = "site grants"
	// SiteRemoved reports that a peer has been taken out, or has lost a grant with its name.
	SiteRemoved EventKind = "site removed"
	// SiteRefused reports what another site has tried in vain.
	SiteRefused EventKind = "site refused"
)
