// SPDX-License-Identifier: Apache-2.0

// The parts of an update that a submit needs too, if it finds the states of a killed topology.

package rollout

import (
	"context"
	"embed"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/rescale"
	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/fieldfit"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// CheckSubmit refuses a submit that could not restore a kept field. It lacks the build that has stored the field, so the workers may find more.
func (c *Controller) CheckSubmit(ctx context.Context, s *model.Submission) error {
	next := s.State.Code
	if next.Conf[config.GustStateFields] == nil || next.Conf.String(config.GustStateOnChange, "") == "drop" {
		return nil
	}
	stored, _ := c.storedFields(ctx, s.State) // The workers check the states that cannot be read now.
	if len(stored) == 0 {
		return nil
	}
	renamed, _ := update.ParseRenamed(next.Conf.Strings(config.GustUpdateRenamed)) // The admission has checked it.
	fields, err := compareStored(stored, &model.Code{User: storm.NewStormTopology()}, &fieldfit.Jar{Files: embed.FS{}}, s, renamed)
	if err == nil {
		o := order{kind: update.Updated, removed: next.Conf.Strings(config.GustUpdateRemoved)}
		_, err = checkMisfits(s.State, next, &model.Version{}, o, fields)
	}
	if err != nil {
		return apierr.Invalid("Topology %s is not submitted: %s", s.State.Name(), err)
	}
	return nil
}

// FitStates removes and renames the states that an admitted submit asks for.
func (c *Controller) FitStates(ctx context.Context, s *model.Submission) error {
	t := s.State
	if len(s.Emptied) > 0 {
		if err := c.removeStates(ctx, t, func(state relay.State) bool { return slices.Contains(s.Emptied, boltOfState(state, s.Emptied)) }); err != nil {
			return apierr.Invalid("Topology %s is not submitted, because its keyed state cannot be emptied: %v", t.Name(), err)
		}
	}
	renamed, _ := update.ParseRenamed(t.Code.Conf.Strings(config.GustUpdateRenamed)) // The admission has checked it.
	if len(renamed) == 0 || t.IsDataflow() {
		return nil
	}
	x := &model.Version{Renamed: renamed}
	o := conversionOf(t, x)
	changes, err := c.dueChanges(ctx, o, x)
	if err == nil && len(changes) > 0 {
		_, err = rescale.Run(ctx, c.States, o)
	}
	if err != nil {
		return apierr.Invalid("Topology %s is not submitted, because its keyed state cannot be renamed: %v", t.Name(), err)
	}
	return nil
}
