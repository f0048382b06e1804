// SPDX-License-Identifier: Apache-2.0

// The steps of a dataflow in one site.

package rollout

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/format/rescaleproto"
	"github.com/gust-stream/gust/internal/rescale"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/topology"
)

type dataflowSteps struct{ oneSite }

func (dataflowSteps) admit(ctx context.Context, c *Controller, s Submit, conf config.Conf, removed []string) (*model.Submission, error) {
	if len(removed) > 0 {
		if err := declareRemoved(conf, removed); err != nil {
			return nil, err
		}
		text, err := conf.JSON()
		if err != nil {
			return nil, err
		}
		s.Conf = string(text)
	}
	return c.Intake.Admit(ctx, s)
}

func (dataflowSteps) readmit(ctx context.Context, c *Controller, r restoration) (*model.Submission, error) {
	o := r.order
	missing := slices.DeleteFunc(missingComponents(r.running.Code, r.code), func(id string) bool { return r.renamed[id] != "" })
	if o.kind == update.Reverted {
		o.removed = missing // Only the failed version has written their states.
	}
	for _, operator := range missing {
		if !slices.Contains(o.removed, operator) {
			return nil, fmt.Errorf("version %d lacks the operator %q; to delete its state, add --remove %[2]q%s",
				o.target.Number, operator, alsoMissing(operator, missing, o.removed))
		}
	}
	if err := declareRemoved(r.code.Conf, o.removed); err != nil {
		return nil, err
	}
	return c.Intake.Readmit(ctx, r.running, r.code, r.kind)
}

// declareRemoved adds operators to those whose state a dataflow abandons.
func declareRemoved(conf config.Conf, operators []string) error {
	declared := conf.Strings(topology.RemovedKey)
	all := make([]any, 0, len(declared)+len(operators))
	for _, name := range declared {
		all = append(all, name)
	}
	for _, name := range operators {
		if slices.Contains(declared, name) {
			continue
		}
		if !conf.Bool(topology.RemovableKey, false) {
			return fmt.Errorf("the program was built with an older gust, and would not start without the operator %q; list that in its Dataflow.Removed", name)
		}
		all = append(all, name)
	}
	if len(all) > 0 {
		conf[topology.RemovedKey] = all
	}
	return nil
}

// alsoMissing continues the refusal for the operator id with the other missing ones that are not declared as removed.
func alsoMissing(id string, missing, declared []string) string {
	others := slices.DeleteFunc(slices.Clone(missing), func(other string) bool { return other == id || slices.Contains(declared, other) })
	if len(others) == 0 {
		return ""
	}
	return "; the same applies to " + strings.Join(others, ", ")
}

func (s dataflowSteps) check(ctx context.Context, c *Controller, p *proposal) error {
	if err := c.checkContent(ctx, p, discardedOperators); err != nil {
		return err
	}
	changes, err := c.noteConversion(ctx, p, s.conversion(c, p.next, p.version))
	for _, change := range slices.Backward(changes) {
		if change.Renamed != "" {
			err = cmp.Or(err, checkStage(p.running, p.next, change))
		}
	}
	return err
}

// discardedOperators is the discardRule of dataflows, whose operators all have state.
func discardedOperators(p *proposal, missing []string, _ statefulFunc) (abandoned []string, _ error) {
	declared := p.next.Code.Conf.Strings(topology.RemovedKey)
	for _, id := range missing {
		if !slices.Contains(declared, id) {
			return nil, fmt.Errorf("the operator %q is missing from the new build; keep its name, or add --rename %[1]q=NEW, or delete its state with --remove %[1]q%s",
				id, alsoMissing(id, missing, declared))
		}
	}
	return missing, nil
}

// checkStage refuses the rename of a source or a sink, which other systems know by its name, and of an operator whose type changes too.
func checkStage(t, next *model.Topology, change rescale.Component) error {
	confOf := func(t *model.Topology, component string) config.Conf {
		if bolt := t.Code.User.Bolts[component]; bolt != nil {
			conf, _ := config.ParseJSON([]byte(bolt.Common.GetJSONConf())) // the submit has checked it
			return conf
		}
		return nil
	}
	before := confOf(t, change.Component)
	after := confOf(next, change.Renamed)
	switch label := before.String(topology.StateLabelKey, ""); {
	case next.Code.User.Spouts[change.Renamed] != nil || after.String(topology.GuaranteeKey, "") != "":
		return fmt.Errorf("%q is a source or a sink, whose state cannot be renamed", change.Component)
	case before != nil && after != nil && label != after.String(topology.StateLabelKey, ""):
		return fmt.Errorf("the state of operator %q has another type in the new build; rename it and change its type in two updates", change.Component)
	}
	return nil
}

// beginDrain pauses the sources only for a conversion, as a kill does. A checkpoint that is taken while windows fire cannot be divided.
func (dataflowSteps) beginDrain(ctx context.Context, d *driver, t *model.Topology, v *model.Versions) error {
	now, err := d.Statistics.Local(ctx, t)
	if err != nil {
		return err
	}
	w := d.newDrain(t, v, now)
	w.limit = min(w.limit, brokenWait)
	w.fixed = true
	return d.startDrain(ctx, t, v, w, v.Next.Converts)
}

func (s dataflowSteps) convert(ctx context.Context, d *driver, t *model.Topology, x *model.Version) (waiting, failure string, _ error) {
	return d.convertIfDue(ctx, t, x, s.conversion)
}

func (dataflowSteps) conversion(c *Controller, t *model.Topology, x *model.Version) rescale.Options {
	return c.withProgram(conversionOf(t, x), t, x)
}

// withProgram adds the program of a dataflow, which alone can read its states, and the renames of its second replica.
func (c *Controller) withProgram(o rescale.Options, t *model.Topology, x *model.Version) rescale.Options {
	for from, to := range x.Renamed {
		o.Target.Renamed[topology.StageComponent(from, 1)] = topology.StageComponent(to, 1)
	}
	o.Program = &rescale.Program{
		Name: "the dataflow's program", Stages: topology.StagesOf(t.Code.User),
		Start: func(ctx context.Context) (rescaleproto.Process, error) {
			nodes := slices.DeleteFunc(nodesOf(t.Assignment), func(node string) bool { return !c.reachable(node) })
			if len(nodes) == 0 {
				return nil, relay.Errorf(extension.Unavailable, "none of its supervisors is reachable")
			}
			return relay.RunProgram(ctx, c.States, o.Scope, nodes[0], t.ID)
		},
	}
	return o
}

func (dataflowSteps) observe(_ context.Context, d *driver, t *model.Topology, now *stats.Topology, e *evidence) error {
	e.emitsExpected = false // Checkpoints show its progress, also without input.
	e.acksExpected = false
	e.workers = worse(e.workers, d.dataflowTrouble(now))
	d.remember(t, now, countCheckpoints(now))
	return nil
}

// countCheckpoints returns a number that grows with each checkpoint.
func countCheckpoints(now *stats.Topology) (count int64) {
	for _, r := range now.Dataflow(func(*stats.Worker) bool { return true }).Replicas {
		if last, found := r.LastCommitted(); found && last.Millis > 0 { // Without a duration, it is the one that was restored.
			count += last.Number + 1
		}
	}
	return count
}

// dataflowTrouble looks at the phase of each replica of a dataflow.
func (d *driver) dataflowTrouble(now *stats.Topology) (found trouble) {
	if len(now.Workers) == 0 { // A home may have no part of its own.
		return found
	}
	rollbacks := d.rollbacks
	for _, r := range now.Dataflow(func(*stats.Worker) bool { return true }).Replicas {
		why := strings.TrimSuffix(fmt.Sprintf("the job is %s: %s", r.Phase, r.Reason), ": ")
		d.rollbacks = max(d.rollbacks, r.Rollbacks)
		if r.Phase != monitor.Running && r.Phase != monitor.Ended {
			found = worse(found, trouble{why: why, fatal: r.Phase == monitor.Halted || r.Rollbacks >= manyRollbacks})
		} else if r.Rollbacks > rollbacks {
			found = worse(found, trouble{why: "the job keeps rolling back to its last checkpoint", fatal: r.Rollbacks >= manyRollbacks, unexplained: true})
		}
	}
	return found
}
