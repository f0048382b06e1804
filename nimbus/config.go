// SPDX-License-Identifier: Apache-2.0

// The settings of Nimbus, and how they are read from a conf.

package nimbus

import (
	"errors"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"regexp"
	"strconv"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/control/workertoken"
	"github.com/gust-stream/gust/internal/runtimes/pluginhost"
	"github.com/gust-stream/gust/internal/runtimes/stormhome"
	"github.com/gust-stream/gust/localstate"
	"github.com/gust-stream/gust/nimbus/internal/defaultstorm"
	"github.com/gust-stream/gust/nimbus/internal/election"
	"github.com/gust-stream/gust/nimbus/internal/plugins"
	"github.com/gust-stream/gust/nimbus/rates"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/topology"
)

// Config holds the settings of Nimbus. ConfigFrom fills it.
type Config struct {
	// Conf is the daemon's whole conf. It also provides the defaults of every topology's conf.
	Conf config.Conf
	// Host is the name under which clients reach this Nimbus; it should equal the entry in their nimbus.seeds.
	Host string
	// Server holds the address and the limits of the Thrift server. With port 0 the system chooses.
	Server rpc.Config
	// TLS holds the same for the TLS server, or is nil if there is none.
	TLS *rpc.Config
	// TLSOnly keeps the port of Server closed if there is a TLS server.
	TLSOnly bool
	// LocalDir is the absolute path of storm.local.dir, which holds the inbox and the history.
	LocalDir string
	// ConfDir is the directory of storm.yaml, which may also hold user-resource-pools.yaml. It may be "".
	ConfDir string
	// StormHome has the libraries on which Java plug-ins run. It may be "" if the conf names none.
	StormHome string
	// User is the operating system user, who owns the new topologies of unauthenticated submitters.
	User string
	// CertificateUser extracts the user from the common name of a client certificate, as its first non-empty group. It may be nil.
	CertificateUser *regexp.Regexp
	// Version is the Storm release that this Nimbus reports.
	Version string
	// Releases are the versions in its Storm home, from the newest down. There are none if it has no home.
	Releases []string
	// GustVersion is the version of this program.
	GustVersion string
	// AwaitSessions makes a standby wait until the ZooKeeper session of a leader on a lost machine has expired. It is for an operator who
	// has chosen that timeout.
	AwaitSessions bool
	// NoJava is true if this machine cannot start Java workers. It is assumed of supervisors too, until one registers.
	NoJava    bool
	Scheduler scheduler.Kind
	// Blacklist determines when supervisors are excluded from scheduling.
	Blacklist scheduler.BlacklistLimits
	// EnforceACL enables the access lists of blobs.
	EnforceACL bool

	// Detection is the silence after which a supervisor whose workers are silent too is lost.
	Detection time.Duration
	// TaskTimeout is the silence after which an executor is dead.
	TaskTimeout time.Duration
	// LaunchTimeout is how long an executor may take until its first heartbeat.
	LaunchTimeout time.Duration
	// RecoveryTimeout is how long after a takeover the executors of a registered supervisor count as alive without a heartbeat.
	RecoveryTimeout time.Duration
	// StragglersEvery is the time between two checks for stragglers.
	StragglersEvery time.Duration
	// HistoryEvery is the time between two points of a history of rates; 0 keeps none.
	HistoryEvery time.Duration
	// MonitorEvery is the time between two periodic scheduling passes.
	MonitorEvery time.Duration
	// InboxEvery is the interval between cleanups of the inbox, and InboxKeep is the age at which a JAR is removed.
	InboxEvery, InboxKeep time.Duration
	// SessionTimeout ends uploads, downloads and listings that their clients have abandoned.
	SessionTimeout time.Duration
	// BlobDelay is the least time between a topology's end and the removal of its blobs.
	BlobDelay time.Duration
	// HistoryKeep is how long killed topologies stay in the history.
	HistoryKeep time.Duration
	// Site holds this site's name and peers. GatewayPorts holds the first and last of the gateway's ports for workers.
	Site         sites.Config
	GatewayPorts [2]int

	// plugins are the Java classes that the conf names and gust does not have.
	plugins []pluginhost.Plugin
	clients clients
	// tokens verifies worker tokens, or is nil. tokenLifetime is 0 if Nimbus issues none.
	tokens        *workertoken.Verifier
	tokenLifetime time.Duration
}

// sessionTimeout is the default of nimbus.file.copy.expiration.secs.
const sessionTimeout = 600

// ConfigFrom reads the settings from a conf. Relative directories are resolved against stormHome, and stormVersion is the release that
// the conf's defaults come from. listen is the address that the Thrift port binds to, or "" for all.
func ConfigFrom(conf config.Conf, stormHome, stormVersion, listen string) (Config, error) {
	kind, _ := scheduler.ParseKind(conf.String(config.StormScheduler, "")) // A scheduler that gust does not have is one of the plug-ins.
	hosted, err := plugins.Named(conf)
	_, err2 := config.ParseStragglerPolicy(conf[config.GustStragglerPolicy])
	servers, err3 := readThriftPorts(conf, listen)
	site, err4 := sites.ConfigFrom(conf)
	ports, err5 := gatewayPorts(conf)
	named, err6 := certificateUser(conf)
	tokenLifetime, err7 := workertoken.Lifetime(conf)
	if err := errors.Join(err, err2, err3, err4, err5, err6, err7, config.Unsupported(conf, config.DaemonNimbus), checkSchedulerConf(conf)); err != nil {
		return Config{}, fmt.Errorf("nimbus: %w", err)
	}
	dir, err := filepath.Abs(config.LocalDir(conf, stormHome))
	if err != nil {
		return Config{}, fmt.Errorf("nimbus: %s: %w", config.StormLocalDir, err)
	}
	host, err := config.Hostname(conf)
	if err != nil {
		return Config{}, fmt.Errorf("nimbus: %w", err)
	}
	secs := func(key string, def int64) time.Duration { return time.Duration(conf.Int(key, def)) * time.Second }
	limits := scheduler.DefaultBlacklistLimits()
	limits.Faults = int(conf.Int(config.BlacklistSchedulerToleranceCount, int64(limits.Faults)))
	limits.Window = conf.Int(config.BlacklistSchedulerToleranceTimeSecs, limits.Window)
	limits.Resume = conf.Int(config.BlacklistSchedulerResumeTimeSecs, limits.Resume)
	limits.BadSlots = conf.Bool(config.BlacklistSchedulerAssumeSupervisorBadBasedOnBadSlot, limits.BadSlots)
	cfg := Config{
		Conf:            conf,
		Host:            host,
		LocalDir:        dir,
		User:            processUser(),
		TLS:             servers.tls,
		TLSOnly:         servers.only,
		clients:         servers.clients,
		tokens:          servers.tokens,
		tokenLifetime:   tokenLifetime,
		Version:         stormVersion,
		Releases:        releasesOf(stormHome, stormVersion),
		Server:          servers.plain,
		CertificateUser: named,
		StormHome:       stormHome,
		plugins:         hosted,
		Site:            site,
		GatewayPorts:    ports,
		Scheduler:       kind,
		Blacklist:       limits,
		EnforceACL:      conf.Bool(config.StormBlobstoreAclValidationEnabled, false),
		Detection:       secs(config.GustNimbusDetectionTimeoutSecs, 5),
		TaskTimeout:     secs(config.NimbusTaskTimeoutSecs, 30),
		LaunchTimeout:   secs(config.NimbusTaskLaunchSecs, 120),
		RecoveryTimeout: secs(config.SupervisorWorkerHeartbeatsMaxTimeoutSecs, 600),
		StragglersEvery: 10 * time.Second,
		HistoryEvery:    secs(config.GustNimbusHistorySecs, 3600) / rates.Points,
		MonitorEvery:    secs(config.NimbusMonitorFreqSecs, 10),
		InboxEvery:      secs(config.NimbusCleanupInboxFreqSecs, 600),
		InboxKeep:       secs(config.NimbusInboxJarExpirationSecs, 3600),
		SessionTimeout:  secs(config.NimbusFileCopyExpirationSecs, sessionTimeout),
		BlobDelay:       time.Duration(conf.Int(config.NimbusTopologyBlobstoreDeletionDelayMs, 300_000)) * time.Millisecond,
		HistoryKeep:     time.Duration(conf.Int(config.LogviewerCleanupAgeMins, 10080)) * time.Minute,
	}
	_, err = cfg.gate(cfg.accessPlugins(), nil, nil, nil)
	if err := errors.Join(err, cfg.storms().Check()); err != nil {
		return Config{}, fmt.Errorf("nimbus: %w", err)
	}
	return cfg, nil
}

// processUser returns the name of the user that runs this process. Supervisors use a topology's owner as a directory name, so the
// numeric uid stands in where the user has no name, as in a container with an arbitrary uid, or its name is not a valid directory
// name.
func processUser() string {
	if u, err := user.Current(); err == nil && localstate.CheckName("user", u.Username) == nil {
		return u.Username
	}
	return strconv.Itoa(os.Getuid())
}

func gatewayPorts(conf config.Conf) (ports [2]int, err error) {
	if p := conf.Ints(config.GustGatewayPorts); len(p) == 2 && 0 < p[0] && p[0] <= p[1] && p[1] < 1<<16 {
		return [2]int{int(p[0]), int(p[1])}, nil
	}
	if conf.Has(config.GustSiteName) {
		err = fmt.Errorf("%s takes a first and a last port, not %v", config.GustGatewayPorts, conf[config.GustGatewayPorts])
	}
	return ports, err
}

// checkSchedulerConf refuses settings of the resource-aware scheduler that Nimbus could not carry out.
func checkSchedulerConf(conf config.Conf) error {
	if !topology.ResourceAware(conf) {
		return nil
	}
	_, err := scheduler.PoolsFrom(conf)
	return err
}

// lostAfter returns election.Deps.LostAfter.
func (c *Config) lostAfter() time.Duration {
	if c.AwaitSessions {
		return 0
	}
	return election.DefaultLostAfter
}

// releasesOf returns Config.Releases.
func releasesOf(home, version string) []string {
	if releases := stormhome.Releases(home); releases != nil || home == "" {
		return releases
	}
	return []string{version}
}

// storms returns the settings from which the cluster's default Storm follows.
func (c *Config) storms() defaultstorm.Config {
	return defaultstorm.Config{Conf: c.Conf, Releases: c.Releases, Version: c.Version}
}
