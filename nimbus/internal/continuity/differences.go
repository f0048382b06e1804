// SPDX-License-Identifier: Apache-2.0

// Finding the differences of each kind.

package continuity

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/format/routing"
	"github.com/gust-stream/gust/internal/kafkaspout"
	"github.com/gust-stream/gust/internal/state/basis"
	"github.com/gust-stream/gust/internal/state/discovery"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

// compareLayout checks the tasks and the groupings, and reports whether the state is dropped for them. An update converts the state instead.
func (in Input) compareLayout(s *State) (dropped bool, _ error) {
	bolt := in.nameOf(s)
	tasks := in.Next.TaskCount(bolt)
	other := slices.IndexFunc(s.Tasks, func(count int32) bool { return count != tasks })
	change := routing.Compare(s.Routing, in.Next.Routings[bolt].Inputs)
	staysPut := slices.Contains(in.Next.Conf.Strings(config.GustStateRegrouped), bolt)
	switch {
	case tasks == 0:
	case other >= 0 && in.drops():
		return true, nil
	case in.Converts:
	case change != nil && tasks > 1 && !staysPut: // The advice for a changed grouping also covers the number of tasks.
		return false, in.routingChanged(s, tasks, change)
	case other >= 0:
		return false, in.tasksChanged(s, s.Tasks[other], tasks)
	}
	return false, nil
}

func (in Input) changedSettings(s *State) []basis.Change {
	if s.Basis == nil || s.Name != s.Bolt+fieldstate.Suffix {
		return nil
	}
	return s.Basis.ChangedSettings(in.Next.Bases[in.nameOf(s)].Basis)
}

// ChangedSettings returns, by the bolts' new names, the settings about which Compare needs the analysis.
func (in Input) ChangedSettings() map[string][]string {
	changed := map[string][]string{}
	for i := range in.States {
		s := &in.States[i]
		for _, change := range in.changedSettings(s) {
			changed[in.nameOf(s)] = append(changed[in.nameOf(s)], change.Setting)
		}
	}
	return changed
}

// analysed returns nil unless the analysis has succeeded for a component.
func (in Input) analysed(id string) *discovery.Component {
	if in.Report == nil || in.Report.Components[id] == nil || in.Report.Components[id].Error != "" {
		return nil
	}
	return in.Report.Components[id]
}

func (in Input) settingDifferences(s *State) (found []difference) {
	bolt := in.nameOf(s)
	c := in.analysed(bolt)
	remedy := "restore the old value"
	if in.Kind == update.Restored {
		remedy = "stay on the running version"
	}
	for _, change := range in.changedSettings(s) {
		effect := "its kept fields were shaped by the old value"
		if c == nil {
			effect = "Nimbus cannot analyse whether its kept fields depend on that, as its log explains"
		} else if !slices.Contains(c.Shaping, change.Setting) {
			continue
		}
		setting := strings.TrimPrefix(change.Setting, basis.KeyPrefix)
		values := ""
		if !basis.IsDigest(change.From) && !basis.IsDigest(change.To) {
			values = fmt.Sprintf(" from %s to %s", change.From, change.To)
		}
		found = append(found, difference{
			name: fmt.Sprintf("%s/%s=%s", bolt, setting, change.To), state: s, remedy: remedy,
			what: fmt.Sprintf("the setting %.200s of the bolt %.200q has changed%s, and %s", setting, bolt, values, effect),
		})
	}
	return found
}

// abandonedFields finds a stored bolt of which auto would keep nothing any more.
func (in Input) abandonedFields(s *State) []difference {
	bolt := in.nameOf(s)
	c := in.analysed(bolt)
	isStored := s.InUse && s.Name == s.Bolt+fieldstate.Suffix
	isGivenUp := in.drops() || in.removes(s)
	if !isStored || isGivenUp || in.Admitted || c == nil || in.keepsFields(bolt) || c.Obstacle() == "" {
		return nil
	}
	return []difference{{
		name: bolt + "/unkept", remedy: "name its other fields in " + config.GustStateFields,
		what: fmt.Sprintf("the bolt %.200q would start from zero beside its stored fields, because %.500s", bolt, c.Obstacle()),
	}}
}

// feedDifferences finds the spouts that would give a state the records of a topic without the offsets up to which it has them.
func (in Input) feedDifferences(s *State) (found []difference) {
	if s.Basis == nil {
		return nil
	}
	feeds := in.Next.Bases[in.nameOf(s)].Feeds
	for _, old := range s.Basis.Feeds {
		i := slices.IndexFunc(feeds, func(next kafkaspout.Subscription) bool {
			return next.SharesTopics(old) && !slices.ContainsFunc(s.Basis.Feeds, next.SharesOffsets)
		})
		if i < 0 || slices.ContainsFunc(feeds, old.SharesOffsets) {
			continue
		}
		next := feeds[i]
		d := difference{state: s, name: next.Spout + "/group.id=" + basis.Short(next.Group), remedy: "give the spout its former group.id"}
		change := fmt.Sprintf("its group.id has changed from %.200q to %.200q", old.Group, next.Group)
		if old.Group == next.Group {
			d.name = next.Spout + "/bootstrap.servers=" + basis.Short(next.Brokers)
			d.remedy = "keep one of the former addresses in bootstrap.servers"
			change = fmt.Sprintf("its brokers have changed from %.200q to %.200q, which may be another cluster", old.Brokers, next.Brokers)
		}
		d.what = fmt.Sprintf("the spout %.200q feeds the state of %.200q, and %s, so records would count twice or be skipped", next.Spout, s.Bolt, change)
		found = append(found, d)
	}
	return found
}

func (in Input) topicsRead(continued []*State) map[string][]string {
	read := map[string][]string{}
	for _, s := range continued {
		if s.Basis == nil {
			continue
		}
		for _, next := range in.Next.Bases[in.nameOf(s)].Feeds {
			read[next.Spout] = slices.Clip(read[next.Spout])
			for _, old := range s.Basis.Feeds {
				if next.SharesOffsets(old) {
					read[next.Spout] = with(read[next.Spout], old.Topics)
				}
			}
		}
	}
	return read
}

// sharedGroups finds the spouts that would overwrite the offsets of another topology, where either of them feeds kept state.
func (in Input) sharedGroups() (found []difference) {
	for _, own := range NeighboursOf(in.Next) {
		for _, other := range in.Others {
			if matters := own.FeedsState || other.FeedsState; !matters || !own.SharesOffsets(other.Subscription) {
				continue
			}
			found = append(found, difference{
				name: own.Spout + "/shared", remedy: "give the spout a group.id of its own",
				what: fmt.Sprintf("the spout %.200q reads a topic with the group.id %.200q, as the running topology %s does, so kept state would skip or repeat records",
					own.Spout, own.Group, other.Topology),
			})
		}
	}
	return found
}

// NeighboursOf returns the Kafka spouts of a topology.
func NeighboursOf(c *model.Code) (spouts []Neighbour) {
	subscriptions := kafkaspout.Subscriptions(c.Conf, c.User)
	if len(subscriptions) == 0 {
		return nil
	}
	feeds := kafkaspout.Feeds(c.Conf, c.User)
	for _, s := range subscriptions {
		feedsState := slices.ContainsFunc(feeds, func(f kafkaspout.Feed) bool { return f.Spout == s.Spout && len(f.Bolts) > 0 && !f.Off })
		spouts = append(spouts, Neighbour{Subscription: s, Topology: c.Conf.String(config.TopologyName, ""), FeedsState: feedsState})
	}
	return spouts
}

func (in Input) lackingFields() (found []difference) {
	for _, bolt := range slices.Sorted(maps.Keys(in.Next.User.Bolts)) {
		c := in.analysed(bolt)
		if c == nil || in.Admitted {
			continue
		}
		for _, path := range c.Lacking {
			found = append(found, difference{
				name: bolt + "/" + path, remedy: "name it in " + config.GustStateFields + " too",
				what: fmt.Sprintf("the kept fields of the bolt %.200q depend on its field %.200s, which a restart would reset", bolt, path),
			})
		}
	}
	return found
}

func (in Input) replayingSpouts() (found []difference) {
	for _, spout := range slices.Sorted(maps.Keys(in.Next.User.Spouts)) {
		c := in.analysed(spout)
		if c == nil || c.Replays == "" || in.Admitted {
			continue
		}
		bolts := kafkaspout.Downstream(in.Next.User, spout)
		if i := slices.IndexFunc(bolts, in.keepsFields); i >= 0 {
			found = append(found, difference{
				name: spout + "/replay", remedy: "let the spout store its position or keep no fields behind it",
				what: fmt.Sprintf("the spout %.200q reads %s from its start after each restart, so the kept fields of %.200q would count it all again",
					spout, c.Replays, bolts[i]),
			})
		}
	}
	return found
}
