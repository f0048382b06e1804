// SPDX-License-Identifier: Apache-2.0

// This file tests the parts of an import that need no server. compat-tests/e2e/state has the tests with Redis and Storm.

package redisimport

import (
	"fmt"
	"strings"
	"testing"
)

// statesOf reads lines of a namespace, its committed id and its prepared id.
func statesOf(t *testing.T, lines ...string) map[namespace]stored {
	t.Helper()
	states := map[namespace]stored{{component: "$checkpointspout", task: 1}: {}}
	for _, line := range lines {
		cells := strings.Split(line, " ")
		n, suffix, ok := parseKey(cells[0] + txidSuffix)
		if !ok || suffix != txidSuffix {
			t.Fatalf("%s was not parsed", cells[0])
		}
		states[n] = stored{committed: cells[1], prepared: cells[2]}
	}
	return states
}

func TestTaskIDsBecomeIndexes(t *testing.T) {
	states := statesOf(t, "word-count-9 7 7", "word-count-10 6 7", "word-count-3 2 2", "top-1-4 7 7", "top-1-4-window-partitions 7 7", "old-5 1 1")
	sources, err := plan(states, map[string]TaskIDs{"word-count": {9, 10}, "old": {}})
	var got []string
	for _, s := range sources {
		got = append(got, fmt.Sprintf("%s=%s %d/%d %t", s.namespace, s.def.Component, s.def.Task, s.def.Tasks, s.progress.Prepared != nil))
	}
	want := "$checkpointspout-1=$checkpointspout 0/1 false, top-1-4=top-1 0/1 false, top-1-4-window-partitions=top-1/window-partitions 0/1 false, " +
		"word-count-9=word-count 0/2 false, word-count-10=word-count 1/2 true"
	if err != nil || strings.Join(got, ", ") != want {
		t.Errorf("got %q, %v", got, err)
	}
}

func TestLeftoversAreRefused(t *testing.T) {
	for want, lines := range map[string][]string{
		"no checkpoint of a Storm topology":            nil,
		"there is no state count-4":                    {"count-3 7 7", "count-5 7 7"},
		"count-4 is at checkpoint 7, but count-3 is a": {"count-3 2 2", "count-4 7 7"},
		"which is not a number":                        {"count-3 x x"},
	} {
		if _, err := plan(statesOf(t, lines...), nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("want %q, got %v", want, err)
		}
	}
}

func TestAddresses(t *testing.T) {
	for text, want := range map[string]Server{
		"cache":                     {Address: "cache:6379"},
		"rediss://storm@[::1]:70/2": {Address: "[::1]:70", TLS: true, User: "storm", Database: 2},
	} {
		if got, err := ParseServer(text); err != nil || got != want {
			t.Errorf("%s: got %+v, %v", text, got, err)
		}
	}
	for _, text := range []string{"redis://:secret@cache", "redis://cache?password=secret", "redis://u:secret/x@cache", "http://cache", "cache/one", ""} {
		if _, err := ParseServer(text); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func FuzzUnwrap(f *testing.F) {
	const whole = "\x0b\x01\x00[\xc2\x03\x09\x02"
	if value, present, err := wrappingOf("5").unwrap([]byte(whole)); string(value) != "\x09\x02" || !present || err != nil {
		f.Errorf("got %q, %t, %v", value, present, err)
	}
	for n := range whole {
		f.Add([]byte(whole[:n]))
	}
	f.Fuzz(func(t *testing.T, wrapped []byte) {
		value, present, err := wrappingOf("5").unwrap(wrapped)
		if present && len(wrapped) < len(value)+6 || !present && (err == nil) != (string(wrapped) == "\x0b\x00") {
			t.Errorf("got %q, %t, %v", value, present, err)
		}
	})
}
