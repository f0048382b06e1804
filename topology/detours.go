// SPDX-License-Identifier: Apache-2.0

// This file leads streams between the components of one site through that site's gateway.
//
// A worker delivers to a task of its own site directly. For a detour, it therefore adds a bolt that has the receiver's grouping, and whose
// tasks the assignment places at the gateway. That bolt sorts after all other components, so no other task id changes, and neither the
// stored topology nor the other sites know of it. The Java class Detours does the same in Storm's workers.

package topology

import (
	"encoding/json"
	"fmt"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

// NoTaskGrouping is the class of the grouping that chooses no task. A bolt keeps its subscription with it, because a window waits for
// each stream to which it subscribes.
const NoTaskGrouping = "io.github.guststream.launcher.Detours$NoTask"

// Detour is an input of a bolt whose tuples from the bolt's own site pass through the gateway.
type Detour struct {
	// ID is the added bolt.
	ID     string `json:"id"`
	From   string `json:"from"`
	Stream string `json:"stream"`
	To     string `json:"to"`
	// Tasks has, for each task of the added bolt, the task of To that gets its tuples.
	Tasks []int32 `json:"tasks"`
	// Port is the member on whose gateway port the added tasks are.
	Port string `json:"port"`
}

// storedDetours is the JSON in gust.gateway.detours.
type storedDetours struct {
	Detours []Detour `json:"detours"`
}

// DetoursOf returns the detours in a stored conf, in the order of their tasks. A malformed value counts as none.
func DetoursOf(conf config.Conf) []Detour {
	var stored storedDetours
	if json.Unmarshal([]byte(conf.String(config.GustGatewayDetours, "")), &stored) != nil {
		return nil
	}
	return stored.Detours
}

// SetDetours stores detours in a conf.
func SetDetours(conf config.Conf, detours []Detour) {
	delete(conf, config.GustGatewayDetours)
	if len(detours) > 0 {
		text, _ := json.Marshal(storedDetours{detours}) // Strings and numbers always encode.
		conf[config.GustGatewayDetours] = string(text)
	}
}

// WithDetours returns a stored topology as the workers of its site run it.
func WithDetours(conf config.Conf, user *storm.StormTopology) (*storm.StormTopology, error) {
	detours := DetoursOf(conf)
	if len(detours) == 0 {
		return user, nil
	}
	t := clone(user)
	for _, d := range detours {
		grouping := takeGrouping(t.Bolts[d.To], d)
		if grouping == nil {
			return nil, fmt.Errorf("%s names the stream %s of %s, which %s does not read", config.GustGatewayDetours, d.Stream, d.From, d.To)
		}
		never := &storm.ComponentObject{Shell: &storm.ShellComponent{ExecutionCommand: "false"}}
		inputs := map[*storm.GlobalStreamId]*storm.Grouping{stream(d.From, d.Stream): grouping}
		if err := addBolt(t, d.ID, never, int32(len(d.Tasks)), inputs, map[string]*storm.StreamInfo{}, config.Conf{}); err != nil {
			return nil, err
		}
	}
	return t, nil
}

// takeGrouping replaces the grouping of a detour's input, and returns the original one, or nil.
func takeGrouping(bolt *storm.Bolt, d Detour) *storm.Grouping {
	if bolt == nil {
		return nil
	}
	for input, grouping := range bolt.Common.Inputs {
		if input.ComponentId == d.From && input.StreamId == d.Stream {
			bolt.Common.Inputs[input] = &storm.Grouping{CustomObject: &storm.JavaObject{FullClassName: NoTaskGrouping}}
			return grouping
		}
	}
	return nil
}
