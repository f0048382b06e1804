// SPDX-License-Identifier: Apache-2.0

// The interface behind which topologies, dataflows and multi-site topologies differ.

package rollout

import (
	"context"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/rescale"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/stats"
)

// steps is what a kind of job does in the steps of an update (doc.go). Its implementations hold no state. A multi-site kind embeds the
// plain one, and adds to its steps.
type steps interface {
	// admit and readmit begin step 1, for a new version and for a copy of an earlier one. check compares either with the running version.
	admit(ctx context.Context, c *Controller, s Submit, conf config.Conf, removed []string) (*model.Submission, error)
	readmit(ctx context.Context, c *Controller, r restoration) (*model.Submission, error)
	check(ctx context.Context, c *Controller, p *proposal) error
	// planSites returns the multi-site record of the version with an id and a code, or nil, in step 2.
	planSites(c *Controller, t *model.Topology, id string, code *model.Code) (*model.MultiSite, error)
	// beginDrain begins step 3.
	beginDrain(ctx context.Context, d *driver, t *model.Topology, v *model.Versions) error
	// switchOver is step 4, unless it returns what that is waiting for.
	switchOver(ctx context.Context, d *driver, t *model.Topology, v *model.Versions) (waiting string, err error)
	// convert ends step 5, unless it returns what that is waiting for. failure is why the version cannot start.
	convert(ctx context.Context, d *driver, t *model.Topology, x *model.Version) (waiting, failure string, err error)
	// observe adds what the statistics say to the evidence of step 6, and to the driver's trial.
	observe(ctx context.Context, d *driver, t *model.Topology, now *stats.Topology, e *evidence) error
}

// memberSteps is what a member does for the update of another site, in steps 5 and 6.
type memberSteps interface {
	steps
	// conversion returns the options that fit this site's states to t, which is the version x.
	conversion(c *Controller, t *model.Topology, x *model.Version) rescale.Options
	// partTrouble looks at the member's workers once.
	partTrouble(ctx context.Context, d *driver, t *model.Topology, now *stats.Topology, window time.Duration) (trouble, error)
}

// stepsOf returns the steps for the kind of a topology.
func stepsOf(t *model.Topology) steps {
	switch {
	case t.MultiSite != nil:
		return multiSiteStepsOf(t)
	case t.IsDataflow():
		return dataflowSteps{}
	}
	return topologySteps{}
}

func multiSiteStepsOf(t *model.Topology) memberSteps {
	if t.IsDataflow() {
		return multiSiteDataflowSteps{}
	}
	return multiSiteTopologySteps{}
}

// proposal is a version that step 1 checks. The checks complete the version, and add to the warnings.
type proposal struct {
	order
	// history is that of running, and may be nil. next is the state of submission.
	running, next *model.Topology
	history       *model.Versions
	submission    *model.Submission
	version       *model.Version
	warnings      []string
	// unfit has the bolts of which the version deletes kept fields, by their present names.
	unfit []string
}

// restoration is the code of an earlier version, of which a rollback makes a copy.
type restoration struct {
	// order has the earlier version as its target. readmit may complete it.
	order   *order
	running *model.Topology
	code    *model.Code
	// renamed has the names in code of the components that have other ones in running.
	renamed map[string]string
	// kind is that of the order, or Reverted for any rollback that brings the earlier states back.
	kind update.Kind
}

// oneSite has the steps that all jobs without other sites share.
type oneSite struct{}

func (oneSite) planSites(*Controller, *model.Topology, string, *model.Code) (*model.MultiSite, error) {
	return nil, nil //nolint:nilnil // such a job has no record
}

func (oneSite) switchOver(ctx context.Context, d *driver, t *model.Topology, v *model.Versions) (waiting string, _ error) {
	reason, err := d.trySwitch(ctx, t, v, func(_, _ *model.Topology) error { return nil })
	return "", d.endSwitch(ctx, t, v, reason, err)
}
