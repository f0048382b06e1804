// SPDX-License-Identifier: Apache-2.0

// This file tests the notices within the stack traces of crashes.

package fieldstate

import "testing"

func TestANoticeWithinACrash(t *testing.T) {
	const crash = "java.lang.RuntimeException: x\nCaused by: java.lang.IllegalStateException: x\n\t... 7 more\n"
	notice, found := NoticeWithin(crash + "\tSuppressed: gust restored: task 0 has failed\nCaused by: y\n")
	if !found || notice != (Notice{Kind: Restored, Text: "task 0 has failed"}) {
		t.Errorf("got %+v and %t", notice, found)
	}
	if notice, found := NoticeWithin(crash); found {
		t.Errorf("a plain crash gives %+v", notice)
	}
}

func TestANoticeIsRecognizedByItsKind(t *testing.T) {
	t.Parallel()
	for reported, want := range map[string]Notice{
		"gust notice: a\n": {Inexact, "a"}, "gust large: b": {Large, "b"}, "gust restored: c": {Restored, "c"}, "gust other: d": {},
	} {
		if got, found := ParseNotice(reported); got != want || found != (want.Kind != "") {
			t.Errorf("%q gives %+v and %t", reported, got, found)
		}
	}
}
