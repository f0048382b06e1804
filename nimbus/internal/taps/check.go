// SPDX-License-Identifier: Apache-2.0

// The reasons for which a query can find nothing.

package taps

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/tap"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/topology"
)

func refuse(code extension.Code, format string, args ...any) error {
	return extension.WithCode(code, fmt.Errorf(format, args...))
}

// check returns an error unless a topology has the query's component and stream.
func check(t *model.Topology, q tap.Query) error {
	if !t.Readable() {
		return refuse(extension.Conflict, "the blobs of topology %s are not readable: %w", t.Name(), t.Broken)
	}
	user := t.Code.User
	var streams, inputs []string
	if spout := user.Spouts[q.Component]; spout != nil {
		streams = slices.Sorted(maps.Keys(spout.Common.Streams))
	} else if bolt := user.Bolts[q.Component]; bolt != nil {
		streams = slices.Sorted(maps.Keys(bolt.Common.Streams))
		for in := range bolt.Common.Inputs {
			if !tap.IsInternal(in.StreamId) {
				inputs = append(inputs, fmt.Sprintf("the stream %q of %q", in.StreamId, in.ComponentId))
			}
		}
	} else {
		all := slices.DeleteFunc(slices.AppendSeq(slices.Collect(maps.Keys(user.Spouts)), maps.Keys(user.Bolts)), tap.IsInternal)
		return refuse(extension.NotFound, "topology %s has no component %q; it has %q", t.Name(), q.Component, slices.Sorted(slices.Values(all)))
	}
	if t.IsDataflow() {
		return checkStage(topology.ComponentConf(user, q.Component), q)
	}
	switch own := slices.DeleteFunc(slices.Clone(streams), tap.IsInternal); {
	case slices.Contains(streams, q.Stream):
	case len(own) == 0 && len(inputs) > 0:
		slices.Sort(inputs)
		return refuse(extension.Conflict, "%s emits no tuples; to see what it receives, tap %s", q.Component, strings.Join(inputs, " or "))
	case len(own) == 0:
		return refuse(extension.Conflict, "%s emits no tuples", q.Component)
	case q.Stream != "":
		return refuse(extension.NotFound, "%s has no stream %q; it has %q", q.Component, q.Stream, own)
	}
	return nil
}

// checkStage is like check for a stage of a dataflow, which has the given conf.
func checkStage(conf config.Conf, q tap.Query) error {
	if inbox := conf.String(topology.InboxKey, ""); inbox != "" {
		return refuse(extension.Conflict, "%s is an outbox, whose records are already encoded; to see them, tap %s in the site that receives them", q.Component, inbox)
	}
	operators := conf.Strings(topology.OperatorsKey)
	if q.Stream != "" && !slices.ContainsFunc(operators, func(o string) bool { return q.Stream == o || strings.HasPrefix(q.Stream, o+"#") }) {
		return refuse(extension.NotFound, "stage %s has no operator %q; it has %q", q.Component, q.Stream, operators)
	}
	return nil
}

// slotsOf returns the workers in this site that run a component, in no particular order.
func slotsOf(t *model.Topology, component string) []model.Slot {
	slots := map[model.Slot]bool{}
	for id, info := range t.LocalSlots() {
		if t.Components[id] == component {
			slots[model.SlotOf(info)] = true
		}
	}
	return slices.Collect(maps.Keys(slots))
}

// otherSites returns the other sites that run a component.
func otherSites(t *model.Topology, component string) []string {
	if t.MultiSite == nil {
		return nil
	}
	return slices.DeleteFunc(t.MultiSite.Plan.Placement.SitesOf(component), func(site string) bool { return site == t.MultiSite.Here })
}
