// SPDX-License-Identifier: Apache-2.0

// This file lists all calls that gust adds to Storm's Thrift services.

package extension

// Call is the Thrift method name of one of gust's calls. A name ends with the version of its payloads, so an incompatible change
// needs a new name.
type Call string

// Operators make these calls. Each comment names the function that binds the call to its payload types.
const (
	// Move migrates executors to another supervisor (move.Ask).
	Move Call = "gustMove1"
	// ScaleOut changes how a bolt uses its helper instances (scaleout.Call).
	ScaleOut Call = "gustCopy1"
	// Autoscale sets the bounds within which Nimbus chooses a bolt's parallelism (monitor.AutoscaleCall).
	Autoscale Call = "gustAutoscale1"
	// Slide transfers tasks to another site (multisite.SlideCall). The gateway's policies make this call too.
	Slide Call = "gustSlide1"
)

// These calls replace a running topology by another version (package internal/control/update).
const (
	// Update submits a new version, and Rollback returns to an earlier one.
	Update   Call = "gustUpdate1"
	Rollback Call = "gustRollback1"
	// GetVersions returns the versions of a topology.
	GetVersions Call = "getGustVersions1"
	// ExpectUpdate announces that a Java client will submit a new version.
	ExpectUpdate Call = "gustExpectUpdate1"
	// PrepareUpdate is answered by supervisors, which get ready for the workers of the new version.
	PrepareUpdate Call = "gustPrepareUpdate1"
)

// These calls sample the tuples of a running topology (package internal/control/tap).
const (
	// Tap is answered by Nimbus.
	Tap Call = "gustTap1"
	// TapWorkers is answered by supervisors.
	TapWorkers Call = "gustTapWorkers1"
)

// These calls change the peers of a site (package federation/roster).
const (
	// InviteSite returns a token with which one site can join.
	InviteSite Call = "gustInviteSite1"
	// JoinSites presents such a token.
	JoinSites Call = "gustJoinSites1"
	// GrantSite changes what a peer may do.
	GrantSite Call = "gustGrantSite1"
	// RemoveSite takes a peer out.
	RemoveSite Call = "gustRemoveSite1"
	// GetCoveredSites names the peers that RemoveSite would take out with one.
	GetCoveredSites Call = "getGustCoveredSites1"
	// AcceptSite accepts the key of a peer that has been introduced.
	AcceptSite Call = "gustAcceptSite1"
	// Invitations lists the unused invitations, and withdraws one.
	Invitations Call = "gustInvitations1"
)

// These calls concern the machines of a cluster (package internal/control/machines).
const (
	// Drain takes a machine out of service, or brings it back.
	Drain Call = "gustDrain1"
	// GetMachines returns the drained machines and the versions of the daemons.
	GetMachines Call = "getGustMachines1"
	// GetStanding tells a supervisor whether it is ready, and how far its hand-over is.
	GetStanding Call = "getGustStanding1"
)

// The UI and the commands make these calls, which only read (monitor.Call).
const (
	// GetOverview returns the current condition of the cluster.
	GetOverview Call = "getGustOverview1"
	// GetFlow returns the current rates and problems of a topology.
	GetFlow Call = "getGustFlow1"
	// GetHistory returns the recent rates of a topology or component.
	GetHistory Call = "getGustHistory1"
	// GetReplacement returns when the workers of a topology are replaced if their machine is silent.
	GetReplacement Call = "getGustReplacement1"
	// GetMarks returns values from which a client can tell whether the other answers have changed.
	GetMarks Call = "getGustMarks1"
	// GetUsage returns the measured CPU and memory of workers.
	GetUsage Call = "getGustUsage1"
)

// Commands make these calls for users who may not read ZooKeeper (package internal/control/clusterview).
const (
	// GetEvents returns the cluster's events.
	GetEvents Call = "getGustEvents1"
	// GetStates returns the locations and sizes of keyed states.
	GetStates Call = "getGustStates1"
	// GetSites returns the last report of the site's gateway.
	GetSites Call = "getGustSites1"
)

// These calls carry the operations on keyed states, from a client to Nimbus and from there to a supervisor (package relay). They have
// binary data, so they are made with [Call.Exchange].
const (
	// ReadState is for operations that change nothing, or nothing visible.
	ReadState Call = "gustReadState1"
	// ChangeState is for operations of which the audit log has each call.
	ChangeState Call = "gustChangeState1"
)

// Supervisors make these calls.
const (
	// ReportCodedDeaths reports the workers that died in a slot (monitor.Deaths.Report). ReportDeaths is its earlier version, without a code.
	ReportCodedDeaths Call = "sendGustDeaths2"
	ReportDeaths      Call = "sendGustDeaths1"
	// ReportLaunch reports a worker that is starting (monitor.Launch.Report).
	ReportLaunch Call = "sendGustLaunch1"
	// ReportHindrances reports busy processors and blobs that cannot be updated (monitor.Hindrances.Report).
	ReportHindrances Call = "sendGustHindrances1"
	// ReportShortage reports a lack of room for keyed state (monitor.Shortage.Tell).
	ReportShortage Call = "sendGustShortage1"
	// ReportSymptoms reports a disk, a replica host or a site that keeps commits waiting (monitor.Symptoms.Report).
	ReportSymptoms Call = "sendGustSymptoms1"
	// ReportRoom reports the free disk space and shared memory (monitor.Room.Tell).
	ReportRoom Call = "sendGustRoom1"
	// ReportUsage reports the measured CPU and memory of workers (monitor.UsageReport.Tell).
	ReportUsage Call = "sendGustUsage2"
)

// The gateway makes these calls to the Nimbus of its own site.
const (
	// Step applies one step in the reconciliation of a multi-site topology (multisite.StepCall).
	Step Call = "gustStep1"
	// PackSitePart has the home site prepare a site part for a member (multisite.SitePartCall).
	PackSitePart Call = "gustShare2"
	// DeliverSitePart has a member admit or update its site part (multisite.DeliveryCall).
	DeliverSitePart Call = "gustDelivery1"
	// Work returns the load of the site's bolts (multisite.WorkCall).
	Work Call = "gustWork1"
)

// WorkersEnding is a call between supervisors. It asks whether a worker that a rebalance replaces is still there (package supervisor).
const WorkersEnding Call = "gustWorkersEnding1"

// SupervisorLives is answered by supervisors too. Nimbus asks a witness with it whether another supervisor is alive
// (witness.Ask). It carries a string and a bool instead of JSON and cannot be refused, so it is not used with [Bind].
const SupervisorLives Call = "gustSupervisorLives"

// BlobReplica is the call with which a Nimbus asks another for the size, checksum and metadata of its replica of a blob.
const BlobReplica Call = "getGustBlobReplica1"

// BlobConflicts is the call with which a Nimbus asks another for the replicas of blobs that it has set aside.
const BlobConflicts Call = "getGustBlobConflicts1"

// GetRoom is the call with which the leader asks a standby Nimbus for its free disk space (monitor.AskRoom).
const GetRoom Call = "getGustRoom1"

// maxRequest returns the size limit of the call's request, in bytes.
func (c Call) maxRequest() int {
	switch c {
	case Work, BlobReplica, BlobConflicts, GetRoom, GetStanding:
		return 1 << 10
	case Move, PackSitePart:
		return 4 << 10
	case ReportCodedDeaths, ReportDeaths, ReportLaunch, ReportShortage:
		return 8 << 10
	case ReportRoom, ReportHindrances:
		return 64 << 10
	case ReportUsage, ReportSymptoms:
		return 256 << 10
	case DeliverSitePart:
		return 1 << 20
	case Step, Update, PrepareUpdate:
		return 4 << 20
	default:
		return 16 << 10
	}
}
