// SPDX-License-Identifier: Apache-2.0

// The pure decision on what each component would lose.

package patience

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/kafkaspout"
	"github.com/gust-stream/gust/internal/state/discovery"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/topology/engine"
)

const (
	inMemoryProvider = "org.apache.storm.state.InMemoryKeyValueStateProvider"
	statefulExecutor = "org.apache.storm.topology.StatefulBoltExecutor"
	shellBolt        = "org.apache.storm.task.ShellBolt"
	shellSpout       = "org.apache.storm.spout.ShellSpout"
	tridentPackage   = "org.apache.storm.trident."
	// namedFields is the most fields that a reason names.
	namedFields = 3
)

// facts are the inputs of the decision on one topology.
type facts struct {
	*model.Topology
	// earlyByDefault is Nimbus's own gust.topology.replace.early.
	earlyByDefault bool
	// report is nil until the analysis has ended.
	report *discovery.Report
	// hasKeyedState reports whether a component is known to have keyed state.
	hasKeyedState func(component string) bool
}

func early(reason string) monitor.Stake { return monitor.Stake{Early: true, Reason: reason} }

func late(reason string) monitor.Stake { return monitor.Stake{Reason: reason} }

// stakes decides on the user's components. Ackers and the other system components hold no results.
func (f facts) stakes() map[string]monitor.Stake {
	objects := map[string]*storm.ComponentObject{}
	for id, spout := range f.Code.User.Spouts {
		objects[id] = spout.SpoutObject
	}
	for id, bolt := range f.Code.User.Bolts {
		objects[id] = bolt.BoltObject
	}
	general, settled := f.settled()
	stakes := map[string]monitor.Stake{}
	for id, object := range objects {
		switch {
		case strings.HasPrefix(id, "__"):
		case settled:
			stakes[id] = general
		default:
			stakes[id] = f.stakeOf(id, object)
		}
	}
	return stakes
}

// settled returns the stake of all components, if it does not depend on their code.
func (f facts) settled() (_ monitor.Stake, ok bool) {
	switch {
	case f.IsDataflow():
		return early("a dataflow continues from its checkpoint"), true
	case f.Code.Conf.Bool(config.GustTopologyReplaceEarly, f.earlyByDefault):
		return early(config.GustTopologyReplaceEarly + " is true"), true
	}
	return monitor.Stake{}, false
}

func (f facts) stakeOf(id string, object *storm.ComponentObject) monitor.Stake {
	mentions := func(class string) bool { return object != nil && bytes.Contains(object.SerializedJava, []byte(class)) }
	keyed := f.hasKeyedState(id)
	onGo := f.Code.Conf.Map(config.GustTopologyEngines)[id] == string(engine.Go)
	isJava := object != nil && !object.IsSetShell() && !onGo
	usesProvider := id == topology.CheckpointID || mentions(statefulExecutor)
	hasChild := mentions(shellBolt) || mentions(shellSpout)
	isOpaque := !isJava || hasChild
	switch {
	case keyed && f.Code.Conf.Int(config.GustStateCopies, 1) == 0:
		return late("its state has no replica, with " + config.GustStateCopies + ": 0")
	case usesProvider && f.providerOf(id) == inMemoryProvider:
		return late("its " + config.TopologyStateProvider + " has the state only in memory")
	case id == topology.CheckpointID:
		return early("its state is kept")
	case isOpaque && !keyed:
		return late("it uses no keyed state, and only Java code can be analysed")
	case !isJava:
		return early("it uses keyed state")
	case slices.Contains(kafkaspout.In(f.Code.User), id):
		return early("its position is in Kafka")
	case mentions(tridentPackage):
		return late("the operations of Trident are not analysed")
	}
	return f.byAnalysis(id)
}

func (f facts) providerOf(id string) string {
	general := f.Code.Conf.String(config.TopologyStateProvider, inMemoryProvider)
	return topology.ComponentConf(f.Code.User, id).String(config.TopologyStateProvider, general)
}

func (f facts) byAnalysis(id string) monitor.Stake {
	if f.report == nil {
		return late("Nimbus has not analysed it yet")
	}
	c := f.report.Components[id]
	switch {
	case c == nil:
		return late("Nimbus cannot tell its class")
	case c.Error != "":
		return late("Nimbus cannot analyse it: " + c.Error)
	case c.Refusal != "":
		return late("its fields are not analysed, as " + c.Refusal)
	}
	switch unkept := c.Unkept(c.Results); {
	case len(unkept) == 1:
		return late("its field " + unkept[0] + " is not kept")
	case len(unkept) > namedFields:
		return late(fmt.Sprintf("its fields %s and %d more are not kept", strings.Join(unkept[:namedFields], ", "), len(unkept)-namedFields))
	case len(unkept) > 1:
		return late("its fields " + strings.Join(unkept, ", ") + " are not kept")
	case len(c.Results) > 0:
		return early("its fields are kept")
	}
	return early("its fields hold no results")
}
