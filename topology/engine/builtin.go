// SPDX-License-Identifier: Apache-2.0

package engine

// This file names the Java classes that Go workers implement themselves.

import "github.com/gust-stream/gust/thrift/storm"

// LogInfoBolt is Flux's bolt that logs each tuple.
const LogInfoBolt = "org.apache.storm.flux.wrappers.bolts.LogInfoBolt"

// LogInfoObject returns the object of a LogInfoBolt that is built into Go workers. Flux's own client sends a serialized object instead,
// which runs on Java.
func LogInfoObject() *storm.ComponentObject {
	return &storm.ComponentObject{JavaObject: &storm.JavaObject{FullClassName: LogInfoBolt, ArgsList: []*storm.JavaObjectArg{}}}
}

// IsLogInfo reports whether an object is that of LogInfoObject.
func IsLogInfo(object *storm.ComponentObject) bool {
	return object != nil && object.JavaObject != nil && object.JavaObject.FullClassName == LogInfoBolt
}
