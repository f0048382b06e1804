// SPDX-License-Identifier: Apache-2.0

package localstate

// This file reads the heartbeats of one worker, cheaply enough to poll every worker once a second.

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	"github.com/gust-stream/gust/thrift/storm"
)

// settle is how long a directory must have been unchanged before its modification time is trusted to reveal the next change. File systems take
// that time from a coarse clock.
const settle = 100 * time.Millisecond

// Heartbeat is a worker's newest readable heartbeat.
type Heartbeat struct {
	// LSWorkerHeartbeat is what the worker wrote: topology, executors, port, and its own clock in epoch seconds.
	storm.LSWorkerHeartbeat
	// Version is the heartbeat's number, normally its time in milliseconds. It grows with each one.
	Version int64
	// Seen is when this reader first saw this version. It has a monotonic reading, so setting the wall clock does not affect the time since
	// then. For the version that the first read finds, it is the time of that read minus the file's age, as far as that is known.
	Seen time.Time
}

// HeartbeatReader follows one worker's heartbeats directory. It is not safe for use by several goroutines.
type HeartbeatReader struct {
	dir  string
	now  func() time.Time
	last *Heartbeat

	stamp time.Time // modification time of dir when last was read, zero if it may not be trusted
}

// NewHeartbeatReader returns a reader of dir, normally Layout.WorkerHeartbeats. It opens nothing.
func NewHeartbeatReader(dir string, now func() time.Time) *HeartbeatReader {
	return &HeartbeatReader{dir: dir, now: now}
}

// Read returns the newest readable heartbeat, or nil if the worker has written none yet. If the newest files are unreadable, that may be the
// same heartbeat as before. It fails only if there are files and none has ever been readable. The caller must not modify the result.
func (r *HeartbeatReader) Read() (*Heartbeat, error) {
	now := r.now()
	info, err := os.Stat(r.dir)
	if errors.Is(err, fs.ErrNotExist) {
		return r.last, nil
	}
	if err != nil {
		return r.last, fmt.Errorf("read heartbeat: %w", err)
	}
	if r.last != nil && info.ModTime().Equal(r.stamp) {
		return r.last, nil
	}
	r.stamp = time.Time{}
	versions, err := completeVersions(r.dir)
	if err != nil {
		return r.last, fmt.Errorf("read heartbeat: %w", err)
	}
	var faults []error
	for _, version := range versions {
		if r.last != nil && version == r.last.Version {
			break
		}
		beat, err := readHeartbeat(r.dir, version)
		if errors.Is(err, fs.ErrNotExist) {
			continue // The worker has just deleted this version.
		}
		if err != nil {
			faults = append(faults, err)
			continue
		}
		r.keep(beat, now)
		break
	}
	if r.last == nil && len(faults) > 0 {
		return nil, &CorruptError{Dir: r.dir, Faults: faults}
	}
	if len(faults) == 0 && now.Sub(info.ModTime()) > settle {
		r.stamp = info.ModTime()
	}
	return r.last, nil
}

// keep makes beat the newest one.
func (r *HeartbeatReader) keep(beat *Heartbeat, now time.Time) {
	beat.Seen = now
	if r.last == nil {
		if age := now.Sub(time.UnixMilli(beat.Version)); age > 0 {
			beat.Seen = now.Add(-age)
		}
	}
	r.last = beat
}

func readHeartbeat(dir string, version int64) (*Heartbeat, error) {
	parts, err := readParts(dir, version)
	if err != nil {
		return nil, err
	}
	beat := &Heartbeat{Version: version}
	found, err := getPart(versionPath(dir, version), parts, KeyWorkerHeartbeat, &beat.LSWorkerHeartbeat)
	if err != nil {
		return nil, err
	}
	if !found {
		return nil, fmt.Errorf("%s holds no heartbeat", versionPath(dir, version))
	}
	return beat, nil
}
