// SPDX-License-Identifier: Apache-2.0

// This file lets a supervisor report what Storm's SupervisorInfo has no field for.

package cluster

import (
	"cmp"
	"maps"
	"net/url"
	"strconv"
	"time"

	"github.com/gust-stream/gust/internal/format/stormversion"
	"github.com/gust-stream/gust/thrift/storm"
)

// These are gust's keys in a supervisor's scheduler meta. Storm's schedulers ignore keys that they do not know.
const (
	frameMeta         = "gust.thrift.max_buffer_size"
	stateMemoryMeta   = "gust.state.memory.used.mb"
	standbyMeta       = "gust.worker.standby"
	beatMeta          = "gust.worker.heartbeat.frequency.secs"
	javaMeta          = "gust.java"
	limitsMeta        = "gust.limits.fault"
	versionMeta       = "gust.version"
	regionsMeta       = "gust.regions"
	fieldsMeta        = "gust.state.fields.java"
	fieldsVersionMeta = "gust.state.fields.version"
)

// javaMissing is the only value of javaMeta.
const javaMissing = "missing"

// setMeta sets a key in a copy of the scheduler meta, because the original may be shared.
func setMeta(info *storm.SupervisorInfo, key, value string) {
	meta := map[string]string{}
	maps.Copy(meta, info.SchedulerMeta)
	meta[key] = value
	info.SchedulerMeta = meta
}

// SetMaxFrame records in a supervisor's entry the size of the largest Thrift frame that it accepts, as a request or as an answer.
func SetMaxFrame(info *storm.SupervisorInfo, size int) {
	setMeta(info, frameMeta, strconv.Itoa(size))
}

// MaxFrame returns that size, but no less than least. The entries of Apache Storm's supervisors have none.
func MaxFrame(info *storm.SupervisorInfo, least int) int {
	if info == nil {
		return least
	}
	size, err := strconv.Atoi(info.SchedulerMeta[frameMeta])
	if err != nil {
		return least
	}
	return max(size, least)
}

// SetWorkerBeatPeriod notes worker.heartbeat.frequency.secs in a supervisor's entry.
func SetWorkerBeatPeriod(info *storm.SupervisorInfo, secs int64) {
	setMeta(info, beatMeta, strconv.FormatInt(secs, 10))
}

// WorkerBeatPeriod returns the interval that SetWorkerBeatPeriod recorded, or 0. The entry may be nil.
func WorkerBeatPeriod(info *storm.SupervisorInfo) time.Duration {
	if info == nil {
		return 0
	}
	secs, err := strconv.ParseUint(info.SchedulerMeta[beatMeta], 10, 16)
	if err != nil {
		return 0
	}
	return time.Duration(secs) * time.Second
}

// SetNoJava notes in a supervisor's entry that it has no Java or no Storm home.
func SetNoJava(info *storm.SupervisorInfo) {
	setMeta(info, javaMeta, javaMissing)
}

// NoJava reports whether a supervisor's entry says that it cannot start Java workers. Those of Apache Storm never do.
func NoJava(info *storm.SupervisorInfo) bool { return info.SchedulerMeta[javaMeta] == javaMissing }

// SetFieldStateJava notes in a supervisor's entry that it can keep the fields of Java bolts, and with which major version of Java it runs
// the workers of each Storm release. The key "" stands for all other releases, and version 0 is unknown.
func SetFieldStateJava(info *storm.SupervisorInfo, java map[string]int) {
	versions := url.Values{}
	for release, major := range java {
		versions.Set(release, strconv.Itoa(major))
	}
	setMeta(info, fieldsMeta, versions.Encode())
}

// FieldStateJava returns what SetFieldStateJava has noted for a Storm release, and false if it was not called.
func FieldStateJava(info *storm.SupervisorInfo, release string) (major int, found bool) {
	text, found := info.SchedulerMeta[fieldsMeta]
	versions, _ := url.ParseQuery(text) // What cannot be read is unknown.
	byRelease := map[string]any{}
	for key := range versions {
		byRelease[key] = versions.Get(key)
	}
	major, _ = strconv.Atoi(cmp.Or(stormversion.OfLine(byRelease, release), versions.Get("")))
	return major, found
}

// SetFieldStateVersion notes in a supervisor's entry the newest version of field state that its Java workers know.
func SetFieldStateVersion(info *storm.SupervisorInfo, version int) {
	setMeta(info, fieldsVersionMeta, strconv.Itoa(version))
}

// FieldStateVersion returns what SetFieldStateVersion has noted, or 1.
func FieldStateVersion(info *storm.SupervisorInfo) int {
	version, _ := strconv.Atoi(info.SchedulerMeta[fieldsVersionMeta])
	return max(version, 1)
}

// SetLimitsFault notes in a supervisor's entry why it cannot enforce resource limits.
func SetLimitsFault(info *storm.SupervisorInfo, why string) {
	setMeta(info, limitsMeta, why)
}

// LimitsFault returns what SetLimitsFault has noted, or "".
func LimitsFault(info *storm.SupervisorInfo) string { return info.SchedulerMeta[limitsMeta] }

// SetExtraMemory notes in a supervisor's entry how many MB its keyed state takes, and whether it gives each Java worker a warm standby JVM.
func SetExtraMemory(info *storm.SupervisorInfo, stateMB uint64, standbyJVMs bool) {
	if stateMB > 0 {
		setMeta(info, stateMemoryMeta, strconv.FormatUint(stateMB, 10))
	}
	if standbyJVMs {
		setMeta(info, standbyMeta, "true")
	}
}

// ExtraMemory returns what SetExtraMemory has recorded.
func ExtraMemory(info *storm.SupervisorInfo) (stateMB uint64, standbyJVMs bool) {
	stateMB, _ = strconv.ParseUint(info.SchedulerMeta[stateMemoryMeta], 10, 32) // A missing entry gives 0.
	return stateMB, info.SchedulerMeta[standbyMeta] != ""
}

// SetGustVersion notes gust's version in a supervisor's entry, whose own version is that of Storm.
func SetGustVersion(info *storm.SupervisorInfo, version string) { setMeta(info, versionMeta, version) }

// GustVersion returns what SetGustVersion has noted. It is "" for Storm's supervisors, and for gust's up to 0.2.0.
func GustVersion(info *storm.SupervisorInfo) string { return info.SchedulerMeta[versionMeta] }

// SetKnowsRegions notes in a supervisor's entry that its release has regional components and the settings of Kafka spouts.
func SetKnowsRegions(info *storm.SupervisorInfo) { setMeta(info, regionsMeta, "true") }

// KnowsRegions reports whether SetKnowsRegions was called.
func KnowsRegions(info *storm.SupervisorInfo) bool { return info.SchedulerMeta[regionsMeta] != "" }
