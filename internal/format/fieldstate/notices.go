// SPDX-License-Identifier: Apache-2.0

// This file recognizes the notices that Java workers report among a component's errors. The class Notice writes them.

package fieldstate

import "strings"

// NoticeKind is the word after "gust" with which a notice begins.
type NoticeKind string

// The kinds of notices.
const (
	// Inexact says what weakens the guarantee.
	Inexact NoticeKind = "notice"
	// Restored names the stored state with which a bolt has crashed.
	Restored NoticeKind = "restored"
	// Large says that fields approach the limit of a snapshot or of the heap.
	Large NoticeKind = "large"
	// Halted has the name of the flag for which a task waits, and then says why.
	Halted NoticeKind = "halted"
)

// Notice is a remark about field state that is no error.
type Notice struct {
	Kind NoticeKind
	Text string
}

// ParseNotice reports whether a reported error is a notice.
func ParseNotice(reported string) (Notice, bool) {
	for _, kind := range []NoticeKind{Inexact, Restored, Large, Halted} {
		if text, found := strings.CutPrefix(reported, "gust "+string(kind)+": "); found {
			return Notice{Kind: kind, Text: strings.TrimSpace(text)}, true
		}
	}
	return Notice{}, false
}

// NoticeWithin returns the notice of restored state that the stack trace of a crash has as a suppressed exception.
func NoticeWithin(trace string) (Notice, bool) {
	_, rest, found := strings.Cut(trace, "\tSuppressed: gust restored: ")
	text, _, _ := strings.Cut(rest, "\n")
	return Notice{Kind: Restored, Text: strings.TrimSpace(text)}, found
}

// ParseFastPathNotice returns why a worker has turned its fast path off, if a reported error is the notice of the class FastPathNotice.
func ParseFastPathNotice(reported string) (reason string, found bool) {
	reason, found = strings.CutPrefix(reported, "gust fast path: ")
	return strings.TrimSpace(reason), found
}
