// SPDX-License-Identifier: Apache-2.0

// An update to the running code with other parallelisms.

package rollout

import (
	"context"
	"errors"
	"fmt"
	"maps"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// byAutoscaling is the author of a resized version in the history.
const byAutoscaling = update.ByAutoscaling

// Settled reports whether no update or rollback of a topology is in progress.
func (c *Controller) Settled(t *model.Topology) bool { return inProgress(c.Model.VersionsOf(t)) == nil }

// Resize begins an update of a topology to its own code and conf, in which some components have other numbers of executors and tasks.
// Their keyed states are rescaled. It serves autoscaling, and authorizes nobody.
func (c *Controller) Resize(ctx context.Context, of *model.Topology, executors, tasks map[string]int32, dryRun bool) error {
	t, v := c.Model.WithVersions(of.Name())
	if t == nil || t.ID != of.ID {
		return errChanged
	}
	if _, err := c.resize(ctx, t, v, executors, tasks, dryRun); err != nil {
		return errors.New(reasonOf(err))
	}
	return nil
}

func (c *Controller) resize(ctx context.Context, t *model.Topology, v *model.Versions, executors, tasks map[string]int32, dryRun bool) (update.Plan, error) {
	if err := checkRunning(t, v, update.Updated); err != nil {
		return update.Plan{}, err
	}
	if t.IsDataflow() {
		return update.Plan{}, errors.New("only its program sets the numbers of tasks of a dataflow")
	}
	s, err := c.readmitRunning(ctx, t, v, tasks)
	if err != nil {
		return update.Plan{}, err
	}
	maps.Copy(s.State.Base.ComponentExecutors, executors)
	s.State.SetCode(s.State.Code)
	return c.accept(ctx, t, v, s, order{kind: update.Updated, by: byAutoscaling, sameCode: true, dryRun: dryRun})
}

// readmitRunning returns a copy of the running version, in which some components have other numbers of tasks.
func (c *Controller) readmitRunning(ctx context.Context, t *model.Topology, v *model.Versions, tasks map[string]int32) (*model.Submission, error) {
	code, err := c.readCode(ctx, historyOf(t, v).Current())
	if err == nil {
		code, err = resized(code, tasks)
	}
	if err != nil {
		return nil, err
	}
	s, err := c.Intake.Readmit(ctx, t, code, update.Reverted) // Its code fits the states, since it is the running one.
	if err != nil {
		return nil, err
	}
	s.State.Base.NumWorkers, s.State.Base.ComponentExecutors = t.Base.NumWorkers, maps.Clone(t.Base.ComponentExecutors)
	return s, nil
}

// resized changes code, which must not be shared, and returns what follows from it.
func resized(code *model.Code, tasks map[string]int32) (*model.Code, error) {
	for _, key := range []string{config.GustUpdateClient, config.GustUpdateRemoved, config.GustUpdateRenamed, config.GustStateRegrouped} {
		delete(code.Conf, key)
	}
	for id, count := range tasks {
		var common *storm.ComponentCommon
		if bolt := code.User.Bolts[id]; bolt != nil {
			common = bolt.Common
		} else if spout := code.User.Spouts[id]; spout != nil {
			common = spout.Common
		}
		switch limit := code.Conf.Int(config.TopologyMaxTaskParallelism, int64(count)); {
		case common == nil:
			return nil, fmt.Errorf("it has no component %q", id)
		case count < 1 || int64(count) > limit:
			return nil, fmt.Errorf("%s cannot have %d tasks; the least is 1, and the most is %s", id, count, config.TopologyMaxTaskParallelism)
		case code.Conf.String(config.GustStateOnChange, "") == "drop":
			return nil, fmt.Errorf("%s is drop, so the change could delete keyed state", config.GustStateOnChange)
		}
		own, _ := config.ParseJSON([]byte(common.GetJSONConf())) // it may have none
		text, err := config.Merge(own, config.Conf{config.TopologyTasks: int64(count)}).JSON()
		if err != nil {
			return nil, err
		}
		common.JSONConf, common.ParallelismHint = new(string(text)), &count
	}
	return model.NewCode(code.Conf, code.User)
}
