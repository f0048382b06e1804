// SPDX-License-Identifier: Apache-2.0

// This file defines the answers of the calls.

package monitor

// Overview is a site at one moment.
type Overview struct {
	Time        int64  `json:"time"`
	Site        string `json:"site,omitempty"`
	Supervisors int    `json:"supervisors"`
	// Slots leaves out the unused ones of drained machines.
	Slots     int `json:"slots"`
	UsedSlots int `json:"used_slots"`
	// Topologies are sorted by name, and Problems by severity, the worst first.
	Topologies []Topology `json:"topologies"`
	Problems   []Problem  `json:"problems"`
}

// Rates is what happened between the last two heartbeats of each worker.
type Rates struct {
	Emitted float64 `json:"emitted"`
	Acked   float64 `json:"acked"`
	Failed  float64 `json:"failed"`
	// Latency is the complete latency of spouts, or a bolt's time in execute.
	Latency float64 `json:"latency_ms"`
	// Capacity is the part of its time that the busiest executor spent in execute.
	Capacity float64 `json:"capacity"`
	// Unknown marks the fields that are zero only because nothing was measured. They are null in JSON.
	Unknown UnknownRates `json:"unknown,omitzero"`
}

// Topology summarizes a topology across all its sites. Acked, Failed and Latency are those of its spouts.
type Topology struct {
	ID     string `json:"id"`
	Name   string `json:"name"`
	Status string `json:"status"`
	Uptime int32  `json:"uptime_secs"`
	// EndsAt is when a killed topology will be removed, or 0.
	EndsAt int64 `json:"ends_at,omitempty"`
	// Version is the number of the running version, or 0 if it has never been updated. Update is the status of the newest version while
	// that is not healthy, such as "preparing", "starting" or "failed".
	Version int    `json:"version,omitempty"`
	Update  string `json:"update,omitempty"`
	// Storm is the version of Storm that its Java workers ask for. It is empty if it has none, or if the version is unknown.
	Storm string `json:"storm_version,omitempty"`
	// Workers and Executors count those that are assigned, including system executors.
	Workers   int `json:"workers"`
	Executors int `json:"executors"`
	// Time is that of the newest heartbeat, 0 before the first.
	Time int64 `json:"time"`
	Rates
}

// Flow is a topology with its components, streams and workers. It leaves out Storm's system components.
type Flow struct {
	Topology
	// Components has the spouts first, and then the bolts as the streams lead to them.
	Components []Component `json:"components"`
	Edges      []Edge      `json:"edges"`
	Slots      []Slot      `json:"slots"`
	Problems   []Problem   `json:"problems"`
	// Borders lists the streams between sites, unless the topology is a dataflow.
	Borders []BorderStream `json:"borders,omitempty"`
	// Recovery is nil for a dataflow, for a single worker, and before the workers have reported.
	Recovery *Recovery `json:"recovery,omitempty"`
	// Dataflow is nil unless the topology is a dataflow.
	Dataflow *Dataflow `json:"dataflow,omitempty"`
	// Scaling has an entry for each bolt, unless the topology is a dataflow.
	Scaling []Scaling `json:"scaling,omitempty"`
}

// The kinds of components.
const (
	Spout = "spout"
	Bolt  = "bolt"
)

// Component is a spout or a bolt.
type Component struct {
	ID        string `json:"id"`
	Kind      string `json:"kind"`
	Executors int    `json:"executors"`
	Tasks     int    `json:"tasks"`
	// Silent is the number of executors that the rates leave out, because they have no current statistics.
	Silent int `json:"silent"`
	// Sites are where it runs, if the topology spans sites.
	Sites []string `json:"sites,omitempty"`
	// Regional means that each of its sites runs all of its tasks.
	Regional bool    `json:"regional,omitempty"`
	Executed float64 `json:"executed"`
	Rates
	// Work is the sum of the capacities of a bolt's executors, or its busy seconds per second. Only Nimbus has it.
	Work float64 `json:"-"`
	// OwnThreads says that a bolt has used its collector on other threads, and AcksLater that it acks long after execute has returned.
	// Either means that Work may miss some of its work. Only Nimbus has them.
	OwnThreads bool `json:"-"`
	AcksLater  bool `json:"-"`
	// SaturatedLately says that an executor of a bolt was busy all the time at some point of the last ten minutes. Only Nimbus has it.
	SaturatedLately bool `json:"-"`
	// ShortOfCPU names the host of a busy executor whose worker needs more processors than it gets, or is "". Only Nimbus has it.
	ShortOfCPU string `json:"-"`
	// Queued is the number of tuples that wait for a bolt. Go workers measure it; on Java workers it is estimated, and only for shell bolts.
	Queued int64 `json:"queued,omitempty"`
	// Late is the number of tuples that an event-time window has dropped since its workers started, and LateAgoSecs the age of the last drop.
	Late        int64 `json:"late,omitempty"`
	LateAgoSecs int64 `json:"late_ago_secs,omitempty"`
	// LateForMemory is the part of Late that was dropped because the heap was too small to wait for the rest of a backlog.
	LateForMemory int64 `json:"late_for_memory,omitempty"`
	// BackPressure says that the queue of an executor is full, or that one is busy nearly all the time and the spouts' latencies do not
	// show that it keeps up.
	BackPressure bool   `json:"back_pressure"`
	Error        *Fault `json:"error,omitempty"`
}

// Fault is the last error that a component reported, cut where it is long.
type Fault struct {
	Time int64  `json:"time"`
	Host string `json:"host"`
	Port int32  `json:"port"`
	Text string `json:"text"`
}

// Edge is a bolt's subscription to a stream.
type Edge struct {
	From     string   `json:"from"`
	To       string   `json:"to"`
	Stream   string   `json:"stream"`
	Grouping string   `json:"grouping"`
	Fields   []string `json:"fields,omitempty"`
	// Rate and Failed are the rates at which the bolt executes and fails tuples of this stream.
	Rate   float64 `json:"rate"`
	Failed float64 `json:"failed"`
	// Silent means that the bolt has no current statistics. Rate and Failed are then null in JSON.
	Silent bool `json:"silent,omitempty"`
	// BackPressure means that the bolt has back-pressure, or that the edge crosses a blocked border.
	BackPressure bool `json:"back_pressure"`
	CrossesSites bool `json:"crosses_sites,omitempty"`
}

// Slot is a worker.
type Slot struct {
	// Site is empty unless the topology spans sites.
	Site       string   `json:"site,omitempty"`
	Supervisor string   `json:"supervisor"`
	Host       string   `json:"host"`
	Port       int32    `json:"port"`
	Executors  int      `json:"executors"`
	Components []string `json:"components"`
	// Uptime and Time are those of its last heartbeat.
	Uptime int32 `json:"uptime_secs"`
	Time   int64 `json:"time"`
	// Usage is nil unless a supervisor of this site has recently measured the worker.
	Usage *Usage `json:"usage,omitempty"`
}

// Severity says how bad a problem is.
type Severity string

// The severities. A Critical problem stops or loses tuples. A Warning slows them down or may become critical. A Notice is
// only informative.
const (
	Critical Severity = "critical"
	Warning  Severity = "warning"
	Notice   Severity = "notice"
)

// Problem is something that is wrong now.
type Problem struct {
	// Key identifies the problem for as long as it lasts.
	Key      string   `json:"key"`
	Kind     string   `json:"kind"`
	Severity Severity `json:"severity"`
	Where
	Since int64 `json:"since"`
	// What, Why and Advice are sentences without a final full stop.
	What   string `json:"what"`
	Why    string `json:"why"`
	Advice string `json:"advice"`
	// Cause is the Key of the problem from which this one follows, or empty. In a list, a problem comes after its cause.
	Cause string `json:"cause,omitempty"`
}

// Where locates a problem. Fields that do not apply are empty.
type Where struct {
	// Topology is an id, Name its name.
	Topology   string `json:"topology,omitempty"`
	Name       string `json:"name,omitempty"`
	Component  string `json:"component,omitempty"`
	Task       int32  `json:"task,omitempty"`
	Supervisor string `json:"supervisor,omitempty"`
	Host       string `json:"host,omitempty"`
	Port       int32  `json:"port,omitempty"`
	Site       string `json:"site,omitempty"`
}

// History is the last hour of a topology or a component.
type History struct {
	ID        string  `json:"id"`
	Component string  `json:"component,omitempty"`
	Step      float64 `json:"step_secs"`
	// Series names the columns of Data. The first has times in seconds since 1970, ascending; the others have nil where nothing was known.
	Series []string     `json:"series"`
	Data   [][]*float64 `json:"data"`
}

// Marks lets a client detect changes cheaply. Each number changes when its subject does, and has no other meaning.
type Marks struct {
	// Nimbus changes when Nimbus restarts.
	Nimbus int64  `json:"nimbus"`
	Events uint64 `json:"events"`
	// Topologies are keyed by id. The key "" covers the site: its supervisors, and problems that belong to no topology.
	Topologies map[string]Mark `json:"topologies"`
}

// Mark holds the marks of one topology.
type Mark struct {
	Stats    uint32 `json:"stats"`
	Status   uint32 `json:"status"`
	Problems uint32 `json:"problems"`
}
