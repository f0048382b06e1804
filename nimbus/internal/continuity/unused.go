// SPDX-License-Identifier: Apache-2.0

// Whether a version opens a state.

package continuity

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

func (in Input) whyUnused(s *State) string {
	bolt := in.nameOf(s)
	state := bolt + strings.TrimPrefix(s.Name, s.Bolt)
	if why := WhyUnused(in.Next.Conf, in.Next.User, bolt, in.Next.TaskCount(bolt) > 0, state); why != "" {
		return why
	}
	provider := in.Next.Bases[bolt].Provider
	hasChanged := s.Basis != nil && s.Basis.Provider != "" && provider != "" && provider != s.Basis.Provider
	isOther := hasChanged || HasStormsProvider(in.Next, bolt)
	if state == bolt && isOther {
		return config.TopologyStateProvider + " is not the one that has stored it"
	}
	return ""
}

// WhyUnused returns why no task opens a state, or "".
func WhyUnused(conf config.Conf, topo *storm.StormTopology, component string, exists bool, state string) string {
	fields, _ := fieldstate.Parse(conf[config.GustStateFields]) // The choice of engines refuses a malformed value.
	_, _, isPrior := stateapi.ParsePrior(state)
	switch {
	case strings.HasPrefix(state, "$"), isPrior:
	case !exists:
		return fmt.Sprintf("the topology has no component %q any more, and a renamed one starts with empty state", component)
	case state == component+fieldstate.Suffix && !fields.Covers(component):
		return fmt.Sprintf("%s does not name the bolt %q, which starts from zero", config.GustStateFields, component)
	case strings.HasPrefix(state, component+fieldstate.TridentInfix) && !conf.Bool(config.GustStateTrident, false):
		return config.GustStateTrident + " is not set, so Trident starts with empty state"
	case strings.HasPrefix(state, component+fieldstate.TridentInfix) && !hasTridentState(topo, component, state):
		return fmt.Sprintf("the bolt %q no longer has it, and a state that Trident has given another number starts empty", component)
	}
	return ""
}

// hasTridentState reports whether a serialized bolt has a MemoryMapState and the id of a state. Java writes a string after its length.
func hasTridentState(topo *storm.StormTopology, component, state string) bool {
	bolt := topo.Bolts[component]
	if bolt == nil {
		return false
	}
	id, _, _ := strings.Cut(strings.TrimPrefix(state, component+fieldstate.TridentInfix), "-")
	serialized := bolt.BoltObject.SerializedJava
	return fieldstate.HasTridentState(serialized) && bytes.Contains(serialized, append([]byte{0, byte(len(id))}, id...))
}

// HasStormsProvider reports whether a stateful Java bolt gets its KeyValueState from Storm, and so leaves gust's alone.
func HasStormsProvider(c *model.Code, bolt string) bool {
	own := c.User.Bolts[bolt]
	if own == nil || own.BoltObject == nil {
		return false
	}
	general := c.Conf.String(config.TopologyStateProvider, "")
	provider := topology.ComponentConf(c.User, bolt).String(config.TopologyStateProvider, general)
	isStorms := provider == "" || strings.HasPrefix(provider, "org.apache.storm.")
	return isStorms && bytes.Contains(own.BoltObject.SerializedJava, []byte("org.apache.storm.topology.StatefulBoltExecutor"))
}
