// SPDX-License-Identifier: Apache-2.0

// This file finds the classes of a topology's components.

package discovery

import (
	"regexp"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/topology/engine"
)

const (
	tridentPackage = "org.apache.storm.trident."
	memoryMapState = tridentPackage + "testing.MemoryMapState$Factory"
)

var className = regexp.MustCompile(`^[\pL_$][\pL\pN_$.]*$`)

// WrappedClass returns the class of the user's bolt if Storm's client has wrapped it in an executor, and otherwise "".
func WrappedClass(bolt *storm.Bolt) string {
	if bolt == nil || bolt.BoltObject == nil {
		return ""
	}
	if class, wrapped := fieldstate.BoltClass(bolt.BoltObject.SerializedJava); wrapped {
		return class
	}
	return ""
}

// Classes returns the sorted classes of the objects that a topology's components consist of.
func Classes(t *storm.StormTopology) (names []string) {
	for _, c := range javaComponents(nil, t) {
		names = append(names, c.classes...)
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

// javaComponents returns the user's components that run on Java workers. Of Trident's, it returns those that mention MemoryMapState.
func javaComponents(conf config.Conf, t *storm.StormTopology) map[string]*Component {
	found := map[string]*Component{}
	add := func(id string, object *storm.ComponentObject, spout bool) {
		if object == nil || strings.HasPrefix(id, "__") || id == topology.CheckpointID || conf.Map(config.GustTopologyEngines)[id] == string(engine.Go) {
			return
		}
		classes := fieldstate.SerializedClasses(object.SerializedJava)
		if object.JavaObject != nil && className.MatchString(object.JavaObject.FullClassName) {
			classes = []string{object.JavaObject.FullClassName}
		}
		switch {
		case len(classes) == 0:
		case !strings.HasPrefix(classes[0], tridentPackage):
			found[id] = &Component{classes: classes, spout: spout}
		case slices.Contains(classes, memoryMapState):
			found[id] = &Component{Class: classes[0], Trident: &TridentState{}}
		}
	}
	for id, spout := range t.Spouts {
		add(id, spout.SpoutObject, true)
	}
	for id, bolt := range t.Bolts {
		add(id, bolt.BoltObject, false)
	}
	return found
}
