// SPDX-License-Identifier: Apache-2.0

// This file explains the error with which a Java worker ends when a tuple for another worker has a class that Kryo does not know.

package problems

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/gust-stream/gust/config"
)

// unregistered matches Kryo's message, which has no code.
var unregistered = regexp.MustCompile(`Class is not registered: ([\w.$]{1,200}\w)`)

// kryoAdvice returns "" for the text of any other error.
func kryoAdvice(text string) string {
	match := unregistered.FindStringSubmatch(text)
	if match == nil {
		return ""
	}
	advice := fmt.Sprintf("a tuple for another worker has the class %s; add it to %s, or set %s to true",
		match[1], config.TopologyKryoRegister, config.TopologyFallBackOnJavaSerialization)
	if strings.HasPrefix(match[1], "java.util.") {
		advice += "; Storm's own worker fails alike, and the tuples for a metrics consumer can need java.util.Collections$EmptyMap and java.util.LinkedList"
	}
	return advice
}
