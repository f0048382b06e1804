// SPDX-License-Identifier: Apache-2.0

// Keeping keyed states away from supervisors that have no room for their tables.
//
// The sizes come from inventories that may be a minute old, and a state also grows after it was placed. A supervisor therefore reports a
// recovery that does not fit, and its worker is placed again as soon as another supervisor has the room.

package replication

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/thrift/storm"
)

// inventoryTimeout bounds the reading of an inventory for a caller that has no context.
const inventoryTimeout = 5 * time.Second

// executorSize describes the keyed states of an executor.
type executorSize struct {
	bytes uint64
	// elsewhere is set if one of them is not on the executor's supervisor.
	elsewhere bool
}

// executorSizes returns the sizes of a topology's states. Of several inventories that list a state, the one that was opened last counts.
func executorSizes(t *model.Topology, inventories map[string]statestore.Inventory) map[scheduler.Executor]executorSize {
	type holder struct {
		node   string
		opened int64
		bytes  uint64
	}
	newest := map[stateapi.Name]holder{}
	for node, inventory := range inventories {
		for _, c := range inventory.Components {
			for _, task := range c.Here {
				name := c.Name(task)
				if c.Topology == t.Name() && c.Owner == t.Code.Submitter() && c.Opened >= newest[name].opened {
					newest[name] = holder{node, c.Opened, c.Bytes / uint64(len(c.Here))}
				}
			}
		}
	}
	sizes := map[scheduler.Executor]executorSize{}
	for name, h := range newest {
		if id, ok := t.ExecutorOfState(name); ok {
			size := sizes[model.SchedulerExecutor(id)]
			size.bytes += h.bytes
			size.elsewhere = size.elsewhere || h.node != string(t.NodeOfState(&stateapi.Definition{Name: name}))
			sizes[model.SchedulerExecutor(id)] = size
		}
	}
	return sizes
}

// placement adapts the scheduler's input to the supervisors' room. It does no I/O.
type placement struct {
	in    *scheduler.Input
	rooms map[string]model.StateRoom
	// open lists the supervisors that have a free slot, and room on their disks.
	open []string
	// need is the room for the largest worker whose states must be recovered.
	need uint64
}

func newPlacement(in *scheduler.Input, roomOf func(node string) model.StateRoom) *placement {
	p := &placement{in: in, rooms: map[string]model.StateRoom{}}
	used := map[scheduler.Slot]bool{}
	for i := range in.Topologies {
		w := &in.Topologies[i]
		lost := map[scheduler.Slot]uint64{}
		for _, c := range w.Current {
			used[c.Slot] = true
			if bytes := w.States[c.Executor].Lost; bytes > 0 {
				lost[c.Slot] += bytes
				p.need = max(p.need, model.WithMargin(lost[c.Slot]))
			}
		}
	}
	for _, s := range in.Supervisors {
		p.rooms[s.ID] = roomOf(s.ID)
		free := func(port int32) bool { return !used[scheduler.Slot{Node: s.ID, Port: port}] }
		if slices.ContainsFunc(s.Ports, free) && !p.rooms[s.ID].DiskFull {
			p.open = append(p.open, s.ID)
		}
	}
	return p
}

// stalls reports whether some supervisor cannot recover a state of a topology.
func (p *placement) stalls(name string) bool {
	for _, room := range p.rooms {
		if slices.Contains(room.Stalled, name) {
			return true
		}
	}
	return false
}

// releaseStalled takes a topology off the slots whose recoveries lack room, if another supervisor has enough.
func (p *placement) releaseStalled(w *scheduler.Topology, name string, sizes map[scheduler.Executor]executorSize) {
	stalled := map[scheduler.Slot]executorSize{}
	for _, c := range w.Current {
		if slices.Contains(p.rooms[c.Slot.Node].Stalled, name) {
			slot := stalled[c.Slot]
			slot.bytes += sizes[c.Executor].bytes
			slot.elsewhere = slot.elsewhere || sizes[c.Executor].elsewhere
			stalled[c.Slot] = slot
		}
	}
	for slot, size := range stalled {
		need := model.WithMargin(size.bytes)
		fits := func(node string) bool { return len(p.rooms[node].Stalled) == 0 && p.rooms[node].Free >= need }
		if size.elsewhere && slices.ContainsFunc(p.open, fits) {
			w.Current = slices.DeleteFunc(w.Current, func(c scheduler.Current) bool { return c.Slot == slot })
			p.need = max(p.need, need)
		}
	}
}

// avoidFull makes the supervisors that lack room the scheduler's last choice. If the largest worker fits nowhere, it waits where the most
// is free.
func (p *placement) avoidFull() {
	var most uint64
	for _, node := range p.open {
		if len(p.rooms[node].Stalled) == 0 {
			most = max(most, p.rooms[node].Free)
		}
	}
	fits := func(node string) bool {
		return len(p.rooms[node].Stalled) == 0 && p.rooms[node].Free >= min(p.need, most)
	}
	roomy := func(node string) bool { return fits(node) && !p.rooms[node].Tight }
	preferred := fits
	if slices.ContainsFunc(p.open, roomy) {
		preferred = roomy
	}
	for i := range p.in.Supervisors {
		s := &p.in.Supervisors[i]
		s.Slow = s.Slow || !preferred(s.ID) || p.rooms[s.ID].DiskFull
	}
}

// addRoom adapts the scheduler's input, whose lost states have their sizes, to the supervisors' room.
func (rc *Controller) addRoom(ctx context.Context, in *scheduler.Input, topologies []*model.Topology) {
	now := rc.Now()
	p := newPlacement(in, func(node string) model.StateRoom { return rc.Model.StateRoom(node, now) })
	for i, t := range topologies {
		if !t.Readable() || !p.stalls(t.Name()) {
			continue
		}
		inventories, err := rc.States.Inventories(ctx)
		if err != nil {
			rc.Log.Warn("cannot read the sizes of keyed states; a recovery that lacks room stays where it is", zap.Error(err))
			break
		}
		p.releaseStalled(&in.Topologies[i], t.Name(), executorSizes(t, inventories))
	}
	p.avoidFull()
}

// dropFullTargets removes from open the supervisors that have no room for the states that would migrate with an executor.
func (rc *Controller) dropFullTargets(t *model.Topology, id storm.ExecutorID, open map[string][]int64) {
	now := rc.Now()
	slots := model.SlotsByExecutor(t.Assignment)
	from := slots[id]
	need := model.WithMargin(rc.Model.StateRoom(from.Node, now).Used) // Usually all of the supervisor's states would fit.
	lacks := func(node string) bool { return node != from.Node && rc.Model.StateRoom(node, now).Free < need }
	if !slices.ContainsFunc(slices.Collect(maps.Keys(open)), lacks) {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), inventoryTimeout)
	defer cancel()
	alone := t.IsDataflow() || t.OnGo(id) && t.Code.User.Bolts[t.Components[id]] != nil // Otherwise its whole worker migrates.
	var bytes uint64
	for name, size := range rc.SizesOn(ctx, from.Node) {
		executor, ok := t.ExecutorOfState(name)
		if ok && name.Topology == t.Name() && (executor == id || !alone && slots[executor] == from) {
			bytes += size
		}
	}
	need = model.WithMargin(bytes)
	maps.DeleteFunc(open, func(node string, _ []int64) bool { return lacks(node) })
}

// LargestOn returns the first task of the executor whose keyed states take most room on the supervisor that it runs on.
func (rc *Controller) LargestOn(ctx context.Context, node string) (problems.Task, bool) {
	sizes := map[problems.Task]uint64{}
	for name, size := range rc.SizesOn(ctx, node) {
		t := rc.Model.ByName(name.Topology)
		if t == nil || !t.Readable() || t.StateOwner() != name.Owner {
			continue
		}
		if executor, ok := t.ExecutorOfState(name); ok && string(t.NodeOfState(&stateapi.Definition{Name: name})) == node {
			sizes[problems.Task{Topology: t.Name(), ID: executor[0]}] += size
		}
	}
	if len(sizes) == 0 {
		return problems.Task{}, false
	}
	return slices.MaxFunc(slices.Collect(maps.Keys(sizes)), func(a, b problems.Task) int {
		return cmp.Or(cmp.Compare(sizes[a], sizes[b]), cmp.Compare(b.Topology, a.Topology), cmp.Compare(b.ID, a.ID))
	}), true
}
