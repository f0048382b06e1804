// SPDX-License-Identifier: Apache-2.0

package scheduling

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

type alwaysReady struct{}

func (alwaysReady) Ready() bool { return true }

// stalledStore never finishes reading the supervisors.
type stalledStore struct {
	Store
	reads atomic.Int32
}

func (s *stalledStore) Supervisors(ctx context.Context) (map[string]*storm.SupervisorInfo, error) {
	s.reads.Add(1)
	<-ctx.Done()
	return nil, ctx.Err()
}

func (*stalledStore) WatchSupervisors(ctx context.Context, _ func()) error {
	<-ctx.Done()
	return ctx.Err()
}

// countingDetector counts its polls and the supervisors that left, and finds no failure.
type countingDetector struct {
	Detector
	polls, deregistered atomic.Int32
}

func (*countingDetector) PollInterval() time.Duration         { return time.Second }
func (*countingDetector) StartPolling()                       {}
func (*countingDetector) ForgetSupervisors(func(string) bool) {}

func (d *countingDetector) Deregistered(string, time.Time) { d.deregistered.Add(1) }

func (d *countingDetector) Poll() (model.Verdict, bool) {
	d.polls.Add(1)
	return model.Verdict{}, false
}

// runWithoutPasses runs a Loop with a round every 10 s for the given duration.
func runWithoutPasses(t *testing.T, store Store, detector Detector, duration time.Duration) *Loop {
	t.Helper()
	sl := New(Config{MonitorEvery: 10 * time.Second}, time.Now(), zap.NewNop())
	sl.Deps = Deps{Model: model.New(""), Store: store, Detector: detector, Leader: alwaysReady{}, Log: zap.NewNop(), Now: time.Now}
	sl.restUntil = time.Now().Add(time.Hour) // no pass runs
	ctx, cancel := context.WithTimeout(t.Context(), duration)
	defer cancel()
	_ = sl.Run(ctx)
	return sl
}

func TestASlowReadOfTheSupervisorsDelaysNoPoll(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		store, detector := &stalledStore{}, &countingDetector{}
		runWithoutPasses(t, store, detector, time.Minute+time.Second/2)
		if polls, reads := detector.polls.Load(), store.reads.Load(); polls != 60 || reads != 1 {
			t.Errorf("a minute had %d polls and %d reads, want 60 and 1", polls, reads)
		}
	})
}

// slowStore needs 15 s for its first read of the supervisors. If joinsAfter is set, one supervisor registers after that time.
type slowStore struct {
	Store
	joinsAfter time.Duration
	joined     atomic.Bool
	reads      atomic.Int32
}

func (s *slowStore) Supervisors(context.Context) (map[string]*storm.SupervisorInfo, error) {
	infos := map[string]*storm.SupervisorInfo{}
	if s.joined.Load() {
		infos["new"] = storm.NewSupervisorInfo()
	}
	if s.reads.Add(1) == 1 {
		<-time.After(15 * time.Second)
	}
	return infos, nil
}

func (s *slowStore) WatchSupervisors(ctx context.Context, changed func()) error {
	if s.joinsAfter > 0 {
		<-time.After(s.joinsAfter)
		s.joined.Store(true)
		changed()
	}
	<-ctx.Done()
	return ctx.Err()
}

func TestASlowRoundDoesNotDropASupervisorThatJoinsMeanwhile(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		detector := &countingDetector{}
		sl := runWithoutPasses(t, &slowStore{joinsAfter: 12 * time.Second}, detector, 29*time.Second)
		if known, left := sl.Model.Supervisors()["new"] != nil, detector.deregistered.Load(); !known || left != 0 {
			t.Errorf("the supervisor is known: %t, and was deregistered %d times; want true and 0", known, left)
		}
	})
}

func TestAPauseFollowsASlowRound(t *testing.T) {
	t.Parallel()
	for duration, want := range map[time.Duration]int32{34 * time.Second: 1, 36 * time.Second: 2} { // the first round ends at 25 s
		synctest.Test(t, func(t *testing.T) {
			store := &slowStore{}
			runWithoutPasses(t, store, &countingDetector{}, duration)
			if reads := store.reads.Load(); reads != want {
				t.Errorf("%v had %d reads, want %d", duration, reads, want)
			}
		})
	}
}
