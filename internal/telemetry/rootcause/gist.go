// SPDX-License-Identifier: Apache-2.0

// This file finds the line of an error text that names its cause.

package rootcause

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/gust-stream/gust/internal/format/errcode"
)

const (
	// traceback begins a Python trace, causedBy each further exception of a Java trace.
	traceback = "Traceback (most recent call last):"
	causedBy  = "Caused by: "
	// maxHead bounds the first line, in characters, when a cause follows it.
	maxHead = 120
)

var javaException = regexp.MustCompile(`^[\w$]+(\.[\w$]+)+(Exception|Error)\b`)

// Of returns the first line of a text, followed by the root cause if a later line has it.
func Of(text string) string {
	lines := slices.DeleteFunc(strings.Split(strings.TrimSpace(text), "\n"), func(line string) bool { return strings.TrimSpace(line) == "" })
	if len(lines) == 0 {
		return ""
	}
	cause := strings.TrimSpace(rootCause(lines))
	head := strings.TrimSpace(lines[0])
	if cause == "" || strings.Contains(head, cause) {
		return head
	}
	head = strings.TrimRight(strings.TrimSuffix(strings.TrimSuffix(head, errcode.StderrFollows), traceback), ": ")
	if head == "" {
		return cause
	}
	return fmt.Sprintf("%.*s: %s", maxHead, head, cause)
}

// rootCause prefers a Python trace, because a Java trace around one only says that the child has ended.
func rootCause(lines []string) string {
	for i, line := range slices.Backward(lines) {
		if !strings.HasSuffix(strings.TrimSpace(line), traceback) {
			continue
		}
		if end := slices.IndexFunc(lines[i+1:], func(line string) bool { return line[0] != ' ' && line[0] != '\t' }); end >= 0 {
			return lines[i+1+end]
		}
	}
	for _, line := range slices.Backward(lines[1:]) {
		if cause, ok := strings.CutPrefix(line, causedBy); ok {
			return cause
		}
	}
	if len(lines) > 1 && javaException.MatchString(lines[1]) {
		return lines[1]
	}
	if len(lines) > 1 && strings.HasSuffix(lines[0], errcode.StderrFollows) {
		return lines[len(lines)-1]
	}
	return ""
}

// Abridged shortens a text to a number of characters by its middle, because an error begins with its cause and often ends with its remedy.
func Abridged(text string, longest int) string {
	const gap = " ... "
	if len(text) <= longest {
		return text
	}
	runes := []rune(text)
	if len(runes) <= longest {
		return text
	}
	kept := max(longest-len(gap), 0)
	return string(runes[:kept-kept/2]) + gap + string(runes[len(runes)-kept/2:])
}
