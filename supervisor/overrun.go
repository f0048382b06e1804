// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file stops a worker before the kernel kills the supervisor's whole container for lack of memory.

import (
	"context"
	"maps"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/internal/sys/room"
	"github.com/gust-stream/gust/internal/telemetry/failurelog"
	"github.com/gust-stream/gust/supervisor/internal/overrun"
	"github.com/gust-stream/gust/supervisor/internal/usage"
)

// overrunKillTimeout bounds the wait for the end of a killed worker, which returns its memory first.
const overrunKillTimeout = 5 * time.Second

// guardContainer watches the memory of the supervisor's container until ctx ends.
func (s *Supervisor) guardContainer(ctx context.Context) {
	group, err := room.OwnCgroup()
	if err != nil {
		s.log.Info("the memory limit of this container is unknown, so no worker is stopped for its sake", zap.Error(err))
		return
	}
	meter := newOverrunMeter(s.log)
	for {
		var c overrun.Container
		c.Limit, c.Used = group.Memory()
		if c.IsExhausted() {
			s.stopOverrun(ctx, c, meter)
		}
		if clock.Wait(ctx, c.Pause()) != nil {
			return
		}
	}
}

// overrunMeter measures the workers of a container at its limit, which may happen a hundred times a second.
type overrunMeter struct {
	private func(pids []int) (map[int]uint64, error)
	faults  *failurelog.Log
}

func newOverrunMeter(log *zap.Logger) overrunMeter {
	const begun = "the container is reaching its memory limit, but its workers cannot be measured, so none is stopped"
	return overrunMeter{usage.Private, failurelog.NewPrompt(log, begun, "the container's workers can be measured again")}
}

// measure returns the private bytes of each worker, or nil if they are unknown.
func (m overrunMeter) measure(pids []int) map[int]uint64 {
	if len(pids) == 0 {
		return nil
	}
	private, err := m.private(pids)
	m.faults.Report(err)
	return private
}

// stopOverrun kills one worker without a grace period, in which it could take the rest of the memory. Its port then launches another.
func (s *Supervisor) stopOverrun(ctx context.Context, c overrun.Container, meter overrunMeter) {
	watched := s.board.usage.byPid()
	private := meter.measure(slices.Collect(maps.Keys(watched)))
	var workers []overrun.Worker
	for pid, bytes := range private {
		workers = append(workers, overrun.Worker{Pid: pid, Private: bytes, Assigned: s.assignedMemory(watched[pid].port)})
	}
	chosen, found := overrun.Choose(workers)
	if !found {
		return
	}
	w := watched[chosen.Pid]
	why := c.Reason(chosen)
	w.overran.Store(&why)
	ctx, cancel := context.WithTimeout(ctx, overrunKillTimeout)
	defer cancel()
	err := w.process.Kill(ctx, 0)
	s.log.Warn("worker "+why, zap.Int("port", w.port), zap.String("topology_id", w.topologyID), zap.Error(err))
}

// assignedMemory returns the bytes that Nimbus has assigned to the worker on a port.
func (s *Supervisor) assignedMemory(port int) uint64 {
	a := s.board.currentOf(port)
	if a == nil || a.Resources == nil {
		return 0
	}
	return uint64(a.Resources.GetMemOnHeap()+a.Resources.GetMemOffHeap()) << 20
}
