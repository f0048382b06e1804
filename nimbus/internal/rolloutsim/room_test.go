// SPDX-License-Identifier: Apache-2.0

// This file plays rescales on supervisors that lack memory, or cannot stage replicas.

package rolloutsim

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/rescale"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

// stateBytes is the memory that each state takes.
const stateBytes = 100 << 20

// playWithoutFault plays one operation of the test's own.
func playWithoutFault(t *testing.T, adjust func(*world), run func(context.Context, *world) error) *world {
	t.Helper()
	o := operation{run: func(w *world, ctx context.Context, _ func()) error { return run(ctx, w) }}
	return playSituation(t, 0, emptyJar(t), situation{operation: o}, adjust)
}

func (w *world) setFreeMemory(bytes uint64, machines ...string) {
	for _, id := range machines {
		w.model.SetStateRoom(id, model.StateRoom{Free: bytes, Until: time.Now().Add(time.Hour)})
	}
}

func (w *world) rescaleTo(ctx context.Context, tasks int32) (rescale.Result, error) {
	o := rescale.Options{Scope: relay.Scope{Topology: name, Owner: owner}, Tasks: map[string]int32{"count": tasks}}
	return rescale.Run(ctx, currentLeader{w}, o)
}

func TestARescalePlacesStatesOnlyWhereTheyFit(t *testing.T) {
	w := playWithoutFault(t, func(*world) {}, func(ctx context.Context, w *world) error {
		w.kill()
		w.setFreeMemory(stateBytes/2, w.names...)
		if _, err := w.rescaleTo(ctx, 3); !strings.Contains(fmt.Sprint(err), "of memory") {
			return fmt.Errorf("a rescale without memory returned %w", err)
		}
		roomy := w.names[len(w.names)-1]
		w.setFreeMemory(3*stateBytes, roomy)
		_, err := w.rescaleTo(ctx, 3)
		w.locked(func() {
			for _, r := range w.store.sorted {
				if r.Exists() && string(r.Config.Owner) != roomy {
					w.fail("%v is on %s, which has no room for it", r.Def.Name, r.Config.Owner)
				}
			}
		})
		return err
	})
	if w.problem != "" {
		t.Error(w.problem)
	}
}

func TestAnUpdateWhoseStatesDoNotFitIsRefused(t *testing.T) {
	w := playWithoutFault(t, func(*world) {}, func(ctx context.Context, w *world) error {
		w.setFreeMemory(stateBytes/2, w.names...)
		conf, err := version("count", 3).JSON()
		if err != nil {
			return err
		}
		code, err := rpc.Encode(ctx, storm.NewStormTopology())
		if err != nil {
			return err
		}
		_, err = w.leader().rollout.Update(ctx, update.Request{Topology: name, Conf: string(conf), Code: code})
		if !strings.Contains(fmt.Sprint(err), "of memory") {
			return fmt.Errorf("the update returned %w", err)
		}
		return nil
	})
	if w.problem != "" {
		t.Error(w.problem)
	}
}

func TestARescaleWithoutReplicasIsReported(t *testing.T) {
	var result rescale.Result
	w := playWithoutFault(t, func(w *world) { w.legacy = true }, func(ctx context.Context, w *world) (err error) {
		w.kill()
		result, err = w.rescaleTo(ctx, 3)
		return err
	})
	if !result.Unreplicated || !slices.ContainsFunc(w.warnings, func(why string) bool { return strings.Contains(why, "runs gust 0.3.0") }) {
		t.Errorf("the result is %+v, and the events are %q: %s", result, w.warnings, w.problem)
	}
}
