// SPDX-License-Identifier: Apache-2.0

// This file places regional components, and refuses the topologies that would compute something else with them.

package multisite

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// Broadcast is an input with an all grouping whose tuples the gateways copy to each region of the bolt To, if To is regional.
type Broadcast struct {
	From   string `json:"from"`
	Stream string `json:"stream"`
	To     string `json:"to"`
}

// isListedRegional reports whether a conf makes a component regional. Helper instances are regional if their bolt is.
func isListedRegional(conf config.Conf, id string) bool {
	listed := conf.Strings(config.GustTopologyRegional)
	return slices.Contains(listed, id) || slices.Contains(listed, strings.TrimSuffix(id, topology.HelpersSuffix))
}

// BroadcastStreams returns the streams of a submitted topology that gateways must copy to regions: the streams from a divided component to
// a regional bolt with several regions. site is the conf of the home site.
func BroadcastStreams(conf, site config.Conf, user *storm.StormTopology) (streams []storm.GlobalStreamId) {
	requested, _ := requestedSitesOf(conf, site) // The error can be ignored here, because FirstPlacement reports it.
	for _, in := range InputsOf(user) {
		enters := isListedRegional(conf, in.To) && !isListedRegional(conf, in.From)
		stream := storm.GlobalStreamId{ComponentId: in.From, StreamId: in.Stream}
		if enters && len(requested.of(in.To)) > 1 && !slices.Contains(streams, stream) {
			streams = append(streams, stream)
		}
	}
	return streams
}

// broadcastsOf returns the inputs whose tuples gateways copy to regions: the inputs with an all grouping whose streams the gateway's bolt
// topology.BroadcastID reads too.
func broadcastsOf(system *storm.StormTopology) (all []Broadcast) {
	copier := system.Bolts[topology.BroadcastID]
	if copier == nil {
		return nil
	}
	copied := map[storm.GlobalStreamId]bool{}
	for stream := range copier.Common.Inputs {
		copied[*stream] = true
	}
	for _, in := range InputsOf(system) {
		if in.Grouping == "all" && copied[storm.GlobalStreamId{ComponentId: in.From, StreamId: in.Stream}] {
			all = append(all, Broadcast{From: in.From, Stream: in.Stream, To: in.To})
		}
	}
	return all
}

// withRegions moves the components that a conf lists as regional from the Sites of a first placement to its Regions.
func (p Plan) withRegions(first Placement, conf config.Conf) (Placement, error) {
	for _, id := range conf.Strings(config.GustTopologyRegional) {
		if _, err := p.Component(id); err != nil {
			return first, fmt.Errorf("%s: %w", config.GustTopologyRegional, err)
		}
	}
	for _, id := range p.Those(func(id string) bool { return isListedRegional(conf, id) }) {
		regions := sortedUnion(first.Sites[id])
		if len(regions) < len(first.Sites[id]) {
			return first, fmt.Errorf("%s is regional, so each of its sites runs all its tasks; name each site once in %s", id, config.GustTopologySites)
		}
		if first.Regions == nil {
			first.Regions = map[string][]string{}
		}
		first.Regions[id] = regions
		delete(first.Sites, id)
	}
	for _, c := range p.Components {
		bolt := strings.TrimSuffix(c.ID, topology.HelpersSuffix)
		if _, err := p.Component(bolt); err == nil && !slices.Equal(first.Regions[bolt], first.Regions[c.ID]) {
			return first, fmt.Errorf("the helper instances of %s must have the same regions as that bolt; remove %s from %s and %s",
				bolt, c.ID, config.GustTopologySites, config.GustTopologyRegional)
		}
	}
	return first, nil
}

// CheckRegions refuses a placed plan whose regional components cannot work. The error is written for the submitter.
func (p Plan) CheckRegions(conf config.Conf, user *storm.StormTopology) error {
	if len(p.Placement.Regions) == 0 {
		return nil
	}
	if p.Dataflow {
		return errors.New("the program of a dataflow names the site of each operator; remove " + config.GustTopologyRegional + ", and use dataflow.FromSites")
	}
	for _, in := range InputsOf(user) {
		if err := p.checkInput(in, user.Bolts[in.To]); err != nil {
			return err
		}
	}
	if !conf.Bool(config.GustStateStandbySubmitted, false) {
		return nil
	}
	for _, c := range p.Components {
		keyed := c.Stateful || c.KeepsFields
		if keyed && p.Placement.IsRegional(c.ID) {
			return fmt.Errorf("%s is regional, so its keyed state stays in its site and cannot be replicated to a standby site; "+
				"remove %s, or remove %[1]s from %[3]s", c.ID, config.GustStateStandby, config.GustTopologyRegional)
		}
	}
	return nil
}

func (p Plan) checkInput(in Input, bolt *storm.Bolt) error {
	at := p.Placement
	fromRegions := at.IsRegional(in.From)
	toRegions := at.IsRegional(in.To)
	switch {
	case fromRegions && toRegions:
		return at.checkLocalInput(in)
	case fromRegions:
		return checkCentralInput(in, bolt)
	case toRegions:
		return p.checkBroadcast(in)
	}
	return nil
}

// checkLocalInput checks an input between two regional components. Its tuples stay in their site, so the bolt must run in each region of
// the sender.
func (p Placement) checkLocalInput(in Input) error {
	for _, site := range p.Regions[in.From] {
		if !slices.Contains(p.Regions[in.To], site) {
			return fmt.Errorf("the regional bolt %s does not run in site %s, so the tuples that %s emits there would have no receiver; "+
				"add that site for %[1]s in %[4]s, or remove %[1]s from %[5]s", in.To, site, in.From, config.GustTopologySites, config.GustTopologyRegional)
		}
	}
	return nil
}

// checkCentralInput checks an input from a regional component to a divided bolt. It refuses the Storm bolts that tell their senders apart
// by task id, because all regions use the same task ids.
func checkCentralInput(in Input, bolt *storm.Bolt) error {
	reasons := map[string]string{
		"org.apache.storm.coordination.CoordinatedBolt":          "counts the tasks that send to it",
		"org.apache.storm.topology.StatefulWindowedBoltExecutor": "remembers the last message id of each task that sends to it",
	}
	for _, class := range slices.Sorted(maps.Keys(reasons)) {
		if bolt.BoltObject != nil && bytes.Contains(bolt.BoltObject.SerializedJava, []byte(class)) {
			return fmt.Errorf("%s %s, and the tasks of %s have the same ids in all regions; add %[1]s to %[4]s, or remove %[3]s from it",
				in.To, reasons[class], in.From, config.GustTopologyRegional)
		}
	}
	return nil
}

// checkBroadcast checks an input from a divided component to a regional bolt. The input needs an all grouping, and the topology's code must
// have been set up for the placement's number of regions.
func (p Plan) checkBroadcast(in Input) error {
	if in.Grouping != "all" {
		return fmt.Errorf("the regional bolt %s reads %s with the grouping %s, which chooses no region; only an all grouping can lead into regions, "+
			"so add %[2]s to %[4]s, or remove %[1]s from it", in.To, in.From, in.Grouping, config.GustTopologyRegional)
	}
	// Which streams the gateways copy to regions is fixed in the stored topology at its submit. After a rollback, the old stored topology
	// may have to run in the newer version's sites, for which its broadcasts were not set up.
	copied := slices.Contains(p.Broadcasts, Broadcast{From: in.From, Stream: in.Stream, To: in.To})
	lacksCopies := !copied && len(p.Placement.Regions[in.To]) > 1
	lacksGateway := copied && len(p.Placement.Members) == 1
	if lacksCopies || lacksGateway {
		return fmt.Errorf("the broadcast from %s to %s was set up for another number of regions; submit that JAR again as an update", in.From, in.To)
	}
	return nil
}
