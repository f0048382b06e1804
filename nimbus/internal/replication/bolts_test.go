// SPDX-License-Identifier: Apache-2.0

package replication

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/storm"
)

// TestTheStateOfARemovedBoltIsNoPartOfAnother runs the bolts "a" and "a/b", and then only "a", with fewer tasks and from scratch.
func TestTheStateOfARemovedBoltIsNoPartOfAnother(t *testing.T) {
	t.Parallel()
	running := &model.Topology{FirstTask: map[string]int64{"a": 1, "a/b": 5}}
	s := newRecordSet()
	s.live = []replica.Candidate{{Peer: "n"}}
	s.sides = &sides{find: func(string) *model.Topology { return running }}
	definition := func(component string, tasks int32) stateapi.Definition {
		return stateapi.Definition{Topology: "t", Component: component, Tasks: tasks, Shards: 1}
	}
	var records []statestore.Record
	for _, component := range []string{"a/b", "a/window"} {
		c := replica.Config{Epoch: 3, Begun: 1, Owner: "n", Opened: true}
		records = append(records, statestore.Record{Def: definition(component, 4), Config: c})
	}
	s.load(records, 0, time.Time{})
	s.applied(s.decide(nil, homeAt("n")))

	running = &model.Topology{FirstTask: map[string]int64{"a": 1}}
	home := func(d *stateapi.Definition) (replica.Peer, replica.Redundancy, bool) {
		return "n", replica.Redundancy{Copies: 1}, d.Dropped([]string{stateapi.DropEntry("a", 2)})
	}
	s.applied(s.decide(nil, home))
	s.applied(s.decide([]statestore.Report{{Def: definition("a", 2), From: "n", Wanted: true}}, home))
	var left []string
	for name := range s.records {
		left = append(left, name.Component)
	}
	slices.Sort(left)
	if !slices.Equal(left, []string{"a", "a/b"}) {
		t.Errorf("the states are %v", left)
	}
	bolts := map[string]string{"a/b": s.bolts()[definition("a/b", 4).Name]}
	warnings := fmt.Sprint(unusedStates(config.Conf{}, &storm.StormTopology{}, map[string]int32{"a": 2}, left, bolts, 0))
	if !strings.Contains(warnings, `no component "a/b"`) {
		t.Errorf("the warnings are %s", warnings)
	}
}
