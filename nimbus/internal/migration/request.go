// SPDX-License-Identifier: Apache-2.0

// The call behind "gust move".

package migration

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/move"
	"github.com/gust-stream/gust/thrift/storm"
)

// Move migrates the executors that an operator has named, one after another. It skips those that are already on the target.
func (mg *Migrator) Move(ctx context.Context, r move.Request) ([]move.Moved, error) {
	t, err := mg.Find(r.Topology)
	if err != nil {
		return nil, err
	}
	left, err := requestedExecutors(t, r)
	if err != nil {
		return nil, err
	}
	moved := []move.Moved{}
	for len(left) > 0 {
		if t = mg.Model.ByID(t.ID); t == nil {
			return nil, apierr.UnknownName(r.Topology)
		}
		open := mg.candidates(r.To)
		if r.To != "" && len(open) == 0 {
			return nil, extension.WithCode(extension.NotFound, fmt.Errorf("no supervisor that accepts work has the id or host %q", r.To))
		}
		if _, there := open[model.SlotsByExecutor(t.Assignment)[left[0]].Node]; there && r.To != "" {
			left = left[1:]
			continue
		}
		m, err := mg.planWithRoom(t, left[0], open)
		m.why = "an operator asked for it"
		if err == nil {
			err = mg.migrate(ctx, m)
		}
		if err != nil && len(moved) > 0 {
			err = fmt.Errorf("%w; others have moved, see gust events", err)
		}
		if err != nil {
			return nil, fmt.Errorf("move task %d of %s: %w", left[0][0], t.Components[left[0]], err)
		}
		moved = append(moved, move.Moved{
			Executors: m.executors, From: move.Place(model.PlaceOf(t.Assignment, m.from)),
			To: move.Place{Supervisor: m.to.Node, Host: mg.Model.HostOf(m.to.Node), Port: m.to.Port},
		})
		left = slices.DeleteFunc(left, func(id storm.ExecutorID) bool { return slices.Contains(m.executors, id) })
	}
	return moved, nil
}

// requestedExecutors returns the executors that a request names, or an error if there are none.
func requestedExecutors(t *model.Topology, r move.Request) ([]storm.ExecutorID, error) {
	var found []storm.ExecutorID
	if site, id := t.SiteAndComponent(r.Component); site != "" {
		r.Component = id
		if site != t.MultiSite.Here {
			return nil, extension.WithCode(extension.Invalid,
				fmt.Errorf("site %s moves its own tasks; this is site %s, and gust slide takes tasks between sites", site, t.MultiSite.Here))
		}
	}
	for _, id := range t.Executors {
		if t.Components[id] == r.Component || id[0] <= int64(r.Task) && int64(r.Task) <= id[1] {
			found = append(found, id)
		}
	}
	switch {
	case r.Component != "" && r.Task != 0:
		return nil, extension.WithCode(extension.Invalid, errors.New("a move names either a component or a task"))
	case len(found) > 0:
		return found, nil
	case r.Component != "":
		return nil, extension.WithCode(extension.NotFound, fmt.Errorf("topology %s runs no component %q", r.Topology, r.Component))
	}
	return nil, extension.WithCode(extension.NotFound, fmt.Errorf("topology %s has no task %d", r.Topology, r.Task))
}
