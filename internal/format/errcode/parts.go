// SPDX-License-Identifier: Apache-2.0

// This file reads parts of messages, so that their callers can shorten or complete them without repeating anything. Nothing but the
// text for people depends on the results.

package errcode

import (
	"fmt"
	"slices"
	"strings"
)

// These phrases are shared by the writers and the readers of a message.
const (
	// StderrFollows ends the first line of the error of a Go worker's child.
	StderrFollows = "; last lines of stderr:"
	// JavaClass precedes the name of the class in the reason why a component runs on Java.
	JavaClass = "Java class "
	// SearchTook precedes the milliseconds in the status of the resource-aware scheduler, as in Storm's.
	SearchTook = " states traversed in "
)

// NamesOnlyAClass reports whether the reason for a component's engine consists of JavaClass and a name.
func NamesOnlyAClass(reason string) bool {
	class, found := strings.CutPrefix(reason, JavaClass)
	return found && !strings.Contains(class, " ")
}

// NamesStage reports whether an error already names a stage of a dataflow.
func NamesStage(err error, stage string) bool {
	return slices.ContainsFunc([]string{"source", "sink", "operator"}, func(kind string) bool {
		return strings.Contains(err.Error(), fmt.Sprintf("%s %q", kind, stage))
	})
}

// NamesKey reports whether an error names a conf key.
func NamesKey(err error, key string) bool { return strings.Contains(err.Error(), key) }

// WithoutSearchTime removes the milliseconds from a scheduler's status.
func WithoutSearchTime(status string) string {
	before, rest, _ := strings.Cut(status, SearchTook)
	return before + strings.TrimLeft(rest, "0123456789")
}

// AddsReason reports whether a worker's description of how it keeps a field gives a reason that the known one lacks.
// The known one may go on with remarks, each of which begins with a semicolon.
func AddsReason(how, known string) bool {
	_, reason, found := strings.Cut(how, ", because ")
	return found && !strings.Contains(known+";", reason+";")
}
