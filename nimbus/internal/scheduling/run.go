// SPDX-License-Identifier: Apache-2.0

// The scheduling loop, which runs a pass when something has changed, and at least every nimbus.monitor.freq.secs.

package scheduling

import (
	"context"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/nimbus/internal/model"
)

const (
	// retryPause is the wait before a failed pass or event is retried.
	retryPause = time.Second
	// maxRest limits the rest between two passes; see passAndRetry.
	maxRest = 100 * time.Millisecond
)

// loop is the scheduling goroutine. It polls the failure detector, runs delayed events, and runs a pass when one is wanted.
func (sl *Loop) loop(ctx context.Context) error {
	poll := time.NewTicker(sl.Detector.PollInterval())
	defer poll.Stop()
	delay := time.NewTimer(time.Hour)
	defer delay.Stop()
	sl.Detector.StartPolling()
	for {
		if wait, ok := sl.nextDue(); ok {
			delay.Reset(wait)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-sl.wakeup:
		case <-delay.C:
		case <-poll.C:
			sl.poll()
		}
		if !sl.Leader.Ready() {
			continue
		}
		sl.runDue(ctx)
		if !sl.Now().Before(sl.restUntil) && sl.needPass.Swap(false) {
			sl.passAndRetry(ctx)
		}
	}
}

// nextDue returns the time until the next delayed event, or until the rest before a wanted pass ends.
func (sl *Loop) nextDue() (wait time.Duration, ok bool) {
	if !sl.Leader.Ready() {
		return 0, false // A takeover wakes the loop.
	}
	now := sl.Now()
	wait, ok = sl.delays.next(now)
	if sl.needPass.Load() {
		rest := max(0, sl.restUntil.Sub(now))
		if !ok || rest < wait {
			wait, ok = rest, true
		}
	}
	return wait, ok
}

// followSupervisors keeps the model's supervisors up to date until ctx ends. It reads them after each signal on changed, and in a
// periodic round. It is their only reader, so an older result never replaces a newer one.
//
// It has a goroutine of its own, because reading thousands of registrations can take seconds. In loop, the failure detector would take
// that wait for a pause of this process and restart its timeouts each time, so it would never find a failure.
func (sl *Loop) followSupervisors(ctx context.Context, changed <-chan struct{}) error {
	pause := max(sl.cfg.MonitorEvery, time.Second)
	round := time.NewTimer(pause)
	defer round.Stop()
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-changed:
			sl.readSupervisors(ctx)
		case <-round.C:
			if sl.Leader.Ready() {
				sl.periodicRound(ctx)
			}
			round.Reset(pause)
		}
	}
}

// periodicRound is the safety net for missed notifications. It reads the supervisors again and requests a pass.
func (sl *Loop) periodicRound(ctx context.Context) {
	sl.readSupervisors(ctx)
	used := model.UsedPorts(sl.Model.All())
	supervisors := sl.Model.Supervisors()
	sl.Detector.ForgetSupervisors(func(node string) bool { return supervisors[node] != nil || used[node] != nil })
	sl.Schedule()
}

// poll runs the failure detector, and requests a pass if its verdict differs from that of the last pass.
func (sl *Loop) poll() {
	if j, ok := sl.Detector.Poll(); ok && !j.Equal(sl.verdict) {
		sl.needPass.Store(true)
	}
}

// passAndRetry runs a pass, and arranges a retry if it fails. The loop then rests for as long as the pass took, so that a flood of
// submits, each of which requests a pass, leaves half a processor to the submits.
func (sl *Loop) passAndRetry(ctx context.Context) {
	err := sl.Model.ChangeAll(func() error {
		began := sl.Now()
		err := sl.pass(ctx, "")
		ended := sl.Now()
		sl.restUntil = ended.Add(min(ended.Sub(began), maxRest))
		return err
	})
	if err != nil && ctx.Err() == nil {
		sl.Log.Error("scheduling failed; retrying", zap.Error(err))
		time.AfterFunc(retryPause, sl.Schedule)
	}
}

// Schedule requests a scheduling pass, and returns at once.
func (sl *Loop) Schedule() {
	sl.needPass.Store(true)
	sl.wake()
}

// wake makes the loop check what is due.
func (sl *Loop) wake() {
	select {
	case sl.wakeup <- struct{}{}:
	default:
	}
}

// ReadSupervisors has the supervisors' registrations read again, and returns at once.
func (sl *Loop) ReadSupervisors() {
	select {
	case sl.supervisorsChanged <- struct{}{}:
	default: // A read is already pending.
	}
}

// readSupervisors reads the supervisors' registrations, and requests a pass if they have changed.
func (sl *Loop) readSupervisors(ctx context.Context) {
	infos, err := sl.Store.Supervisors(ctx)
	if err != nil {
		if ctx.Err() == nil {
			sl.Log.Warn("cannot read the supervisors' registrations", zap.Error(err))
		}
		return
	}
	for node := range sl.Model.Supervisors() {
		if infos[node] == nil {
			sl.Detector.Deregistered(node, sl.Now())
		}
	}
	if sl.Model.SetSupervisors(infos, sl.Now()) {
		sl.Schedule()
	}
}
