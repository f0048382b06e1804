// SPDX-License-Identifier: Apache-2.0

// This file takes the samples of a load that runs.

package measure

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/gust-stream/gust/bench/rig"
)

// measure takes what the load is for.
func (w *work) measure(ctx context.Context) error {
	if w.load.name == "idle" {
		return w.idle(ctx)
	}
	from := time.Now()
	before, err := rig.CPU(w.pids...)
	if err != nil {
		return err
	}
	if err := pause(ctx, span); err != nil {
		return err
	}
	to := time.Now()
	after, err := rig.CPU(w.pids...)
	if err != nil {
		return err
	}
	ledgers, err := w.Ledgers(w.name, w.load.counted)
	if err != nil {
		return err
	}
	if err := w.alive(ledgers); err != nil {
		return err
	}
	l, cores := ledgers[0], (after-before).Seconds()/to.Sub(from).Seconds()
	rate, err := l.Rate(from, to)
	if err != nil {
		return err
	}
	w.Say("run %d: %s: %s: %.0f tuples a second, %.2f cores used by the workers, %d tuples failed",
		w.rep+1, w.Kind, w.load.name, rate, cores, l.Failed)
	w.Samples.Add(w.load.name+" "+string(w.Kind), rate)
	return nil
}

// alive says what is wrong if a worker was started again meanwhile.
func (w *work) alive(ledgers []rig.Ledger) error {
	for _, l := range ledgers {
		if !slices.Contains(w.pids, l.PID) {
			return fmt.Errorf("the worker was started again, as process %d", l.PID)
		}
	}
	return nil
}

func (w *work) idle(ctx context.Context) error {
	before, err := rig.CPU(w.pids...)
	if err != nil {
		return err
	}
	from := time.Now()
	if err := pause(ctx, idleSpan); err != nil {
		return err
	}
	after, err := rig.CPU(w.pids...)
	if err != nil {
		return err
	}
	cores := (after - before).Seconds() / time.Since(from).Seconds()
	w.Samples.Add(idleCPU+string(w.Kind), cores)
	w.Say("run %d: %s: an idle worker uses %.2f %% of a core", w.rep+1, w.Kind, cores*100)
	return nil
}
