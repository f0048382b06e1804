// SPDX-License-Identifier: Apache-2.0

// This file has a stand-in for a supervisor and its workers. It makes their calls to Nimbus and their writes to the cluster state, at
// their default rates, and runs nothing.

package standin

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"sync"
	"time"

	"github.com/apache/thrift/lib/go/thrift"
	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/stats/statstest"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

// The periods, in seconds, besides that of the heartbeat, which is one second.
const (
	registerEvery   = 5
	statisticsEvery = 5
	usageEvery      = int(monitor.UsageEvery / time.Second)
	pollEvery       = 10
)

// Supervisor stands for one machine. Set its exported fields, and call Run.
type Supervisor struct {
	storm.Supervisor // of its calls, Nimbus makes only sendSupervisorAssignments

	ID     string
	Host   string // a loopback address
	Slots  int
	Nimbus *leader.Nimbus
	State  *cluster.State
	// SpoutTasks are the tasks that report a spout's statistics, in every topology.
	SpoutTasks func(task int32) bool

	mu      sync.Mutex
	workers map[workerKey][]*storm.ExecutorInfo
}

type workerKey struct {
	topology string
	port     int64
}

// Workers returns the number of workers that are assigned to the supervisor.
func (s *Supervisor) Workers() int { return len(s.assigned()) }

func (s *Supervisor) assigned() map[workerKey][]*storm.ExecutorInfo {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.workers
}

// SendSupervisorAssignments takes the assignments that Nimbus pushes.
func (s *Supervisor) SendSupervisorAssignments(_ context.Context, all *storm.SupervisorAssignments) error {
	workers := map[workerKey][]*storm.ExecutorInfo{}
	for id, a := range all.StormAssignment {
		for executor, slot := range a.ExecutorNodePort {
			if slot.Node == s.ID {
				key := workerKey{id, slot.Port[0]}
				workers[key] = append(workers[key], &storm.ExecutorInfo{TaskStart: int32(executor[0]), TaskEnd: int32(executor[1])})
			}
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.workers = workers
	return nil
}

// Run listens, and reports until ctx ends or a call fails. phase spreads the supervisors' periodic work, and counts seconds.
func (s *Supervisor) Run(ctx context.Context, phase int) error {
	server := rpc.New(rpc.Config{Addr: s.Host + ":0", Workers: 1}, storm.NewSupervisorProcessor(s), zap.NewNop())
	addr, err := server.Listen()
	if err != nil {
		return err
	}
	listening, err := netip.ParseAddrPort(addr.String())
	if err != nil {
		return errors.Join(err, server.Close())
	}
	info := &storm.SupervisorInfo{
		Hostname: s.Host, AssignmentID: &s.ID, Version: new(config.TableVersion), ServerPort: new(int32(listening.Port())),
		ResourcesMap: map[string]float64{"memory.mb": 1 << 16, "cpu.pcore.percent": 1600},
	}
	for i := range int64(s.Slots) {
		info.Meta = append(info.Meta, 6700+i)
	}
	group, ctx := errgroup.WithContext(ctx)
	group.Go(func() error { return server.Run(ctx) })
	group.Go(func() error {
		return every(ctx, func(second int) error { return s.callNimbus(ctx, second+phase) })
	})
	group.Go(func() error {
		return every(ctx, func(second int) error { return s.writeState(ctx, info, second, phase) })
	})
	return group.Wait()
}

// every calls do once a second, with the number of seconds that have passed.
func every(ctx context.Context, do func(second int) error) error {
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()
	for second := 0; ; second++ {
		if err := do(second); err != nil && ctx.Err() == nil {
			return err
		}
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
	}
}

func (s *Supervisor) callNimbus(ctx context.Context, second int) error {
	beats := &storm.SupervisorWorkerHeartbeats{SupervisorID: s.ID, WorkerHeartbeats: []*storm.SupervisorWorkerHeartbeat{}}
	now := int32(time.Now().Unix())
	for w, executors := range s.assigned() {
		beats.WorkerHeartbeats = append(beats.WorkerHeartbeats, &storm.SupervisorWorkerHeartbeat{StormID: w.topology, Executors: executors, TimeSecs: now})
	}
	if err := s.Nimbus.SendSupervisorWorkerHeartbeats(ctx, beats); err != nil {
		return err
	}
	if err := s.reportUsage(ctx, second); err != nil || second%pollEvery != 0 {
		return err
	}
	if _, err := s.Nimbus.GetLeader(ctx); err != nil {
		return err
	}
	all, err := s.Nimbus.GetSupervisorAssignments(ctx, s.ID)
	if none, ok := errors.AsType[thrift.TApplicationException](err); ok && none.TypeId() == thrift.MISSING_RESULT {
		return nil
	}
	if err != nil {
		return fmt.Errorf("poll the assignments of %s: %w", s.ID, err)
	}
	return s.SendSupervisorAssignments(ctx, all)
}

func (s *Supervisor) reportUsage(ctx context.Context, second int) error {
	workers := s.assigned()
	if second%usageEvery != 0 || len(workers) == 0 {
		return nil
	}
	report := monitor.UsageReport{Supervisor: s.ID}
	for w := range workers {
		used := monitor.Usage{CPU: 100 / float64(3+second), Memory: 500 << 20, Processes: 1}
		report.Workers = append(report.Workers, monitor.WorkerUsage{Topology: w.topology, Port: int32(w.port), Usage: used})
	}
	return report.Report(ctx, s.Nimbus.NimbusClient)
}

func (s *Supervisor) writeState(ctx context.Context, info *storm.SupervisorInfo, second, phase int) error {
	if second == 0 || (second+phase)%registerEvery == 0 {
		info.TimeSecs, info.UptimeSecs = time.Now().Unix(), new(int64(second))
		if err := s.State.SetSupervisor(ctx, s.ID, info); err != nil {
			return err
		}
	}
	for w, executors := range s.assigned() {
		if (second+phase+int(w.port))%statisticsEvery != 0 {
			continue
		}
		beat := &storm.ClusterWorkerHeartbeat{
			StormID: w.topology, TimeSecs: int32(time.Now().Unix()), UptimeSecs: int32(second),
			ExecutorStats: map[*storm.ExecutorInfo]*storm.ExecutorStats{},
		}
		for _, e := range executors {
			beat.ExecutorStats[e] = statstest.Steady(s.SpoutTasks(e.TaskStart), int64(second)*1000, 0.01)
		}
		if err := s.State.SetWorkerBeat(ctx, w.topology, s.ID, w.port, beat); err != nil {
			return err
		}
	}
	return nil
}
