// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file reports the heartbeats and the deaths of workers to Nimbus every second.

import (
	"context"
	"time"

	"github.com/gust-stream/gust/internal/sys/backoff"
	"github.com/gust-stream/gust/internal/telemetry/failurelog"
	"github.com/gust-stream/gust/internal/telemetry/rootcause"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// nimbusConnectTimeout and nimbusCallTimeout bound how long an unresponsive Nimbus holds up a loop.
	nimbusConnectTimeout = 5 * time.Second
	nimbusCallTimeout    = 30 * time.Second
	// firstRetry is the pause after the first failed report. It is short so that a Nimbus that is just starting, as in
	// gust dev, does not cost a second. Each further pause doubles, up to the regular interval.
	firstRetry = 20 * time.Millisecond
	// beatTimeout is shorter, because a late heartbeat is worth less than the next one.
	beatTimeout = 5 * time.Second
)

// reportBeats reports all heartbeats until ctx ends. It reports even if there are no workers, because a restarted Nimbus
// waits to hear from every supervisor before it reassigns anything.
func (s *Supervisor) reportBeats(ctx context.Context) error {
	timer := time.NewTimer(0)
	defer timer.Stop()
	defer s.board.usage.measuring.Wait()
	failures := failurelog.New(s.log, "heartbeats cannot be reported; workers keep running", "heartbeats are reported again")
	retries := 0
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-timer.C:
		case <-s.board.died: // A rollback may be waiting for that.
		}
		err := s.reportBeatsOnce(ctx)
		if ctx.Err() != nil {
			return nil
		}
		s.heard.Store(err == nil)
		if failures.Report(err) {
			s.askNow()                            // an assignment may have changed while Nimbus was unreachable
			s.board.usage.pauseUntil(time.Time{}) // and Nimbus may have been upgraded
		}
		wait := s.cfg.BeatEvery
		if err != nil {
			wait = backoff.Delay(firstRetry, wait, retries)
			retries++
		} else {
			retries = 0
		}
		timer.Reset(wait)
	}
}

func (s *Supervisor) reportBeatsOnce(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, beatTimeout)
	defer cancel()
	for _, part := range inParts(s.board.heartbeats(), maxBeats) {
		beats := &storm.SupervisorWorkerHeartbeats{SupervisorID: s.id, WorkerHeartbeats: part}
		err := s.nimbus.call(ctx, func(ctx context.Context, c *leader.Nimbus) error {
			return c.SendSupervisorWorkerHeartbeats(ctx, beats)
		})
		if err != nil {
			return err
		}
	}
	for _, deaths := range s.board.deaths(s.id, time.Since(s.origin)) {
		if s.nimbus.call(ctx, func(ctx context.Context, c *leader.Nimbus) error { return deaths.Report(ctx, c.NimbusClient) }) != nil {
			break // Storm's Nimbus does not know the call. Any other error shows in the next report.
		}
	}
	s.reportLaunches(ctx)
	s.reportShortage(ctx)
	s.reportHindrances(ctx)
	s.reportRoom(ctx)
	s.reportUsage(ctx)
	return nil
}

// reportLaunches keeps Nimbus from taking workers that start slowly for dead.
func (s *Supervisor) reportLaunches(ctx context.Context) {
	for _, launch := range s.board.launches(s.id) {
		err := s.nimbus.call(ctx, func(ctx context.Context, c *leader.Nimbus) error { return launch.Report(ctx, c.NimbusClient) })
		if err != nil {
			return // Storm's Nimbus and those up to 0.5.0 do not know the call. Any other error shows in the next report.
		}
	}
}

// reportShortage reports to Nimbus if this machine has no room for keyed state.
func (s *Supervisor) reportShortage(ctx context.Context) {
	if why := s.states.Shortage(); why != "" {
		shortage := monitor.Shortage{Supervisor: s.id, Why: rootcause.Abridged(why, monitor.LongestWhy)}
		// Storm's Nimbus does not know the call, and any other fault shows in the next report.
		_ = s.nimbus.call(ctx, func(ctx context.Context, c *leader.Nimbus) error { return shortage.Report(ctx, c.NimbusClient) })
	}
}

// reportHindrances reports to Nimbus if workers are short of processors, if they have to go on with an old version of a blob, and
// whom the port has refused.
func (s *Supervisor) reportHindrances(ctx context.Context) {
	report := monitor.Hindrances{Supervisor: s.id, Secret: s.secret, ShortOfCPU: s.board.usage.shortOfCPU(), Refused: s.server.Refused()}
	failed := s.blobs.FailedUpdates()
	for _, f := range failed[:min(len(failed), monitor.MaxOutdatedBlobs)] {
		why := rootcause.Abridged(f.Err.Error(), monitor.LongestWhy)
		report.Blobs = append(report.Blobs, monitor.OutdatedBlob{Topology: f.TopologyID, Key: f.Key, Why: why})
	}
	if len(report.ShortOfCPU)+len(report.Blobs)+len(report.Refused) > 0 {
		// Storm's Nimbus and those up to 0.6.0 do not know the call, and any other fault shows in the next report.
		_ = s.nimbus.call(ctx, func(ctx context.Context, c *leader.Nimbus) error { return report.Report(ctx, c.NimbusClient) })
	}
}

// maxBeats limits the executors in one report. Each takes 15 bytes, and Nimbus accepts 1 MiB.
const maxBeats = 32_000

// inParts splits heartbeats into reports with a limited number of executors each. It returns at least one report.
func inParts(beats []*storm.SupervisorWorkerHeartbeat, limit int) [][]*storm.SupervisorWorkerHeartbeat {
	parts := [][]*storm.SupervisorWorkerHeartbeat{{}}
	room := limit
	for _, beat := range beats {
		executors := beat.Executors
		for {
			if room == 0 {
				parts, room = append(parts, nil), limit
			}
			n := min(len(executors), room)
			last := &parts[len(parts)-1]
			*last = append(*last, &storm.SupervisorWorkerHeartbeat{StormID: beat.StormID, Executors: executors[:n], TimeSecs: beat.TimeSecs})
			executors, room = executors[n:], room-n
			if len(executors) == 0 {
				break
			}
		}
	}
	return parts
}
