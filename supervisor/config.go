// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file defines a supervisor's settings, and reads them from a conf.

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/sys/osuser"
	"github.com/gust-stream/gust/localstate"
	"github.com/gust-stream/gust/stateapi/server"
	"github.com/gust-stream/gust/supervisor/internal/cgroup"
	"github.com/gust-stream/gust/supervisor/localizer"
	"github.com/gust-stream/gust/supervisor/slot"
	"github.com/gust-stream/gust/thrift/storm"
)

// Config holds a supervisor's settings. FromConf fills it; the fields may be changed before New.
type Config struct {
	// Conf is the supervisor's whole conf; workers' command lines and limits come from it.
	Conf config.Conf
	// StormHome is the Storm installation that workers run from, and StormVersion is the version of its jars. ConfDir is
	// the directory of storm.yaml, which goes on the workers' class path.
	StormHome, StormVersion, ConfDir string
	// GustVersion is the version of this program, which the supervisor's registration shows.
	GustVersion string
	// ConfFile is the absolute path of the file that was read in place of storm.yaml, "" if there is none. Java workers read it too.
	ConfFile string
	// Layout gives the paths of the supervisor's files. LogDir is storm.log.dir.
	Layout localstate.Layout
	LogDir string
	// JavaHome is the workers' JDK. If it is "", java is taken from the PATH. ExtClassPath is added to their class path, and Environ is the
	// environment that they inherit.
	JavaHome, ExtClassPath string
	Environ                []string
	// Users lists the accounts that workers may run as; each runs as its topology's owner. If it is nil, workers run as
	// this process's user.
	Users osuser.Users
	// CacheDir is the cache directory of this supervisor's user, "" if there is none.
	CacheDir string
	// GoWorker is the program of Go workers, unless a topology brings its own.
	GoWorker string
	// Overrides are the keys set on the supervisor's command line. They are passed on the workers' command lines, which
	// all users of the machine can read, so they must not hold secrets.
	Overrides config.Conf
	// Private are the keys of Conf that no component gets: those of storm-cluster-auth.yaml, and secrets from the command line.
	Private []string
	// WorkerStores take the place of the same keys of Conf for Go workers.
	WorkerStores config.Conf
	// NoJava is set if Java workers cannot start here. It is reported to Nimbus, which then places them elsewhere.
	NoJava bool
	// JavaVersions has the major version of Java for each entry of gust.worker.java.home.map, and under "" for all other workers.
	JavaVersions map[string]int
	// Obstacles says why the Java workers of a release cannot start here, by version. It is reported to Nimbus too.
	Obstacles map[string]string
	// Libraries has the directory of each release of a Storm home with several, by version.
	Libraries map[string]string
	// Intervals replace some of Storm's default intervals for workers. The values are seconds, by conf key.
	Intervals map[string]int

	// Hostname is the name by which other machines reach this one.
	Hostname string
	// BindHost is the address that the Thrift server and Go workers listen on; "" is all. ThriftPort 0 takes a free port.
	BindHost   string
	ThriftPort int
	// ThriftThreads bounds the Thrift server's concurrent calls, and MaxFrame the bytes in one frame.
	ThriftThreads, MaxFrame int

	// Ports are the slots, in the order of the conf.
	Ports []int
	// Resources is what this machine offers, by Storm's normalized names.
	Resources map[string]float64
	// SchedulerMeta is passed on to the scheduler; nil when none is configured.
	SchedulerMeta map[string]string

	// NimbusSeeds are the hosts that are asked for the leader, NimbusPort is where they listen, NimbusMaxFrame bounds a
	// frame to and from them in bytes.
	NimbusSeeds    []string
	NimbusPort     int
	NimbusMaxFrame int

	// InfoEvery, PollEvery, BeatEvery and ProfileEvery are the intervals for writing the supervisor's entry, polling
	// assignments, reporting heartbeats and polling profile requests.
	InfoEvery, PollEvery, BeatEvery, ProfileEvery time.Duration

	// StartTimeout is the longest time to a worker's first heartbeat, WorkerTimeout that between two heartbeats; both are
	// raised by a topology's own timeout.
	StartTimeout, WorkerTimeout time.Duration
	// Slot holds the timeouts and delays of the slots.
	Slot slot.Config

	// Health configures the health checks of this machine.
	Health Health

	// State says where keyed state is kept; the zero value keeps none.
	State server.MachineConfig
	// Copies configures the replication of keyed state.
	Copies ReplicationConfig

	// Enabled is false when no worker may be launched here (supervisor.enable).
	Enabled bool
	// KillWorkersOnStop ends all workers when Run ends. Storm leaves them to the next supervisor.
	KillWorkersOnStop bool
	// InContainer is true if the workers end with the supervisor, and its address may change with each start.
	InContainer bool
}

// Health says how a machine is checked: every executable file in Dir is run, and one that does not exit with 0 is a
// fault. The zero value checks nothing.
type Health struct {
	Dir           string
	Every         time.Duration
	Timeout       time.Duration // for each script
	FailOnTimeout bool
}

// FromConf reads a supervisor's settings from a conf and from the sources that config.Load reports. The error names
// every invalid key.
func FromConf(conf config.Conf, src config.Sources) (Config, error) {
	var faults []error
	hostname, err := config.Hostname(conf)
	self, err2 := os.Executable()
	cache, _ := os.UserCacheDir() // a user without a home has none
	users, err3 := workerUsers(conf, os.Geteuid())
	confFile, err4 := namedConfFile(src)
	confDir, err5 := absoluteOrEmpty(src.ConfDir) // a worker has another working directory
	localDir, err6 := absoluteOrEmpty(config.LocalDir(conf, src.StormHome))
	faults = append(faults, err, err2, err3, err4, err5, err6)
	secs := func(key string, def int64) time.Duration { return time.Duration(conf.Int(key, def)) * time.Second }
	cfg := Config{
		Conf: conf, StormHome: src.StormHome, StormVersion: src.StormVersion, ConfDir: confDir, ConfFile: confFile,
		Libraries: libraries(src.StormHome),
		Layout: localstate.Layout{
			Local: localDir, Artifacts: config.ArtifactsDir(conf, src.StormHome),
		},
		LogDir:   config.LogDir(conf, src.StormHome),
		JavaHome: os.Getenv("JAVA_HOME"), ExtClassPath: os.Getenv("STORM_EXT_CLASSPATH"), Environ: workersEnviron(conf, self),
		GoWorker: self, CacheDir: cache, Users: users,
		Hostname: hostname,

		ThriftPort:    int(conf.Int(config.SupervisorThriftPort, 6628)),
		ThriftThreads: int(conf.Int(config.SupervisorThriftThreads, 16)),
		MaxFrame:      int(conf.Int(config.SupervisorThriftMaxBufferSize, 1<<20)),

		Resources:     resources(conf),
		SchedulerMeta: schedulerMeta(conf),

		NimbusSeeds:    conf.Strings(config.NimbusSeeds),
		NimbusPort:     int(conf.Int(config.NimbusThriftPort, 6627)),
		NimbusMaxFrame: int(conf.Int(config.NimbusThriftMaxBufferSize, 1<<20)),

		InfoEvery:    secs(config.SupervisorHeartbeatFrequencySecs, 5),
		PollEvery:    10 * time.Second,
		BeatEvery:    min(time.Second, secs(config.GustNimbusDetectionTimeoutSecs, 5)/4), // tolerates a late and a lost report
		ProfileEvery: 3 * time.Second,

		StartTimeout:  secs(config.SupervisorWorkerStartTimeoutSecs, 120),
		WorkerTimeout: secs(config.SupervisorWorkerTimeoutSecs, 30),
		Slot:          slot.DefaultConfig(),

		Health: Health{
			Dir:           conf.String(config.StormHealthCheckDir, ""),
			Every:         30 * time.Second,
			Timeout:       time.Duration(conf.Int(config.StormHealthCheckTimeoutMs, 5000)) * time.Millisecond,
			FailOnTimeout: conf.Bool(config.StormHealthCheckFailOnTimeouts, true),
		},
		Enabled:      conf.Bool(config.SupervisorEnable, true),
		Overrides:    config.Conf{},
		Private:      privateKeys(src),
		WorkerStores: workerStores(src),
		Intervals:    map[string]int{},
	}
	copies, replicationErr := replicationConfig(conf)
	cfg.State, cfg.Copies, faults = stateConfig(conf, cfg.Layout), copies, append(faults, replicationErr)
	for key, secs := range intervals() {
		if from := src.Of[key]; from == "" || from == "defaults" {
			cfg.Intervals[key] = secs
		}
	}
	for key, from := range src.Of {
		if from == "override" && !strings.HasPrefix(key, "gust.") && !config.IsSecret(key) {
			cfg.Overrides[key] = conf[key]
		}
	}
	if config.LeavesZookeeperNamesToGust(conf, src) {
		cfg.Overrides[config.StormZookeeperSslHostnameVerification] = true // A Java worker reads Storm's defaults itself.
	}
	cfg.Slot.KillGrace = secs(config.SupervisorWorkerShutdownSleepSecs, 3)
	cfg.Health.Dir = healthDir(cfg.Health.Dir, src.StormHome)
	for _, port := range conf.Ints(config.SupervisorSlotsPorts) {
		if port < 1 || port > 65535 {
			faults = append(faults, fmt.Errorf("conf key %s: %d is not a port", config.SupervisorSlotsPorts, port))
			continue
		}
		cfg.Ports = append(cfg.Ports, int(port))
	}
	return cfg, errors.Join(append(faults, cfg.check())...)
}

// intervals returns the intervals that are shorter than in Storm: refreshing the addresses of their peers, and reporting
// statistics, which the UI shows and Nimbus uses to find stragglers. Statistics get half of the 10 s within which a number should
// reach the screen.
func intervals() map[string]int {
	return map[string]int{config.TaskRefreshPollSecs: 1, config.ExecutorMetricsFrequencySecs: 5}
}

// check returns an error that lists every invalid setting.
func (c Config) check() error {
	var faults []error
	need := func(ok bool, format string, args ...any) {
		if !ok {
			faults = append(faults, fmt.Errorf(format, args...))
		}
	}
	need(len(c.NimbusSeeds) > 0, "conf key %s: no host is named", config.NimbusSeeds)
	need(c.NimbusPort > 0 && c.NimbusPort < 65536, "conf key %s: %d is not a port", config.NimbusThriftPort, c.NimbusPort)
	need(c.ThriftPort >= 0 && c.ThriftPort < 65536, "conf key %s: %d is not a port", config.SupervisorThriftPort, c.ThriftPort)
	need(c.Copies.Port >= 0 && c.Copies.Port < 65536, "conf key %s: %d is not a port", config.GustStatePeersPort, c.Copies.Port)
	need(c.InfoEvery > 0, "conf key %s: must be above 0", config.SupervisorHeartbeatFrequencySecs)
	need(c.WorkerTimeout > 0, "conf key %s: must be above 0", config.SupervisorWorkerTimeoutSecs)
	need(c.Slot.KillGrace >= 0, "conf key %s: must not be below 0", config.SupervisorWorkerShutdownSleepSecs)
	seen := map[int]bool{}
	for _, port := range c.Ports {
		need(!seen[port], "conf key %s: %d is there twice", config.SupervisorSlotsPorts, port)
		seen[port] = true
	}
	need(c.Conf.String(config.NimbusAuthorizer, "") == "" || c.Conf.String(config.SupervisorAuthorizer, "") != "",
		"conf key %[1]s must be set because %[2]s is, as in Storm. A supervisor serves every Thrift client; to accept that, set %[1]s to "+
			"org.apache.storm.security.auth.authorizer.NoopAuthorizer", config.SupervisorAuthorizer, config.NimbusAuthorizer)
	return errors.Join(faults...)
}

// limits returns the heartbeat timeouts of a worker, which the topology's own timeout can raise, and whether it gets a warm
// standby JVM. Either the supervisor's or the topology's conf can ask for one. A Go worker gets none, because it starts
// faster than a standby JVM takes over.
func (c Config) limits(t *localizer.Topology, a *storm.LocalAssignment) slot.Limits {
	beat := max(c.WorkerTimeout, time.Duration(t.Conf.Int(config.TopologyWorkerTimeoutSecs, 0))*time.Second)
	standby := c.Conf.Bool(config.GustWorkerTwinEnabled, false) || t.Conf.Bool(config.GustWorkerTwinEnabled, false)
	program, err := c.program(t, a)
	java := program == "" && err == nil
	return slot.Limits{FirstHeartbeat: max(c.StartTimeout, beat), Heartbeat: beat, Twin: standby && java, Java: java, Follows: program != ""}
}

// resources returns the machine's capacity, under the normalized names that schedulers use.
func resources(conf config.Conf) map[string]float64 {
	offer := map[string]float64{}
	for name := range conf.Map(config.SupervisorResourcesMap) {
		offer[normalName(name)] = config.Conf(conf.Map(config.SupervisorResourcesMap)).Float(name, 0)
	}
	offer[memoryResource] = conf.Float(config.SupervisorMemoryCapacityMb, 4096)
	offer[cpuResource] = conf.Float(config.SupervisorCpuCapacity, 400)
	return offer
}

const (
	memoryResource = "memory.mb"
	cpuResource    = "cpu.pcore.percent"
)

func normalName(name string) string {
	switch name {
	case config.SupervisorMemoryCapacityMb:
		return memoryResource
	case config.SupervisorCpuCapacity:
		return cpuResource
	}
	return name
}

func schedulerMeta(conf config.Conf) map[string]string {
	meta := config.Conf(conf.Map(config.SupervisorSchedulerMeta))
	if meta == nil {
		return nil
	}
	texts := make(map[string]string, len(meta))
	for key := range meta {
		texts[key] = meta.String(key, "")
	}
	return texts
}

// CheckLimits names each setting of workers' resource limits that would have no effect, on a line of its own. A supervisor starts in spite
// of them. It does not check the control groups of this machine.
func CheckLimits(conf config.Conf) error { return cgroup.CheckConf(conf) }
