// SPDX-License-Identifier: Apache-2.0

// This file names the kinds of problems. docs/reference/problems.md has the condition of each kind.

package monitor

// The values of [Problem.Kind] for workers.
const (
	ProblemNoSlots            = "no-slots"
	ProblemCannotStart        = "cannot-start"
	ProblemInstalling         = "installing"
	ProblemWorkerDead         = "worker-dead"
	ProblemWorkerRestarting   = "worker-restarting"
	ProblemChildRestarting    = "child-restarting"
	ProblemWorkersUnreachable = "workers-unreachable"
	ProblemPortTaken          = "port-taken"
	ProblemLimitsUnenforced   = "limits-unenforced"
	ProblemFastPathOff        = "fast-path-off"
	ProblemTuplesDropped      = "tuples-dropped"
	ProblemTuplesHeld         = "tuples-held"
	ProblemReplayDelayed      = "replay-delayed"
)

// The values of [Problem.Kind] for machines and daemons.
const (
	ProblemSupervisorLost      = "supervisor-lost"
	ProblemSupervisorDown      = "supervisor-down"
	ProblemHostSick            = "host-sick"
	ProblemDrained             = "drained"
	ProblemDrainStuck          = "drain-stuck"
	ProblemCertificateExpiring = "certificate-expiring"
	ProblemClockSkew           = "clock-skew"
	ProblemSpaceLow            = "space-low"
	ProblemZooKeeperDown       = "zookeeper-down"
	ProblemDaemonDuplicate     = "daemon-duplicate"
	ProblemHostRefused         = "host-refused"
)

// The values of [Problem.Kind] for components.
const (
	ProblemFailing     = "failing"
	ProblemErrors      = "errors"
	ProblemOverloaded  = "overloaded"
	ProblemStalled     = "stalled"
	ProblemStraggler   = "straggler"
	ProblemSkew        = "skew"
	ProblemUnsupported = "unsupported"
	ProblemLateTuples  = "late-tuples"

	ProblemSpoutBlocked = "spout-blocked"
)

// The values of [Problem.Kind] for updates.
const (
	ProblemUpdating      = "updating"
	ProblemRolledBack    = "rolled-back"
	ProblemVersionFailed = "version-failed"
)

// The values of [Problem.Kind] for blobs.
const (
	ProblemBroken               = "broken"
	ProblemBlobsMissing         = "blobs-missing"
	ProblemBlobsUnderReplicated = "blobs-under-replicated"
	ProblemBlobOutdated         = "blob-outdated"
	ProblemBlobsConflict        = "blobs-conflict"
)

// The values of [Problem.Kind] for Java plug-ins.
const (
	ProblemPluginFailed      = "plugin-failed"
	ProblemAssignmentRefused = "assignment-refused"
)

// The values of [Problem.Kind] for keyed state.
const (
	ProblemCommitsWaiting  = "commits-waiting"
	ProblemStateFull       = "state-full"
	ProblemStateNoCopy     = "state-no-copy"
	ProblemStateRecovering = "state-recovering"
	ProblemStateConflict   = "state-conflict"
	ProblemStateGap        = "state-gap"
	ProblemStateHalted     = "state-halted"
	ProblemStateOrphaned   = "state-orphaned"
	ProblemStateEphemeral  = "state-ephemeral"
)

// The values of [Problem.Kind] for kept fields.
const (
	ProblemStateInexact = "state-inexact"
	ProblemStateSuspect = "state-suspect"
	ProblemStateGrowing = "state-growing"
	ProblemCommitBound  = "commit-bound"
)

// The values of [Problem.Kind] for dataflows.
const (
	ProblemDataflowHalted     = "dataflow-halted"
	ProblemCheckpointsStalled = "checkpoints-stalled"
	ProblemSourceUnreachable  = "source-unreachable"
	ProblemEdgeUnreachable    = "edge-unreachable"
	ProblemEdgeFull           = "edge-full"
	ProblemEdgeHalted         = "edge-halted"
)

// The values of [Problem.Kind] for sites and gateways.
const (
	ProblemSiteAway       = "site-away"
	ProblemSiteUnaccepted = "site-unaccepted"
	ProblemPeersInvalid   = "peers-invalid"
	ProblemGatewayData    = "gateway-data"
	ProblemStandbyBehind  = "standby-behind"
	ProblemMemberAway     = "member-away"
	ProblemMemberWorker   = "member-worker"
	ProblemTasksDisplaced = "tasks-displaced"
)

// The values of [Problem.Kind] for tuples between sites.
const (
	ProblemBorderBlocked   = "border-blocked"
	ProblemBorderDeadlock  = "border-deadlock"
	ProblemBorderShedding  = "border-shedding"
	ProblemBorderBacklog   = "border-backlog"
	ProblemBorderLeftovers = "border-leftovers"
	ProblemBorderFilling   = "border-filling"
	ProblemBorderHeld      = "border-held"
	ProblemBorderOrder     = "border-order"
	ProblemBorderRepeats   = "border-repeats"
)

// The values of [Problem.Kind] for windows across sites.
const (
	ProblemWindowWaiting    = "window-waiting"
	ProblemWindowIncomplete = "window-incomplete"
	ProblemWindowOrder      = "window-order"
	ProblemWindowUnordered  = "window-unordered"
	ProblemSiteClock        = "site-clock"
)

// The values of [Problem.Kind] for regions.
const (
	ProblemSpoutDivided   = "spout-divided"
	ProblemShuffleCrosses = "shuffle-crosses"
	ProblemSourceShared   = "source-shared"
	ProblemStateRegional  = "state-regional"
)
