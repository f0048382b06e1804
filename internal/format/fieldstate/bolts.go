// SPDX-License-Identifier: Apache-2.0

// This file finds the classes of a serialized bolt.

package fieldstate

import (
	"encoding/binary"
	"regexp"
	"slices"
	"strings"
)

const maxClassName = 1024

var (
	javaName = regexp.MustCompile(`^[\pL_$][\pL\pN_$.]*$`)
	// executorName matches the classes that Storm's client puts around the user's bolt.
	executorName = regexp.MustCompile(`^org\.apache\.storm\.topology\.(\w+BoltExecutor|CheckpointTupleForwarder)$`)
)

// IsExecutor reports whether a class is one that Storm's client puts around the user's bolt.
func IsExecutor(class string) bool { return executorName.MatchString(class) }

// BoltClass returns the class of the user's bolt, or "". wrapped is true if Storm's client has put an executor around it.
func BoltClass(serialized []byte) (class string, wrapped bool) {
	classes := SerializedClasses(serialized)
	// Before the user's bolt, an executor has only the JDK's collections.
	own := slices.IndexFunc(classes, func(name string) bool { return !executorName.MatchString(name) && !strings.HasPrefix(name, "java.") })
	if own < 0 {
		return "", false
	}
	return classes[own], executorName.MatchString(classes[0])
}

// SerializedClasses lists the classes that a serialized Java object describes, in their order. It looks for the descriptors instead of
// parsing the stream, because a bolt may be larger, deeper or less regular than what package javaobject accepts.
func SerializedClasses(data []byte) (names []string) {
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
		if length <= maxClassName && end+versionSize < len(data) && slices.Contains(validFlags, data[end+versionSize]) && javaName.Match(data[at+3:end]) {
			names = append(names, string(data[at+3:end]))
			at = end + versionSize
		}
	}
	return names
}
