// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file keeps the supervisor's entry in the cluster state.

import (
	"cmp"
	"context"
	"path/filepath"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/telemetry/failurelog"
	"github.com/gust-stream/gust/internal/telemetry/rootcause"
	"github.com/gust-stream/gust/supervisor/internal/addresses"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

// publishInfo writes the supervisor's entry at once, for each new session, and every few seconds. Nimbus schedules
// nothing here without it.
func (s *Supervisor) publishInfo(ctx context.Context) error {
	if s.cfg.Resources[memoryResource] <= 0 || s.cfg.Resources[cpuResource] <= 0 || len(s.cfg.Ports) == 0 {
		s.log.Warn("supervisor offers no ports, memory or cpu, so it is not registered",
			zap.Any("resources", s.cfg.Resources), zap.Ints("ports", s.cfg.Ports))
		return nil
	}
	sessions := s.state.Sessions()
	ticker := time.NewTicker(s.cfg.InfoEvery)
	defer ticker.Stop()
	failures := failurelog.New(s.log, "supervisor cannot be registered in the cluster state; workers keep running", "supervisor is registered again")
	own := s.ownAddress()
	leaving := s.leaving
	unrecorded := failurelog.New(s.log, "cannot record the supervisor's address", "the supervisor's address is recorded")
	for {
		info := s.info()
		address, err := own.Changed(ctx)
		unrecorded.Report(err)
		if address != "" {
			cluster.SetAddress(info, address)
		}
		writing, cancel := context.WithTimeout(ctx, s.cfg.InfoEvery)
		err = s.state.SetSupervisor(writing, s.id, info)
		cancel()
		if ctx.Err() != nil {
			return nil
		}
		failures.Report(err)
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		case <-sessions:
		case <-s.board.takenChanged:
		case <-leaving:
			leaving = nil
		}
	}
}

func (s *Supervisor) ownAddress() *addresses.Own {
	own := &addresses.Own{
		Host: s.cfg.Hostname, File: filepath.Join(s.cfg.Layout.Supervisor(), "first-address"), Volatile: s.cfg.InContainer,
		Lookup: addresses.SystemLookup,
	}
	if len(s.cfg.NimbusSeeds) > 0 {
		own.Nimbus = s.cfg.NimbusSeeds[0]
	}
	return own
}

// info returns the current content of the entry.
func (s *Supervisor) info() *storm.SupervisorInfo {
	uptime := int64(time.Since(s.origin).Seconds())
	port := int32(s.serverPort)
	ports := make([]int64, 0, len(s.cfg.Ports))
	for _, p := range s.cfg.Ports {
		ports = append(ports, int64(p))
	}
	info := &storm.SupervisorInfo{
		TimeSecs:      time.Now().Unix(),
		Hostname:      s.cfg.Hostname,
		AssignmentID:  &s.id,
		UsedPorts:     s.board.usedPorts(),
		Meta:          ports,
		SchedulerMeta: s.cfg.SchedulerMeta,
		UptimeSecs:    &uptime,
		Version:       &s.cfg.StormVersion,
		ResourcesMap:  s.cfg.Resources,
		ServerPort:    &port,
	}
	cluster.WithholdPorts(info, s.board.takenPorts())
	if s.cfg.InContainer {
		cluster.SetInContainer(info)
	}
	if s.secret != "" {
		cluster.SetSecretHash(info, s.secret)
	}
	if closed(s.leaving) {
		cluster.SetLeaving(info)
	}
	cluster.SetMaxFrame(info, maxFrame)
	cluster.SetGustVersion(info, cmp.Or(s.cfg.GustVersion, "unknown"))
	cluster.SetKnowsRegions(info)
	if secs := s.cfg.Conf.Int(config.WorkerHeartbeatFrequencySecs, 1); secs > 1 {
		cluster.SetWorkerBeatPeriod(info, secs)
	}
	states, bytes := s.States(), uint64(0)
	for i := range states {
		bytes += states[i].Bytes
	}
	cluster.SetExtraMemory(info, bytes>>20, s.cfg.Conf.Bool(config.GustWorkerTwinEnabled, false))
	if s.isEphemeral() {
		cluster.SetEphemeral(info, len(states) > 0)
	}
	if why := s.groups.Fault(); why != "" {
		cluster.SetLimitsFault(info, rootcause.Abridged(why, monitor.LongestWhy))
	}
	cluster.SetStormObstacles(info, s.cfg.Obstacles)
	if s.cfg.NoJava {
		cluster.SetNoJava(info)
		return info
	}
	cluster.SetStormReleases(info, installedReleases(s.cfg.Conf))
	if s.cfg.State.Dir != "" {
		cluster.SetFieldStateJava(info, s.cfg.JavaVersions)
		cluster.SetFieldStateVersion(info, fieldstate.Version)
	}
	return info
}
