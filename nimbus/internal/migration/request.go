// SPDX-License-Identifier: Apache-2.0

// The call behind "gust move".

package migration

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/move"
	"github.com/gust-stream/gust/thrift/storm"
)

// maxReplans is how often a move chooses another target because a scheduling pass has just taken the first.
const maxReplans = 3

// Move migrates the executors that an operator has named, one after another, or for a dataflow one worker's after another's. It skips
// those that are already on the target.
func (mg *Migrator) Move(ctx context.Context, r move.Request) ([]move.Moved, error) {
	t, err := mg.Find(ctx, r.Topology)
	if err != nil {
		return nil, err
	}
	left, err := requestedExecutors(t, r)
	if err != nil {
		return nil, err
	}
	moved := []move.Moved{}
	for replans := 0; len(left) > 0; {
		if t = mg.Model.ByID(t.ID); t == nil {
			return nil, apierr.UnknownName(r.Topology)
		}
		open, port, err := mg.requestedTargets(r.To)
		if err != nil {
			return nil, extension.WithCode(extension.NotFound, err)
		}
		slots := model.SlotsByExecutor(t.Assignment)
		from := slots[left[0]]
		together := slices.DeleteFunc(slices.Clone(left), func(id storm.ExecutorID) bool { return slots[id] != from })
		var m plan
		switch _, near := open[from.Node]; {
		case near && r.To != "" && (port == 0 || port == from.Port):
			left = slices.DeleteFunc(left, func(id storm.ExecutorID) bool { return slots[id] == from })
			continue
		case t.IsDataflow():
			m, err = mg.planner().planDataflow(t, together, open, port)
		case near && port != 0:
			err = errors.New("only the tasks of a dataflow can move within their supervisor")
		default:
			m, err = mg.planner().planWithRoom(t, left[0], open)
		}
		m.why = "an operator asked for it"
		if err == nil {
			err = mg.migrate(ctx, m)
		}
		if errors.Is(err, errOutdated) && replans < maxReplans {
			replans++
			continue
		}
		if err != nil && len(moved) > 0 {
			err = fmt.Errorf("%w; others have moved, see gust events", err)
		}
		if err != nil {
			return nil, fmt.Errorf("move task %d of %s: %w", left[0][0], t.Components[left[0]], err)
		}
		mg.noteMove(t)
		moved = append(moved, move.Moved{
			Executors: m.executors, From: move.Place(model.PlaceOf(t.Assignment, m.from)),
			To: move.Place{Supervisor: m.to.Node, Host: mg.Model.HostOf(m.to.Node), Port: m.to.Port},
		})
		left = slices.DeleteFunc(left, func(id storm.ExecutorID) bool { return slices.Contains(m.executors, id) })
	}
	return moved, nil
}

// requestedTargets returns the ports of the supervisors that a request allows. If it names a slot, they are reduced to its port, which
// is also returned.
func (mg *Migrator) requestedTargets(to string) (open map[string][]int64, port int64, _ error) {
	if open = mg.candidates(to); len(open) > 0 || to == "" {
		return open, 0, nil
	}
	name, digits, _ := net.SplitHostPort(to)
	port, err := strconv.ParseInt(digits, 10, 64)
	if err != nil || name == "" {
		return nil, 0, fmt.Errorf("no supervisor that accepts work has the id or host %q", to)
	}
	for node, ports := range mg.candidates(name) {
		if slices.Contains(ports, port) {
			open[node] = []int64{port}
		}
	}
	if len(open) == 0 {
		return nil, 0, fmt.Errorf("no supervisor that accepts work has the id or host %q and the port %d", name, port)
	}
	return open, port, nil
}

// listedExecutors returns the executors that run the tasks of a list such as "7,9-12".
func listedExecutors(t *model.Topology, list string) ([]storm.ExecutorID, error) {
	listed := make([]bool, len(t.Code.Tasks)+1)
	for entry := range strings.SplitSeq(list, ",") {
		low, high, isRange := strings.Cut(entry, "-")
		if !isRange {
			high = low
		}
		first, err := strconv.Atoi(strings.TrimSpace(low))
		last, err2 := strconv.Atoi(strings.TrimSpace(high))
		switch {
		case err != nil || err2 != nil || first < 1 || first > last:
			return nil, extension.WithCode(extension.Invalid, fmt.Errorf("%.40q is neither a task id nor a range of them, such as 9-12", entry))
		case last >= len(listed):
			return nil, extension.WithCode(extension.NotFound, fmt.Errorf("topology %s has no task %d", t.Name(), last))
		}
		for task := first; task <= last; task++ {
			listed[task] = true
		}
	}
	var found []storm.ExecutorID
	for _, id := range t.Executors {
		if own := listed[id[0] : id[1]+1]; slices.Contains(own, true) {
			found = append(found, id)
			clear(own)
		}
	}
	if task := slices.Index(listed, true); task >= 0 {
		return nil, extension.WithCode(extension.NotFound, fmt.Errorf("task %d of topology %s does not run in this site", task, t.Name()))
	}
	return found, nil
}

// requestedExecutors returns the executors that a request names, or an error if there are none.
func requestedExecutors(t *model.Topology, r move.Request) ([]storm.ExecutorID, error) {
	if r.Tasks != "" && (r.Component != "" || r.Task != 0) {
		return nil, extension.WithCode(extension.Invalid, errors.New("a move names either a component or tasks"))
	} else if r.Tasks != "" {
		return listedExecutors(t, r.Tasks)
	}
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
