// SPDX-License-Identifier: Apache-2.0

package container

// This file declares the inputs of a worker's command line.

import (
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

// Command is everything that decides a worker's command line and environment. It holds values only; Build reads no disk
// and no environment.
type Command struct {
	Host     Host
	Topology Topology

	// SupervisorID is the assignment id that is passed to the worker. SupervisorPort is the port of the supervisor's Thrift server.
	SupervisorID   string
	SupervisorPort int
	// Port is the slot, WorkerID the fresh id of the worker.
	Port     int
	WorkerID string
	// Resources is what the assignment grants this worker, or nil.
	Resources *storm.WorkerResources
	// Archive is the class-data archive to use, or nil. NoArchive keeps a launcher from finding one.
	Archive   *Archive
	NoArchive bool
	// Program is the executable of a Go worker, or "" for a Java worker.
	Program string
	// StateJar is the JAR of the keyed state provider, or "" for none. A launcher sets it for every Java worker.
	StateJar string
	// MaskingJar is the JAR that keeps passwords out of worker.log, or "" for none. A launcher sets it if the conf has one.
	MaskingJar string
	// MaskedKeys are the keys whose values that JAR masks.
	MaskedKeys []string
	// AddConfDir adds Host.ConfDir to a class path from supervisor.worker.version.classpath.map. A launcher sets it if that has no storm.yaml.
	AddConfDir bool
	// TwinJar is the JAR with the main class of a standby JVM. It is "" for an ordinary worker.
	TwinJar string
	// LateOptions override the conf of a Java worker, in the form of Host.StormOptions. They depend on the moment of its start, so a standby
	// JVM gets them from ReleaseWith.
	LateOptions string
	// Awaited is set if a migration waits for the standby JVM, which then loads at a worker's priority.
	Awaited bool
}

// Host holds the settings common to all workers of a supervisor.
type Host struct {
	// Conf is the supervisor's conf: storm.yaml over the defaults.
	Conf config.Conf
	// Private are the keys of Conf that Java workers do not get, so that components on Go workers do not get them either.
	Private []string
	// JavaHome is the JDK's directory; if empty, java is looked up in the PATH as Storm does without JAVA_HOME.
	JavaHome string
	// JavaVersions has the major version of Java for each entry of gust.worker.java.home.map, and under "" for all other workers.
	JavaVersions map[string]int
	// StormHome is the directory that holds lib-worker or lib-common, extlib, log4j2 and conf.
	StormHome string
	// StormVersion is the version of the jars in StormHome, such as "3.2.0".
	StormVersion string
	// Libraries has the directory with the lib-worker of each release, by version, if StormHome has several. StormVersion is one of them.
	Libraries map[string]string
	// ConfDir is the directory of storm.yaml, on the worker's class path. (A worker of Storm before 2.6 gets a copy of
	// it that adds Intervals; useConfDirCopy makes it.)
	ConfDir string
	// LogDir is storm.log.dir, LocalDir is storm.local.dir, Artifacts is the directory of all workers' artifacts.
	LogDir, LocalDir, Artifacts string
	// Hostname is the name by which other machines reach this one.
	Hostname string
	// Bind is the address that Go workers listen on, or "" for all. Java workers follow it only if it is a loopback address.
	Bind string
	// ExtClassPath is $STORM_EXT_CLASSPATH of the supervisor, may be empty.
	ExtClassPath string
	// StormOptions is what the supervisor's own command line adds to the conf, in the form of -Dstorm.options: key=value
	// pairs, each URL-encoded, joined by commas. StormConfFile is its -Dstorm.conf.file. Both are normally empty.
	StormOptions, StormConfFile string
	// Intervals replace some of Storm's default intervals, in seconds by conf key. The caller leaves out keys that the user
	// set.
	Intervals map[string]int
	// OSName and OSArch are Java's os.name and os.arch, e.g. "Linux" and "amd64"; they name the directory of native
	// libraries inside a topology's resources.
	OSName, OSArch string
}

// Topology holds the settings that come from the topology. Package localizer fills it from the blobs.
type Topology struct {
	// ID is the topology's id.
	ID string
	// Conf is the topology's conf as stormconf.ser holds it.
	Conf config.Conf
	// Version is the Storm version that the topology was submitted with, "" if the topology does not say.
	Version string
	// Owner is the user on whose behalf the worker runs.
	Owner string
	// Dir is the directory of the topology's blobs.
	Dir string
	// Dependencies are the absolute paths of dependency jars and artifacts, in class path order.
	Dependencies []string
	// Links are the names in Dir that the worker's directory gets a link to.
	Links []string
}

// Invocation is what to execute.
type Invocation struct {
	// Path is the executable, Args its arguments without the executable's name.
	Path string
	Args []string
	// Env holds the variables that are added to the supervisor's own.
	Env map[string]string
}
