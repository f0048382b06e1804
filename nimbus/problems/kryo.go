// SPDX-License-Identifier: Apache-2.0

// This file explains the error with which a Java worker ends when a tuple for another worker has a class that Kryo does not know.

package problems

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"

	"github.com/gust-stream/gust/config"
)

// unregistered matches Kryo's message, which has no code.
var unregistered = regexp.MustCompile(`Class is not registered: ([\w.$]{1,200}\w)((?:\[\]){0,8})`)

// kryoAdvice returns "" for the text of any other error.
func kryoAdvice(text string) string {
	match := unregistered.FindStringSubmatch(text)
	if match == nil {
		return ""
	}
	advice := fmt.Sprintf("a tuple for another worker has the class %s; add it to %s, or set %s to true",
		className(match[1], len(match[2])/2), config.TopologyKryoRegister, config.TopologyFallBackOnJavaSerialization)
	if strings.HasPrefix(match[1], "java.util.") {
		advice += "; Storm's own worker fails alike, and the tuples for a metrics consumer can need java.util.Collections$EmptyMap and java.util.LinkedList"
	}
	return advice
}

// className returns the name that Class.forName takes for a type with some array dimensions.
func className(element string, dimensions int) string {
	if dimensions == 0 {
		return element
	}
	primitives := map[string]string{"boolean": "Z", "byte": "B", "char": "C", "double": "D", "float": "F", "int": "I", "long": "J", "short": "S"}
	return strings.Repeat("[", dimensions) + cmp.Or(primitives[element], "L"+element+";")
}
