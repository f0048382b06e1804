// SPDX-License-Identifier: Apache-2.0

//go:build live

package redis

// This file tests the warnings of a server that does not keep the keys.

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/internal/testbed"
)

// warningsOf opens a sink, writes a result, and returns what that has logged.
func warningsOf(t *testing.T, s dataflow.Sink[string], result string) string {
	t.Helper()
	core, logs := observer.New(zap.WarnLevel)
	w, err := s.Open(t.Context(), dataflow.Task{Log: zap.New(core)}, nil)
	testbed.Must(t, err)
	testbed.Must(t, w.Write([]string{result}, nil), w.Flush(), w.Close())
	var text strings.Builder
	for _, entry := range logs.All() {
		fmt.Fprintln(&text, entry.ContextMap())
	}
	return text.String()
}

func TestWarnsOfAServerThatHasLostResults(t *testing.T) {
	server, conn := start(t)
	s := Sink(server, "r", strings.Clone, dataflow.Text())
	if got := warningsOf(t, s, "a") + warningsOf(t, s, "b") + warningsOf(t, s, "a"); got != "" {
		t.Errorf("a server with all keys causes %s", got)
	}
	expect(t, conn, "OK", "FLUSHDB")
	if got := warningsOf(t, s, "c"); !strings.Contains(got, `"r:b"`) {
		t.Errorf("an empty server causes %q", got)
	}
}

func TestWarnsOfAServerThatEvictsResults(t *testing.T) {
	server, conn := start(t)
	for _, c := range []struct {
		limit, policy string
		option        Option
		warns         bool
	}{
		{"0", "allkeys-lru", Option{}, false},
		{"1gb", "allkeys-lru", Option{}, true},
		{"1gb", "volatile-lru", Option{}, false},
		{"1gb", "volatile-lru", Expire(time.Hour), true},
		{"1gb", "noeviction", Expire(time.Hour), false},
	} {
		expect(t, conn, "OK", "CONFIG", "SET", "maxmemory", c.limit)
		expect(t, conn, "OK", "CONFIG", "SET", "maxmemory-policy", c.policy)
		if got := warningsOf(t, Sink(server, "r", strings.Clone, dataflow.Text(), c.option), "a"); strings.Contains(got, c.policy) != c.warns {
			t.Errorf("%s with the limit %s causes %q", c.policy, c.limit, got)
		}
	}
}
