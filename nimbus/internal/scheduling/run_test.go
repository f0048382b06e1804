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

// countingDetector counts its polls, and finds no failure.
type countingDetector struct {
	Detector
	polls atomic.Int32
}

func (*countingDetector) PollInterval() time.Duration         { return time.Second }
func (*countingDetector) StartPolling()                       {}
func (*countingDetector) ForgetSupervisors(func(string) bool) {}

func (d *countingDetector) Poll() (model.Verdict, bool) {
	d.polls.Add(1)
	return model.Verdict{}, false
}

func TestASlowReadOfTheSupervisorsDelaysNoPoll(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		store, detector := &stalledStore{}, &countingDetector{}
		sl := New(Config{MonitorEvery: 10 * time.Second}, time.Now(), zap.NewNop())
		sl.Deps = Deps{Model: model.New(""), Store: store, Detector: detector, Leader: alwaysReady{}, Log: zap.NewNop(), Now: time.Now}
		sl.restUntil = time.Now().Add(time.Hour) // no pass runs
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute+time.Second/2)
		defer cancel()
		_ = sl.Run(ctx)
		if polls, reads := detector.polls.Load(), store.reads.Load(); polls != 60 || reads != 1 {
			t.Errorf("a minute had %d polls and %d reads, want 60 and 1", polls, reads)
		}
	})
}
