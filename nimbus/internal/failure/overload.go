// SPDX-License-Identifier: Apache-2.0

// Telling an overloaded cluster from one whose machines fail.
//
// A starved supervisor is silent for longer than the detection timeout, and then returns. If Nimbus took its executors and replicas, other
// starved supervisors would begin to launch and copy them, and be declared lost in turn, so nothing would ever finish. While heartbeats keep
// coming late, the detector therefore waits as long as Storm does, which is the task timeout.

package failure

import (
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// lateKept is how long a late heartbeat counts, and maxLate how many are kept.
	lateKept = 2 * time.Minute
	maxLate  = 256
	// minStarved is the number of supervisors that must have been late. Fewer have trouble of their own.
	minStarved = 3
)

// lateBeat is a supervisor's silence that was longer than the detection timeout, and shorter than the task timeout.
type lateBeat struct {
	node         string
	began, ended time.Time
}

// lateBeats is safe for concurrent use.
type lateBeats struct {
	mu   sync.Mutex
	list []lateBeat // guarded by mu, the oldest first
	// overloaded is the last result of isOverload.
	overloaded atomic.Bool
}

func (l *lateBeats) add(b lateBeat) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.list = append(l.list[max(len(l.list)+1-maxLate, 0):], b)
}

func (l *lateBeats) recent(now time.Time) []lateBeat {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.list = slices.DeleteFunc(l.list, func(b lateBeat) bool { return now.Sub(b.ended) >= lateKept })
	return slices.Clone(l.list)
}

// isOverload reports whether several supervisors have been late without a restart, and not all at one moment, as in an outage of the network.
func isOverload(late []lateBeat, registered map[string]*storm.SupervisorInfo) bool {
	starved := map[string]bool{}
	var firstEnd time.Time
	recurs := false
	for _, b := range late {
		// A supervisor whose clock is off can only be taken for a starved one after a restart, or the other way round.
		if info := registered[b.node]; info == nil || info.TimeSecs-info.GetUptimeSecs() > b.began.Unix() {
			continue
		}
		if len(starved) == 0 {
			firstEnd = b.ended
		}
		starved[b.node] = true
		recurs = recurs || !b.began.Before(firstEnd)
	}
	return recurs && len(starved) >= minStarved
}

// checkOverload chooses the timeout.
func (fd *Detector) checkOverload(now time.Time) {
	overloaded := isOverload(fd.late.recent(now), fd.Model.Supervisors())
	if overloaded == fd.late.overloaded.Load() {
		return
	}
	fd.late.overloaded.Store(overloaded)
	if overloaded {
		fd.Log.Warn("the heartbeats of several supervisors keep coming late; waiting longer before one counts as lost", zap.Duration("timeout", fd.Timeout()))
	} else {
		fd.Log.Info("the heartbeats of supervisors are on time again", zap.Duration("timeout", fd.Timeout()))
	}
}

// Timeout returns the silence after which a supervisor is lost at present.
func (fd *Detector) Timeout() time.Duration {
	if fd.late.overloaded.Load() {
		return max(fd.cfg.Detection, fd.cfg.TaskTimeout)
	}
	return fd.cfg.Detection
}
