// SPDX-License-Identifier: Apache-2.0

// This file has what the operator does, and how each operation must end.

package rolloutsim

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/machines"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/rescale"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

// patience is how long any one wait of the operator may take.
const patience = 5 * time.Minute

// operation is something that an operator does. run calls arm before the part in which the fault may strike, which has these steps.
type operation struct {
	name  string
	steps []string
	run   func(w *world, ctx context.Context, arm func()) error
}

func operations() []operation {
	conversion := []string{
		relay.Keep().Name, relay.Hold().Name, relay.Release().Name, relay.ReadCut().Name, relay.End().Name, relay.DropStaged().Name,
		relay.WriteLoad().Name, relay.ListStaged().Name, relay.ReplicateStaged().Name, "the load is committed", string(cluster.StateLoaded),
		"a record is stored",
	}
	rollout := slices.Concat(conversion, []string{
		string(cluster.UpdateBegun), "a supervisor prepares", "the spouts are deactivated", string(cluster.VersionSwitched), "the old workers end",
		"the new workers start",
	})
	return []operation{
		{"rescaling update", rollout, (*world).rescalingUpdate},
		{"renaming update", rollout, (*world).renamingUpdate},
		{"rollback", rollout, (*world).rollback},
		{"automatic rollback", append(slices.Clone(rollout), string(cluster.VersionFailed)), (*world).automaticRollback},
		{"rescale", conversion, (*world).rescale},
		{"drain", []string{string(cluster.DrainBegun), string(cluster.MoveAnnounced), "a state is mirrored", "a worker is migrated", "a record is stored"}, (*world).drain},
		{"drain of unused states", []string{string(cluster.DrainBegun), "a state is recovered", "a record is stored"}, (*world).drainUnused},
	}
}

func version(component string, tasks int64) config.Conf {
	return config.Conf{componentKey: component, tasksKey: tasks}
}

// await polls a condition. Meanwhile it follows the advice of the problem that names states whose copies are all lost.
func (w *world) await(ctx context.Context, what string, holds func() bool) error {
	for deadline := time.Now().Add(patience); !holds(); {
		if t := w.model.ByName(name); t != nil {
			degraded := w.leader().replication.DegradedStates(t)
			w.giveUpLost(slices.ContainsFunc(degraded, func(s problems.State) bool { return s.Waiting > 0 }))
		}
		if time.Now().After(deadline) {
			history, _ := w.leader().rollout.History(ctx, update.Query{Topology: name}) // There may be no topology.
			return fmt.Errorf("%s: still waiting; the history is %+v", what, history.Versions)
		}
		if err := clock.Wait(ctx, 2*tick); err != nil {
			return err
		}
	}
	return nil
}

// giveUpLost is gust state rm --lost, if that is advised. The operator uses it only if two machines are gone for good.
func (w *world) giveUpLost(advised bool) {
	w.locked(func() {
		for _, r := range w.store.sorted {
			if advised && w.plan.fault == doubled && len(r.Missing) > 0 {
				w.tell("the operator gives up %v", r.Def.Name)
				w.abandoned = true
				w.store.reports[reportID{r.Def.Name, "operator"}] = replica.Report{Def: r.Def, From: "operator", Epoch: r.Config.Epoch, Gone: true}
			}
		}
	})
}

// awaitRest waits until one version is healthy and commits, and all its states have their replica.
func (w *world) awaitRest(ctx context.Context) error {
	var before int64
	return w.await(ctx, "one running version with all its state", func() (rests bool) {
		t, v := w.model.WithVersions(name)
		running := t != nil && (v == nil || v.Pending() == nil && v.Current().Status == update.Running)
		w.locked(func() {
			if !running || w.safety < 2 || before == 0 {
				before = w.acked
			}
			rests = w.acked > before+1
		})
		return rests
	})
}

func (w *world) submit(ctx context.Context, conf config.Conf) error {
	w.model.Put(w.admit(conf).State)
	return w.awaitRest(ctx)
}

// replace asks for an update or a rollback until that is accepted, and waits for its end. A loss may end it only before the switch.
func (w *world) replace(ctx context.Context, ask func(*nimbus) (update.Plan, error)) error {
	var plan update.Plan
	var refusal error
	err := w.await(ctx, "a version to be accepted", func() bool {
		plan, refusal = ask(w.leader())
		if refusal != nil {
			w.locked(func() { w.tell("refused: %v", refusal) })
		}
		return refusal == nil
	})
	if err != nil {
		return errors.Join(err, refusal)
	}
	if err := w.awaitRest(ctx); err != nil {
		return err
	}
	_, v := w.model.WithVersions(name)
	i := slices.IndexFunc(v.List, func(x model.Version) bool { return x.ID == plan.Next.ID })
	w.mu.Lock()
	defer w.mu.Unlock()
	if i >= 0 && v.List[i].Status == update.Failed && !w.codes[plan.Next.ID].Conf.Bool(brokenKey, false) && w.plan.fault != doubled {
		return fmt.Errorf("the loss of one machine has failed a version: %s", v.List[i].Why)
	}
	return nil
}

func (w *world) update(ctx context.Context, conf config.Conf) error {
	text, err := conf.JSON()
	if err != nil {
		return err
	}
	code, err := rpc.Encode(ctx, storm.NewStormTopology())
	if err != nil {
		return err
	}
	return w.replace(ctx, func(n *nimbus) (update.Plan, error) {
		return n.rollout.Update(ctx, update.Request{Topology: name, Conf: string(text), Code: code})
	})
}

func (w *world) rescalingUpdate(ctx context.Context, arm func()) error {
	arm()
	return w.update(ctx, version("count", 3))
}

func (w *world) renamingUpdate(ctx context.Context, arm func()) error {
	arm()
	return w.update(ctx, config.Merge(version("total", 2), config.Conf{config.GustUpdateRenamed: []any{"count=total"}}))
}

func (w *world) rollback(ctx context.Context, arm func()) error {
	if err := w.update(ctx, config.Merge(version("total", 3), config.Conf{config.GustUpdateRenamed: []any{"count=total"}})); err != nil {
		return err
	}
	arm()
	return w.replace(ctx, func(n *nimbus) (update.Plan, error) { return n.rollout.Rollback(ctx, update.Rollback{Topology: name}) })
}

func (w *world) automaticRollback(ctx context.Context, arm func()) error {
	w.locked(func() { w.armAt = cluster.VersionFailed })
	arm()
	return w.update(ctx, config.Merge(version("count", 3), config.Conf{brokenKey: true}))
}

func (w *world) kill() {
	w.model.Remove(w.model.ByName(name).ID)
	w.leader().replication.Wake()
}

// rescale is gust state rescale between a kill and a submit. The operator repeats it only if it says so, or if the leader has changed.
func (w *world) rescale(ctx context.Context, arm func()) error {
	w.kill()
	arm()
	tasks := int64(3)
	for try := 0; ; try++ {
		n := w.leader()
		command, cancel := context.WithTimeout(ctx, patience)
		o := rescale.Options{Scope: relay.Scope{Topology: name, Owner: owner}, Tasks: map[string]int32{"count": 3}}
		_, err := rescale.Run(command, currentLeader{w}, o)
		cancel()
		w.locked(func() { w.tell("the rescale returns %v", err) })
		if err == nil {
			break
		}
		if w.plan.fault == doubled && !errors.Is(err, context.DeadlineExceeded) {
			w.giveUpLost(true)
			w.locked(func() { tasks = int64(w.store.sorted[0].Def.Tasks) })
			break
		}
		if try > 0 || n.Ready() && extension.CodeOf(err) != extension.Conflict {
			return err
		}
		if err := w.await(ctx, "a leader", func() bool { return w.leader().Ready() }); err != nil {
			return err
		}
	}
	return w.submit(ctx, version("count", tasks))
}

// currentLeader is a client that follows the leadership.
type currentLeader struct{ w *world }

func (c currentLeader) Call(ctx context.Context, r *relay.Request) (*relay.Answer, error) {
	return c.w.leader().states.Clients().Call(ctx, r)
}

// drain empties the machine of a primary, and switches it off.
func (w *world) drain(ctx context.Context, arm func()) error {
	var host string
	w.locked(func() { host = string(w.store.sorted[0].Config.Owner) })
	arm()
	if _, err := w.leader().drain.Drain(ctx, machines.Request{Host: host}); err != nil {
		return err
	}
	var last machines.Drain
	err := w.await(ctx, "the drain", func() bool {
		if list, err := w.leader().drain.List(ctx, struct{}{}); err == nil {
			last = list.Drains[0]
		}
		return last.Done || last.Stuck && len(last.Obstacles) > 0 && w.lacksMachines()
	})
	if err != nil {
		return fmt.Errorf("%w: %+v", err, last)
	}
	w.locked(func() {
		for _, r := range w.store.sorted {
			if last.Done && last.Idle == 0 && r.Config.Owner == replica.Peer(host) {
				w.fail("the drained machine is the primary of %v", r.Def.Name)
			}
		}
		if !w.struck && last.Idle > 0 {
			w.fail("%d states are left on the drained machine", last.Idle)
		}
		if !w.struck { // No shard may lose a copy by it.
			w.plan.step = ""
			w.machines[host].down = time.Now()
		}
	})
	if w.model.ByName(name) == nil {
		return nil
	}
	return w.awaitRest(ctx)
}

// lacksMachines reports whether losses have left no two machines beside the drained one.
func (w *world) lacksMachines() (lacks bool) {
	w.locked(func() { lacks = len(w.workable()) < 2 })
	return lacks
}

func (w *world) drainUnused(ctx context.Context, arm func()) error {
	w.kill()
	if err := w.drain(ctx, arm); err != nil {
		return err
	}
	return w.submit(ctx, version("count", 2))
}
