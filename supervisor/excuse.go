// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file keeps workers alive that send no heartbeats through no fault of their own. A hang cannot be detected during that time, but an
// exit still is.

import (
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/sys/room"
	"github.com/gust-stream/gust/thrift/storm"
)

// heartbeatRoom is the free space below which a worker may be unable to write its heartbeat.
const heartbeatRoom = 1 << 20

// excuse returns a substitute heartbeat for a worker that cannot send one, and nil for any other worker.
func (p *port) excuse(w *running, last *storm.LSWorkerHeartbeat, now time.Time) *storm.LSWorkerHeartbeat {
	due := time.Unix(int64(last.TimeSecs), 0)
	why := obstacle(p.cfg.Layout.WorkerHeartbeats(w.id), due, now)
	if why == "" {
		w.excused = false
		return nil
	}
	if !w.excused {
		w.excused = true
		p.log.Warn(why, zap.String("worker_id", w.id), zap.Time("last_heartbeat", due))
	}
	reported := *last
	reported.TimeSecs = int32(now.Unix())
	return &reported
}

// obstacle says what keeps a worker, whose last heartbeat in dir has the time last, from writing the next. It returns "" if nothing does.
func obstacle(dir string, last, now time.Time) string {
	if last.After(now) { // Storm's workers schedule each heartbeat by the wall clock.
		return "the clock was set back; this worker's timers are paused until it catches up"
	}
	if disk, err := room.OfFileSystem(dir); err == nil && disk.Size > 0 && disk.Free < heartbeatRoom {
		return "the disk is full; this worker keeps running without heartbeats, because another could not start"
	}
	return ""
}
