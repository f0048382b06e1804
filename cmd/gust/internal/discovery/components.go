// SPDX-License-Identifier: Apache-2.0

// This file finds the classes of a topology's components.

package discovery

import (
	"encoding/binary"
	"regexp"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/topology/engine"
)

const (
	tridentPackage = "org.apache.storm.trident."
	memoryMapState = tridentPackage + "testing.MemoryMapState$Factory"
	maxClassName   = 1024
)

var (
	className = regexp.MustCompile(`^[\pL_$][\pL\pN_$.]*$`)
	// executorName matches the classes that Storm's client puts around the user's bolt.
	executorName = regexp.MustCompile(`^org\.apache\.storm\.topology\.(\w+BoltExecutor|CheckpointTupleForwarder)$`)
)

// WrappedClass returns the class of the user's bolt if Storm's client has wrapped it in an executor, and otherwise "".
func WrappedClass(bolt *storm.Bolt) string {
	if bolt == nil || bolt.BoltObject == nil {
		return ""
	}
	classes := serializedClasses(bolt.BoltObject.SerializedJava)
	// Before the user's bolt, an executor has only the JDK's collections.
	own := slices.IndexFunc(classes, func(name string) bool { return !executorName.MatchString(name) && !strings.HasPrefix(name, "java.") })
	if own <= 0 || !executorName.MatchString(classes[0]) {
		return ""
	}
	return classes[own]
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
		classes := serializedClasses(object.SerializedJava)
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

// serializedClasses lists the classes that a serialized Java object describes, in their order. It looks for the descriptors instead of
// parsing the stream, because a bolt may be larger, deeper or less regular than what package javaobject accepts.
func serializedClasses(data []byte) (names []string) {
	const (
		descriptor  = 0x72
		versionSize = 8
	)
	validFlags := []byte{0x02, 0x03, 0x04, 0x0c, 0x12}
	for at := 0; at+3 < len(data); at++ {
		if data[at] != descriptor {
			continue
		}
		length := int(binary.BigEndian.Uint16(data[at+1:]))
		end := at + 3 + length
		if length <= maxClassName && end+versionSize < len(data) && slices.Contains(validFlags, data[end+versionSize]) && className.Match(data[at+3:end]) {
			names = append(names, string(data[at+3:end]))
			at = end + versionSize
		}
	}
	return names
}
