// SPDX-License-Identifier: Apache-2.0

// This file recognizes the notices that Java workers report among a component's errors. The class Notice writes them.

package fieldstate

import "strings"

// Notice is a remark about field state that is no error.
type Notice struct {
	// Restored is set if it names the stored state with which a bolt has crashed. Otherwise it says what weakens the guarantee.
	Restored bool
	Text     string
}

// ParseNotice reports whether a reported error is a notice.
func ParseNotice(reported string) (Notice, bool) {
	if text, found := strings.CutPrefix(reported, "gust restored: "); found {
		return Notice{Restored: true, Text: strings.TrimSpace(text)}, true
	}
	text, found := strings.CutPrefix(reported, "gust notice: ")
	return Notice{Text: strings.TrimSpace(text)}, found
}

// NoticeWithin returns the notice of restored state that the stack trace of a crash has as a suppressed exception.
func NoticeWithin(trace string) (Notice, bool) {
	_, rest, found := strings.Cut(trace, "\tSuppressed: gust restored: ")
	text, _, _ := strings.Cut(rest, "\n")
	return Notice{Restored: true, Text: strings.TrimSpace(text)}, found
}

// ParseFastPathNotice returns why a worker has turned its fast path off, if a reported error is the notice of the class FastPathNotice.
func ParseFastPathNotice(reported string) (reason string, found bool) {
	reason, found = strings.CutPrefix(reported, "gust fast path: ")
	return strings.TrimSpace(reason), found
}
