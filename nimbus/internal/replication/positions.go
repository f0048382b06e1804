// SPDX-License-Identifier: Apache-2.0

// This file tells the Kafka spouts of a new topology id whether they continue from their committed offsets.
//
// A group's offsets may be older than the state that the spout feeds, because a version may create the state and never reach the brokers.
// EARLIEST therefore continues only from the offsets of ids that have run with that state. An update carries the time of the first of
// these ids in its conf, and the states' records keep it beyond a kill. Where it is unknown, no earlier id counts.

package replication

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/kafkaspout"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// succession is what a new topology id finds of its predecessors.
type succession struct {
	// replaces is true for an update or a rollback, and running is then the version that it replaces, or nil.
	replaces bool
	running  *model.Code
	// stored has the bolts of either version whose states outlast the start.
	stored map[string]bool
	// removed has the bolts whose states an update leaves behind on purpose, and dropped has those whose states it deletes.
	removed map[string]bool
	dropped []string
	// usedSince has the latest SetRecord.UsedSince among the states of each bolt.
	usedSince map[string]int64
	// renamed maps the former names of bolts to their new names.
	renamed map[string]string
	// read is continuity.Verdict.Read.
	read map[string][]string
}

// usedSince returns the SetRecord.UsedSince of the record that follows old.
func (s *recordSet) usedSince(old, next replica.SetRecord) int64 {
	if next.UsedSince != 0 && next.Config.History.ID == old.Config.History.ID {
		return next.UsedSince
	}
	if s.sides == nil || !next.Exists() || next.Def.Encoder == stateapi.DataflowEncoder {
		return 0
	}
	t := s.sides.find(next.Def.Topology)
	if t == nil || t.Held || t.Code == nil || t.Code.Submitter() != next.Def.Owner {
		return 0
	}
	if _, runsHere := t.ExecutorOfState(next.Def.Name); !runsHere {
		return 0
	}
	return kafkaspout.TimeOf(t.ID)
}

// boltsUsedSince returns succession.usedSince. It does not use the snapshot, which a new leader may not have yet.
func (rc *Controller) boltsUsedSince(ctx context.Context, c *model.Code, renamed map[string]string) (map[string]int64, error) {
	since := map[string]int64{}
	if !kafkaspout.FeedsState(c.Conf, c.User) {
		return since, nil
	}
	records, err := rc.States.RecordsOf(ctx, c.Conf.String(config.TopologyName, ""), c.Submitter())
	if err != nil {
		return nil, fmt.Errorf("read the records of the state that Kafka spouts feed: %w", err)
	}
	for _, record := range records {
		bolt := componentWithBolt(record.Def.Component, record.Bolt, func(id string) bool { return c.User.Bolts[id] != nil || renamed[id] != "" })
		bolt = cmp.Or(renamed[bolt], bolt)
		since[bolt] = max(since[bolt], record.UsedSince)
	}
	return since, nil
}

// storedBolts returns the bolts of c, and of the version that it replaces, that have a state. running may be nil.
func (rc *Controller) storedBolts(c *model.Code, running *model.Topology, known []statestore.StateComponent) map[string]bool {
	name := c.Conf.String(config.TopologyName, "")
	stored := map[string]bool{}
	exists := func(id string) bool {
		inRunning := running != nil && running.TaskCount(id) > 0
		return inRunning || c.User.Bolts[id] != nil
	}
	for _, line := range known {
		if line.Topology == name && line.Owner == c.Submitter() {
			stored[stateapi.ComponentOf(line.Component, exists)] = true
		}
	}
	for state := range rc.currentSnapshot().tasks {
		if state.Topology == name && state.Owner == c.Submitter() {
			stored[stateapi.ComponentOf(state.Component, exists)] = true
		}
	}
	if running != nil && running.MultiSite != nil {
		for _, bolt := range slices.Concat(slices.Collect(maps.Values(running.MultiSite.Keyed))...) {
			stored[bolt] = true
		}
	}
	return stored
}

// successionOf describes the predecessors of c, which drops the states of some bolts.
func (rc *Controller) successionOf(c *model.Code, known []statestore.StateComponent, dropped []string, renamed map[string]string, replaces bool) succession {
	s := succession{replaces: replaces, renamed: renamed, removed: map[string]bool{}, dropped: dropped}
	running := rc.Model.ByName(c.Conf.String(config.TopologyName, ""))
	if replaces && running != nil && running.Readable() {
		s.running = running.Code
	} else {
		running = nil
	}
	s.stored = rc.storedBolts(c, running, known)
	for former, name := range renamed {
		if s.stored[former] && !replaces {
			s.stored[name] = true
		}
	}
	for bolt := range s.stored {
		if c.User.Bolts[bolt] == nil && slices.Contains(c.Conf.Strings(config.GustUpdateRemoved), bolt) {
			s.removed[bolt] = true
		}
	}
	maps.DeleteFunc(s.stored, func(bolt string, _ bool) bool { return s.removed[bolt] || slices.Contains(dropped, bolt) })
	return s
}

// feedsStoredState reports whether a spout's bolts begin with state. A state that the spout feeds in the running version counts too,
// because an update or a rollback may rename its bolt.
func (s succession) feedsStoredState(f kafkaspout.Feed) bool {
	isStored := func(bolt string) bool { return s.stored[bolt] }
	if len(f.Bolts) == 0 {
		return false
	}
	if slices.ContainsFunc(f.Bolts, isStored) {
		return true
	}
	return s.running != nil && slices.ContainsFunc(kafkaspout.Feeds(s.running.Conf, s.running.User), func(before kafkaspout.Feed) bool {
		return before.Spout == f.Spout && slices.ContainsFunc(before.Bolts, isStored)
	})
}

// leavesStateBehind reports whether an update runs a spout without the state that it has fed, and gives it no empty state to fill instead.
// The spout continues then, because a rollback would bring that state back.
func (s succession) leavesStateBehind(f kafkaspout.Feed) bool {
	if s.running == nil {
		return false
	}
	beginsEmpty := func(bolt string) bool { return s.running.User.Bolts[bolt] == nil || slices.Contains(s.dropped, bolt) }
	if slices.ContainsFunc(f.Bolts, beginsEmpty) {
		return false
	}
	isKept := func(bolt string) bool { return s.stored[bolt] || s.removed[bolt] }
	for _, before := range kafkaspout.Feeds(s.running.Conf, s.running.User) {
		if before.Spout == f.Spout && slices.ContainsFunc(before.Bolts, isKept) {
			return true
		}
	}
	leftEarlier := kafkaspout.ContinuationIn(s.running.Conf, f.Spout).Stored && len(s.stored) > 0
	return leftEarlier
}

// recordedSince returns the time from which all stored states of a feed have been in use, or 0 if their records do not have it.
func (s succession) recordedSince(f kafkaspout.Feed) (since int64) {
	for _, bolt := range f.Bolts {
		if s.stored[bolt] {
			since = max(since, s.usedSince[bolt])
		}
	}
	return since
}

// continuationOf decides for one spout. unknown is true if it feeds stored state, but no offset is known to match that state.
func (s succession) continuationOf(conf config.Conf, f kafkaspout.Feed) (next kafkaspout.Continuation, unknown bool) {
	home := kafkaspout.ContinuationIn(conf, f.Spout)
	storedHere := s.feedsStoredState(f) || s.leavesStateBehind(f)
	next = kafkaspout.Continuation{Replaces: home.Replaces || s.replaces, Stored: home.Stored || storedHere}
	var since int64
	switch {
	case s.running != nil && s.running.User.Spouts[f.Spout] != nil:
		since = kafkaspout.SinceAfter(s.running.Conf, f.Spout)
	case !storedHere, home.Replaces && home.Since != 0: // This site knows no more than the home.
	case s.recordedSince(f) != 0:
		since = s.recordedSince(f)
	default:
		since = kafkaspout.TimeOf(conf.String(config.StormId, ""))
		unknown = true
	}
	next.Since = max(home.Since, since)
	return next, unknown
}

// emptyBolts returns the bolts of a feed that begin without state. It leaves out those whose fields are chosen automatically, which may have none.
func (s succession) emptyBolts(conf config.Conf, f kafkaspout.Feed) []string {
	fields, _ := fieldstate.Parse(conf[config.GustStateFields]) // The choice of engines refuses a malformed value.
	newNames := slices.Collect(maps.Values(s.renamed))
	return slices.DeleteFunc(slices.Clone(f.Bolts), func(bolt string) bool {
		automatic := fields.Covers(bolt) && fields.Components[bolt] == nil
		return automatic || s.stored[bolt] || slices.Contains(newNames, bolt)
	})
}

// beginsAgain reports whether an update lets a spout with EARLIEST read its topics again, although it has fed state so far.
func (s succession) beginsAgain(c *model.Code, f kafkaspout.Feed, next kafkaspout.Continuation) bool {
	if s.running == nil || f.Off || next.Stored {
		return false
	}
	isGivenUp := func(bolt string) bool { return s.removed[bolt] || slices.Contains(s.dropped, bolt) }
	fedState := slices.ContainsFunc(kafkaspout.Feeds(s.running.Conf, s.running.User), func(before kafkaspout.Feed) bool {
		return before.Spout == f.Spout && slices.ContainsFunc(before.Bolts, isGivenUp)
	})
	return fedState && kafkaspout.IsEarliest(c.User.Spouts[f.Spout])
}

// notePositions writes gust.kafka.position.continued, and warns of what a user may not expect. In a site part, it adds to the home's decision.
func notePositions(c *model.Code, s succession) {
	continued := map[string]any{}
	warnings, _ := c.Conf[config.GustStateWarnings].([]any)
	for _, f := range kafkaspout.Feeds(c.Conf, c.User) {
		next, unknown := s.continuationOf(c.Conf, f)
		if s.beginsAgain(c, f, next) {
			warnings = append(warnings, kafkaspout.RereadWarning(c.User, f.Spout))
		}
		if f.Off || next.Entry() == nil {
			continue
		}
		topics, recorded := s.read[f.Spout]
		entry := config.Conf(next.Entry())
		entry.SetStrings("read", topics)
		continued[f.Spout] = map[string]any(entry)
		if unknown {
			warnings = append(warnings, fmt.Sprintf("the spout %.200q feeds stored state that may not match its group's offsets, for example after an "+
				"import. Unless those offsets have been reset, a spout with EARLIEST waits for gust state accept. With another strategy, "+
				"the state may lack earlier records", f.Spout))
			continue
		}
		if recorded && len(topics) == 0 { // Its group or its topics are new to the state.
			continue
		}
		if next.Stored && !next.Replaces {
			warnings = append(warnings, fmt.Sprintf("the spout %.200q feeds stored state, so it continues from its group's offsets even with the "+
				"strategy EARLIEST. To read the topic again, remove that state first. A reset of the offsets, or setting %s to false, "+
				"counts the records a second time", f.Spout, config.GustKafkaPosition))
		}
		if empty := s.emptyBolts(c.Conf, f); s.feedsStoredState(f) && len(empty) > 0 {
			warnings = append(warnings, fmt.Sprintf("the spout %.200q continues from its group's offsets, so any new state of %.200q lacks the earlier records",
				f.Spout, empty[:min(len(empty), maxUnused)]))
		}
	}
	delete(c.Conf, config.GustKafkaPositionContinued)
	if len(continued) > 0 {
		c.Conf[config.GustKafkaPositionContinued] = continued
	}
	if warnings != nil {
		c.Conf[config.GustStateWarnings] = warnings
	}
}
