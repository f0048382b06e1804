// SPDX-License-Identifier: Apache-2.0

// The wiring of the parts under internal/. A new background job is added to all three functions of this file; see DESIGN.md.

package nimbus

import (
	"context"
	"net/netip"
	"path/filepath"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/state/discovery"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/nimbus/internal/admission"
	"github.com/gust-stream/gust/nimbus/internal/autoscaling"
	"github.com/gust-stream/gust/nimbus/internal/blobsync"
	"github.com/gust-stream/gust/nimbus/internal/catalog"
	"github.com/gust-stream/gust/nimbus/internal/cleanup"
	"github.com/gust-stream/gust/nimbus/internal/credentials"
	"github.com/gust-stream/gust/nimbus/internal/defaultstorm"
	"github.com/gust-stream/gust/nimbus/internal/drain"
	"github.com/gust-stream/gust/nimbus/internal/election"
	"github.com/gust-stream/gust/nimbus/internal/engines"
	"github.com/gust-stream/gust/nimbus/internal/eventlog"
	"github.com/gust-stream/gust/nimbus/internal/failure"
	"github.com/gust-stream/gust/nimbus/internal/health"
	"github.com/gust-stream/gust/nimbus/internal/migration"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/internal/patience"
	"github.com/gust-stream/gust/nimbus/internal/plugins"
	"github.com/gust-stream/gust/nimbus/internal/replication"
	"github.com/gust-stream/gust/nimbus/internal/rollout"
	"github.com/gust-stream/gust/nimbus/internal/scaleout"
	"github.com/gust-stream/gust/nimbus/internal/scheduling"
	"github.com/gust-stream/gust/nimbus/internal/sitecoord"
	"github.com/gust-stream/gust/nimbus/internal/states"
	"github.com/gust-stream/gust/nimbus/internal/statistics"
	"github.com/gust-stream/gust/nimbus/internal/summary"
	"github.com/gust-stream/gust/nimbus/internal/taps"
)

// createParts creates each part with its settings.
func (n *Nimbus) createParts() {
	cfg := &n.cfg
	n.model = model.New(cfg.Site.Name)
	n.events = eventlog.New(n.cluster, n.log)
	n.election = election.New()
	n.detector = failure.New(failure.Config{
		Detection: cfg.Detection, LaunchTimeout: cfg.LaunchTimeout, RecoveryTimeout: cfg.RecoveryTimeout,
		TaskTimeout: cfg.TaskTimeout, Supervisors: cfg.clients.supervisors,
	}, n.started)
	n.patience = patience.New(patience.Config{Conf: cfg.Conf, Sources: config.Sources{StormHome: cfg.StormHome, StormVersion: cfg.Version}})
	n.scheduling = scheduling.New(scheduling.Config{
		Blacklist: cfg.Blacklist, Conf: cfg.Conf, LocalDir: cfg.LocalDir, MonitorEvery: cfg.MonitorEvery,
		Scheduler: cfg.Scheduler, ConfDir: cfg.ConfDir, Site: cfg.Site, Directory: n.peers, Supervisors: cfg.clients.supervisors,
	}, n.started, n.log)
	n.replication = replication.New(replication.Config{
		Conf: cfg.Conf, Detection: cfg.Detection, ListenAddr: cfg.Server.Addr, SiteName: cfg.Site.Name, TaskTimeout: cfg.TaskTimeout,
		Register: filepath.Join(cfg.LocalDir, "nimbus", "state-holders.json"),
	})
	n.stateCalls = states.New(states.Config{Site: cfg.Site.Name, Supervisors: cfg.clients.supervisors})
	n.migration = migration.New(migration.Config{Conf: cfg.Conf, StragglersEvery: cfg.StragglersEvery})
	n.rollout = rollout.New(rollout.Config{Conf: cfg.Conf, Supervisors: cfg.clients.supervisors})
	n.drain = drain.New(drain.Config{Conf: cfg.Conf, GustVersion: cfg.GustVersion})
	n.multisite = sitecoord.New(sitecoord.Config{
		Conf: cfg.Conf, GatewayPorts: cfg.GatewayPorts, Host: cfg.Host, Site: cfg.Site, Directory: n.peers,
	})
	n.scaleout = scaleout.New()
	n.autoscaling = autoscaling.New()
	n.taps = &taps.Service{Model: n.model, Find: n.named, Key: n.states.Key, Secure: cfg.clients.supervisors.Config}
	n.plugins = plugins.New(cfg.pluginHost(), n.log)
	n.admission = &admission.Checker{Conf: cfg.Conf, Version: cfg.Version, NoHome: cfg.StormHome == "", Plugins: n.plugins}
	n.engines = &engines.Chooser{Version: cfg.Version, NoJava: cfg.NoJava, Conf: cfg.Conf, Model: n.model, Blobs: n.blobs, Log: n.log}
	n.defaultStorm = &defaultstorm.Keeper{Config: cfg.storms(), Model: n.model, Nodes: n.cluster.Nodes(), Events: n.events, Log: n.log}
	n.credentials = credentials.New(credentials.Config{
		TokenLifetime: cfg.tokenLifetime, Format: cluster.FormatOf(cfg.Conf),
		RenewEvery: time.Duration(max(cfg.Conf.Int(config.NimbusCredentialRenewersFreqSecs, 600), 1)) * time.Second,
	})
	n.statistics = statistics.New(statistics.Config{Conf: cfg.Conf})
	n.health = health.New(health.Config{
		Conf: cfg.Conf, Detection: cfg.Detection, HistoryEvery: cfg.HistoryEvery, Site: cfg.Site, Directory: n.peers,
		Dirs: []string{cfg.LocalDir, config.BlobRoot(cfg.Conf, cfg.StormHome)},
	}, n.started)
	n.catalog = catalog.New(catalog.Config{MonitorEvery: cfg.MonitorEvery})
	n.blobsync = blobsync.New(blobsync.Config{
		Seeds: len(cfg.Conf.Strings(config.NimbusSeeds)), SyncEvery: time.Duration(cfg.Conf.Int(config.NimbusCodeSyncFreqSecs, 120)) * time.Second,
		Nimbuses: cfg.clients.nimbuses, ConflictDir: filepath.Join(cfg.LocalDir, "blob-conflicts"),
	})
	n.summaries = &summary.Builder{Conf: cfg.Conf, Model: n.model, Blobs: n.blobsync, Now: n.now}
	n.cleaner = cleanup.New(cleanup.Config{
		BlobDelay: cfg.BlobDelay, HistoryKeep: cfg.HistoryKeep, InboxEvery: cfg.InboxEvery, InboxKeep: cfg.InboxKeep,
		MonitorEvery: cfg.MonitorEvery, UnlistedKeep: time.Duration(cfg.Conf.Int(config.GustStateRetainSecs, 0)) * time.Second,
	})
}

// connectParts gives each part its collaborators. This is a second step because some parts call each other.
func (n *Nimbus) connectParts() {
	sites := sitestore.New(n.cluster)
	self := func() cluster.NimbusID { return n.self }
	versioned := cluster.Versioned{State: n.cluster, Version: n.cfg.GustVersion}
	n.election.Deps = election.Deps{
		Model: n.model, Store: versioned, Blobs: n.blobsync, Events: n.events, Scheduling: n.scheduling, Log: n.log, Self: self,
		Summary: n.ownEntry, TakeOver: n.takeOver, ProbeTLS: n.cfg.tlsOnly(),
		LostAfter: n.cfg.lostAfter(),
	}
	n.detector.Deps = failure.Deps{
		Model: n.model, Events: n.events, Leader: n.election, Replication: n.replication, Scheduling: n.scheduling, Log: n.log,
		Now: n.now, Isolated: n.election.StepAside,
		ReadSupervisors: n.scheduling.ReadSupervisors, Patience: n.patience,
	}
	n.scheduling.Deps = scheduling.Deps{
		Model: n.model, Store: n.cluster, Detector: n.detector, Events: n.events, Health: n.health, Leader: n.election,
		Migration: n.migration, MultiSite: n.multisite, Replication: n.replication, Log: n.log, Now: n.now,
		ApplyOverrides: n.applyOverrides, Overridden: n.overridden,
	}
	if n.plugins.Schedules() {
		n.scheduling.Plugin = n.plugins
	}
	if n.plugins.MapsRacks() {
		n.scheduling.Racks = n.plugins
	}
	n.plugins.Deps = plugins.Deps{Events: n.events, Leader: n.election, Scheduling: n.scheduling, Log: n.log, Now: n.now, Summary: n.summaries.Cluster}
	n.replication.Deps = replication.Deps{
		Model: n.model, Detector: n.detector, Events: n.events, Leader: n.election, Migration: n.migration, Scheduling: n.scheduling,
		Drains: n.drain, Sites: sites, States: n.states, Statistics: n.statistics, Log: n.log, Now: n.now,
	}
	n.stateCalls.Deps = states.Deps{
		Model: n.model, Store: n.states, Leader: n.election, Replication: n.replication, CheckName: admission.CheckName, Submitter: owners{n}.submitter,
		Cluster: n.cluster, Sites: sites, Gateway: n.multisite, PartOwner: owners{n}.defaultOwner, Halts: n.statistics, ClusterFor: n.clusterFor,
		Refuse: func(ctx context.Context, operation string, scope relay.Scope, why error) error {
			return n.guard.RecordStates(ctx, operation, scope, why)
		},
		Allows: func(ctx context.Context, scope relay.Scope, running *model.Topology) bool {
			return n.guard.AllowsStates(ctx, scope, running)
		},
		Authorize: func(ctx context.Context, operation string, scope relay.Scope, running *model.Topology) error {
			return n.guard.CheckStates(ctx, operation, scope, running)
		},
	}
	n.migration.Deps = migration.Deps{
		Model: n.model, Store: n.cluster, Detector: n.detector, Events: n.events, Leader: n.election, Replication: n.replication,
		Scheduling: n.scheduling, Statistics: n.statistics, Log: n.log, Now: n.now, Find: n.named,
	}
	n.rollout.Deps = rollout.Deps{
		Model: n.model, Store: n.cluster, Blobs: n.blobs, Catalog: n.catalog, Credentials: n.credentials, Detector: n.detector, Events: n.events,
		Intake: intake{n}, Leader: n.election, Replication: n.replication, Scheduling: n.scheduling, Statistics: n.statistics, Log: n.log, Now: n.now,
		States: n.stateCalls.Own(), MultiSite: n.multisite, Sites: sites,
	}
	n.drain.Deps = drain.Deps{
		Model: n.model, Store: versioned, Detector: n.detector, Events: n.events, Leader: n.election, Migration: n.migration,
		Replication: n.replication, Scheduling: n.scheduling, Statistics: n.statistics, Log: n.log, Now: n.now, Caller: intake{n}.Caller,
	}
	n.multisite.Deps = sitecoord.Deps{
		Model: n.model, Store: n.cluster, Blobs: n.blobs, Catalog: n.catalog, Events: n.events, Leader: n.election,
		Replication: n.replication, Scheduling: n.scheduling, Sites: sites, Statistics: n.statistics, Log: n.log, Now: n.now,
		Intake: siteIntake{n}, Health: n.health,
	}
	n.scaleout.Deps = scaleout.Deps{
		Model: n.model, Store: n.cluster, Events: n.events, Leader: n.election, Replication: n.replication, Log: n.log, Now: n.now,
		Find: n.named,
	}
	n.autoscaling.Deps = autoscaling.Deps{
		Model: n.model, Store: n.cluster, Events: n.events, Health: n.health, Leader: n.election, Rollout: n.rollout, Log: n.log, Now: n.now,
		Conf: n.cfg.Conf, Find: n.named, Caller: intake{n}.Caller, Rebalance: n.Rebalance, Replication: n.replication,
	}
	n.credentials.Deps = credentials.Deps{
		Model: n.model, Store: n.cluster, Leader: n.election, Plugins: n.plugins, MultiSite: n.multisite, Log: n.log, Now: n.now,
	}
	n.statistics.Deps = statistics.Deps{Model: n.model, Store: n.cluster, Sites: sites, Log: n.log}
	n.health.Deps = health.Deps{
		Refused:   func() []netip.Addr { return refusedBy(n.server, n.tls) },
		StepAside: n.election.StepAside,
		Model:     n.model, Store: n.cluster, Detector: n.detector, Events: n.events, Leader: n.election, Replication: n.replication,
		Drains: n.drain, Plugins: n.plugins, Blobs: n.blobsync, Sites: sites, Statistics: n.statistics, Log: n.log, Now: n.now, Self: self,
		Rollout: n.rollout, Scheduling: n.scheduling,
	}
	n.connectStorage(self)
}

// connectStorage is connectParts for the parts that store, read and delete blobs.
func (n *Nimbus) connectStorage(self func() cluster.NimbusID) {
	n.catalog.Deps = catalog.Deps{Model: n.model, Store: n.cluster, Blobs: n.blobs, Log: n.log, Self: self, Unregistered: n.blobsync.Recheck}
	n.blobsync.Deps = blobsync.Deps{
		Model: n.model, Store: n.cluster, Blobs: n.blobs, Catalog: n.catalog, Leader: n.election, Log: n.log, Self: self,
	}
	n.patience.Deps = patience.Deps{
		Model: n.model, Blobs: n.blobs, Detector: n.detector, Leader: n.election, Replication: n.replication, Log: n.log, Now: n.now,
		Discover: discovery.Discover,
	}
	n.cleaner.Deps = cleanup.Deps{
		Model: n.model, Store: n.cluster, Blobs: n.blobs, Catalog: n.catalog, History: n.history, Inbox: n.inbox, Leader: n.election,
		Replication: n.replication, States: n.states, Statistics: n.statistics, Log: n.log, Now: n.now,
		ExpireTransfers: func() { n.transfers.expire(n.now()) }, MayDelete: n.userMayDelete,
	}
}

// job is something that runs in the background for as long as Nimbus does. Run blocks until ctx ends, and an error from it stops Nimbus.
type job interface {
	Run(ctx context.Context) error
}

// jobs returns everything that Run starts. Jobs also run on a Nimbus that is not the leader, so a job that makes decisions
// for the cluster checks that first. The catalog's job touches only local files, and the event log's only stores what others have queued,
// so neither checks.
func (n *Nimbus) jobs() []job {
	jobs := []job{
		n.election,
		n.scheduling,
		n.detector,
		n.patience,
		n.replication,
		n.multisite,
		n.peers,
		n.cleaner,
		n.catalog,
		n.blobsync,
		n.events,
		n.migration,
		n.rollout,
		n.drain,
		n.health,
		n.scaleout,
		n.autoscaling,
	}
	if !n.cfg.tlsOnly() {
		jobs = append(jobs, n.server)
	}
	if n.tls != nil {
		jobs = append(jobs, n.tls)
	}
	if n.credentials.Needed() {
		jobs = append(jobs, n.credentials)
	}
	return jobs
}
