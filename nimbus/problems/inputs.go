// SPDX-License-Identifier: Apache-2.0

// This file defines the inputs from which problems are detected.

package problems

import (
	"time"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/nimbus/rates"
	"github.com/gust-stream/gust/thrift/monitor"
)

// Site is the state of a cluster at one moment.
type Site struct {
	Now         time.Time
	Supervisors int
	Lost        []Lost
	// Silent lists the supervisors that are down while their workers run.
	Silent    []Lost
	Full      []Full
	Unlimited []Unlimited
	// TakenPorts lists the slots whose ports other programs have.
	TakenPorts []monitor.Where
	// OnlyEphemeral is true if all keyed state is on storage that ends with its pod.
	OnlyEphemeral bool
	// NearlyFull lists the volumes that are nearly full.
	NearlyFull []Volume
	// Expiries lists the daemons' certificates that expire soon.
	Expiries []Expiry
	// Largest has, by supervisor, the task whose keyed state takes most room there. It covers those in Full and NearlyFull.
	Largest map[string]Task
	// Duplicates lists the daemons that have refused to run under the identity of another.
	Duplicates []Duplicate
	// Refusals lists the machines that gust.trusted.networks keeps out.
	Refusals []Refusal
	// Sick lists the faults of supervisors that are alive, the most urgent first.
	Sick      []Sick
	SiteWaits []SiteWait
	// Separations lists the topologies whose workers cannot reach each other.
	Separations []Separation
	// Drains lists the drains that cannot go on.
	Drains []Drain
	// Away lists the unreachable sites. GatewaySilent is the time of the local gateway's last report if it has stopped reporting, and
	// zero otherwise.
	Away          []UnreachableSite
	GatewaySilent time.Time
	// Standbys lists the standby gateways that lack data of the active one.
	Standbys []Standby
	// SoleHolders lists the gateways whose disks may have the only replica of some data.
	SoleHolders []SoleHolder
	// UnacceptedSites has the roles of the peers whose keys have to be accepted, by their names.
	UnacceptedSites map[string]string
	// PeersFault says why Nimbus or the gateway does not follow the last change of its peers, or is "".
	PeersFault string
	// Ensemble is nil with a single ZooKeeper server, and until the members have been probed.
	Ensemble *Ensemble
	// Blobs is the state of the replication between Nimbuses.
	Blobs Blobs
	// Idle has, by name, the keyed states with conflicts whose topologies do not run.
	Idle map[string][]State
	// Vanished names the topologies that were lost with the cluster state, and whose keyed state still exists.
	Vanished []string
	// Plugins lists the failures of Java plug-ins.
	Plugins []PluginFault
	// Drained lists the machines that get no work, and Clocks the supervisors whose clocks differ from that of Nimbus.
	Drained []Drained
	Clocks  []Clock
	// Topologies are those that are meant to run.
	Topologies []Topology
}

// Lost is a supervisor that is gone; Slots is how many workers are still assigned to it.
type Lost struct {
	ID, Host string
	Since    time.Time
	// Slots is the number of its workers, and Awaited the number of those that are not to be replaced yet.
	Slots, Awaited int
	// Registered is set if its session with ZooKeeper lasts, so that it may still run.
	Registered bool
}

// Drained is a host, or the id of a supervisor, that an operator has drained. Done is true once it is empty.
type Drained struct {
	Host, By string
	Since    time.Time
	Done     bool
}

// Clock is a supervisor whose clock is Ahead of that of Nimbus, or behind it if that is negative.
type Clock struct {
	Supervisor, Host string
	Ahead            time.Duration
}

// Full is a supervisor that has no room for keyed state.
type Full struct{ Supervisor, Host, Why string }

// Task is a task of the topology with a name.
type Task struct {
	Topology string
	ID       int64
}

// Drain is the drain of a host or a supervisor, with the reasons why nothing more can leave.
type Drain struct {
	Host      string
	Obstacles []string
}

// Unlimited is a supervisor that cannot enforce the resource limits of its workers.
type Unlimited struct{ Supervisor, Host, Why string }

// UnreachableSite is an unreachable site.
type UnreachableSite struct {
	Site, Why string
	Since     time.Time
	// Rejects is true if the site answers, and does not accept this one.
	Rejects bool
	// OtherKey is true if it answers with another key than this site has for it.
	OtherKey bool
}

// Standby is a standby gateway that is not in sync.
type Standby struct{ Host, Why string }

// SoleHolder is a gateway with data that no other has. Data names its kinds, and Why says why it stays there, if that is known.
type SoleHolder struct{ Host, Data, Why string }

// Topology is the state of one topology.
type Topology struct {
	Flow *monitor.Flow
	// Broken says why its blobs cannot be read.
	Broken string
	// Held says why an update does not let its workers start, or is "".
	Held string
	// Versions is the history of its updates, the oldest first. It ends with the one in progress, if there is any.
	Versions []update.Version
	// Unplaced counts the executors without a slot, and Verdict is the scheduler's status. Cramped is true if the topology has fewer
	// workers than it asks for.
	Unplaced int
	Verdict  string
	Cramped  bool
	// Lack is the code of Verdict, or "" if the scheduler gives none.
	Lack errcode.Code
	// BlobReplicas counts the running Nimbuses that hold its blobs, and MinBlobReplicas is topology.min.replication.count.
	BlobReplicas, MinBlobReplicas int
	// TimeoutSecs is topology.message.timeout.secs.
	TimeoutSecs int64
	// Unsupported are the keys of its conf that have no effect on its Go workers.
	Unsupported []string
	// Unscalable has the bolts under back-pressure that the autoscaler would refuse to let grow by AdvisedGrowth.
	Unscalable []string

	Workers []Worker
	Crashes []Crash
	Stalls  []Stall
	// Calls has the calls that have not returned, by component. Holders lists the bolts that take tuples and ack none.
	Calls   map[string]rates.Call
	Holders []string
	// OutdatedBlobs lists the blobs whose new versions a supervisor cannot give to the workers.
	OutdatedBlobs []OutdatedBlob
	Stragglers    []Straggler
	Borders       []Border
	States        []State
	// Members and Disorders are empty unless it runs in several sites.
	Members   []MemberSite
	Disorders []multisite.Disorder

	Placement    Placement
	FieldNotices []FieldNotice
	Halts        []Halt
	// FastPathNotices begin with the newest.
	FastPathNotices []FastPathNotice
	// CommitBound has, by bolt, the share of the time in which a good part of all pending tuples waits for a commit of its fields.
	CommitBound map[string]float64
}

// Worker is the state of one worker in this site.
type Worker struct {
	Supervisor, Host string
	Port             int32
	// Placed is when it was assigned.
	Placed time.Time
	// Silence is the time since its last heartbeat, and Dead is true if that is too long. Started is true once it has sent a heartbeat from
	// this slot.
	Silence       time.Duration
	Dead, Started bool
	// AwaitedFor is the silence up to which it keeps its slot on a lost supervisor, for the reason AwaitedWhy, or 0.
	AwaitedFor time.Duration
	AwaitedWhy string
	// Rebalanced is when a change of its executors or its conf has made it restart, or zero.
	Rebalanced time.Time
	// HeapMB is the size of its heap, if it is a Java worker, and MemoryMB all that it may use. HeapAssigned is true if those follow from
	// the requests of its components.
	HeapMB, MemoryMB int64
	HeapAssigned     bool
	// HeapFixedBy is the key whose Java options set the heap regardless of HeapMB, or "". NoHeapDump is true if they ask for no dump.
	HeapFixedBy string
	NoHeapDump  bool
	// Component is one of its spouts and bolts, or "" if it has only Storm's own.
	Component string
	// Lost is true if its supervisor is lost.
	Lost bool
	// Mute is the time since which it has written no statistics, or zero if they are current.
	Mute time.Time
	// Restarts lists its restarts in the last ten minutes. LastDeath is the cause of the latest, if its supervisor has reported one.
	Restarts  []time.Time
	LastDeath string
	// LastCause is the code of LastDeath.
	LastCause errcode.Code
	// Obstacle says why its supervisor cannot launch it at all, or is "".
	Obstacle string
	// Preparing is true while its supervisor installs the topology's dependencies.
	Preparing bool
}

// Crash is an executor on a Go worker whose child process keeps ending.
type Crash struct {
	Component, Host string
	Port            int32
	Restarts        int
	Why             string
}

// Stall is a spout whose tuples have been pending for at least Wait, or a bolt for which tuples have waited that long.
type Stall struct {
	Component string
	Wait      time.Duration
	Starting  bool
	// Harmless says that a spout may go on emitting, and that its tuples are within their timeout.
	Harmless bool
}

// Straggler is an executor that slows its component down. The topology in Where may be left empty.
type Straggler struct {
	monitor.Where
	Since time.Time
	// Skew is true if it gets more tuples than its siblings, and Machine if its machine is slow. Otherwise its tuples are more expensive.
	Skew, Machine bool
	Why           string
}

// Border is the state of the channels to another site. Why is the reason why tuples do not flow, or "".
type Border struct {
	Site, Why string
	Blocked   bool
	// Waiting is in bytes. GivenUp counts the tuples that were shed or abandoned, and may restart from zero.
	Waiting, GivenUp int64
	// Leftovers is the size in bytes of the tuples of earlier versions that fit no input of the running one.
	Leftovers int64
}

// State counts the tasks of a component whose keyed states are not as they should be.
type State struct {
	Component string
	// Waiting counts the tasks that wait for the supervisors in Missing, and Recovering those whose state is being fetched.
	Waiting, Recovering int
	Missing             []string
	// Stale counts the waiting tasks that an operator can continue from older data, which the supervisors in StaleHolders have.
	Stale        int
	StaleHolders []string
	// StaleAges describes, for each of those tasks, the candidates with their ages.
	StaleAges []string
	// InUse counts those of Recovering that already run, and read the keys that have not arrived from replica hosts.
	InUse int
	// FromDisk counts the states that are loaded from their own machine's disk after a reboot.
	FromDisk int
	// Progress says how far the recoveries have come, if that is known.
	Progress string
	// Stalled lists the supervisors on which the recoveries have not advanced for a while.
	Stalled []string
	// FullDisks lists the supervisors that keep states whose tasks have left, because no supervisor has room for their next replica.
	FullDisks []string
	// Bare counts the tasks that have a shard without any replica, and Short those that have a shard with fewer than Wanted.
	Bare, Short, Wanted int
	// Unconfirmed have no record yet, because Nimbus is waiting for supervisors that may hold their states.
	Unconfirmed int
	// Halted is true if they go on waiting until an operator accepts an empty state.
	Halted bool
	// Conflicting have data on the Holders that their records do not account for. Unrecorded of them have no record, and so cannot start.
	Conflicting, Unrecorded int
	Holders                 []string
	// Gapped may lack acknowledged input. Gaps describes the periods with their causes, and GapsSince is the end of the last one.
	Gapped    int
	Gaps      []string
	GapsSince int64
}
