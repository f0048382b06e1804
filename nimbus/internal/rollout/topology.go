// SPDX-License-Identifier: Apache-2.0

// The steps of a topology of spouts and bolts in one site.

package rollout

import (
	"context"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/rescale"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/stats"
)

type topologySteps struct{ oneSite }

func (topologySteps) admit(ctx context.Context, c *Controller, s Submit, _ config.Conf, _ []string) (*model.Submission, error) {
	return c.Intake.Admit(ctx, s)
}

func (topologySteps) readmit(ctx context.Context, c *Controller, r restoration) (*model.Submission, error) {
	return c.Intake.Readmit(ctx, r.running, r.code, r.kind)
}

func (topologySteps) check(ctx context.Context, c *Controller, p *proposal) error {
	if err := c.checkContent(ctx, p, discardedComponents); err != nil {
		return err
	}
	p.notePrior()
	return c.checkRescale(ctx, p, conversionOf(p.next, p.version))
}

// discardedComponents is the discardRule of topologies. Package continuity has judged the states in this site, which an update within one site
// does not abandon, because it keeps copies.
func discardedComponents(p *proposal, missing []string, stateful statefulFunc) (abandoned []string, _ error) {
	if p.running.MultiSite == nil {
		return nil, nil
	}
	keyed := func(id string) bool { return stateful(p.running, id) || keyedInAnySite(p.running, id) }
	for _, id := range missing {
		if p.kind == update.Updated && keyed(id) && !slices.Contains(p.removed, id) {
			return nil, fmt.Errorf("the component %q has keyed state and is missing from the new version; keep its name, take the state along with "+
				"--rename %[1]q=NEW, or leave it behind with --remove %[1]q; for storm jar, use -c %s=%[1]s=NEW or -c %[3]s=%[1]s",
				id, config.GustUpdateRenamed, config.GustUpdateRemoved)
		}
	}
	if p.next.Code.Conf.String(config.GustStateOnChange, "") != "drop" {
		return nil, nil
	}
	for _, id := range userComponents(p.next.Code) {
		if keyed(id) && p.next.TaskCount(id) != p.running.TaskCount(id) {
			abandoned = append(abandoned, id)
		}
	}
	return abandoned, nil
}

// checkRescale refuses a version for which the states of a topology cannot be converted.
func (c *Controller) checkRescale(ctx context.Context, p *proposal, o rescale.Options) error {
	changes, err := c.noteConversion(ctx, p, o)
	if err != nil || len(changes) == 0 {
		return err
	}
	if err := rescale.Check(ctx, c.States, o); err != nil {
		return fmt.Errorf("%w; see docs/operate/updating.md", err)
	}
	return nil
}

func (topologySteps) beginDrain(ctx context.Context, d *driver, t *model.Topology, v *model.Versions) error {
	now, err := d.Statistics.Local(ctx, t)
	if err != nil {
		return err
	}
	w := d.newDrain(t, v, now)
	if x := v.Current(); x.Status == update.Failed && d.latestDeath(t, now).why != "" && countCompletions(t, now, x.AcksExpected) == 0 {
		w.limit = 0 // It has died at its start.
	}
	return d.startDrain(ctx, t, v, w, true)
}

func (s topologySteps) convert(ctx context.Context, d *driver, t *model.Topology, x *model.Version) (waiting, failure string, _ error) {
	return d.convertIfDue(ctx, t, x, s.conversion)
}

func (topologySteps) conversion(_ *Controller, t *model.Topology, x *model.Version) rescale.Options {
	return conversionOf(t, x)
}

func (topologySteps) observe(ctx context.Context, d *driver, t *model.Topology, now *stats.Topology, e *evidence) (err error) {
	e.starting, e.unreported = startingComponents(now)
	if e.work, err = d.workTrouble(ctx, t, now); err != nil {
		return err
	}
	d.rememberTuples(t, now, e.acksExpected)
	e.idleSuccessor = d.trial.idleSuccessor(t, now)
	return nil
}

// rememberTuples is remember for a topology. A tuple that has completed was emitted, perhaps in another site.
func (d *driver) rememberTuples(t *model.Topology, now *stats.Topology, acksExpected bool) {
	completions := countCompletions(t, now, acksExpected)
	d.remember(t, now, completions)
	if completions > 0 {
		d.trial.emitted = true
	}
}

// countCompletions returns the spouts' acks. Where the spouts get none, because they do not track their tuples or run in another site, it
// returns what the bolts have executed.
func countCompletions(t *model.Topology, now *stats.Topology, acksExpected bool) (count int64) {
	if spouts := spoutTotals(t, now, stats.AllTime); acksExpected || spouts.Acked+spouts.Failed > 0 {
		return spouts.Acked
	}
	for _, component := range now.Components(stats.AllTime, false) {
		count += component.Executed
	}
	return count
}
