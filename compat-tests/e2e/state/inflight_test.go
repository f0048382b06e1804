// SPDX-License-Identifier: Apache-2.0

// This file tests the Java client while one of its commits is in flight.

package state

import (
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
)

func TestReadsAndChangesGoOnWhileACommitIsInFlight(t *testing.T) {
	testbed.Long(t)
	b := newServed(t, startDriver(t), false)
	open := func() *javaState {
		state, err := b.Open(stateapi.Definition{Topology: "flying", Component: "count", Tasks: 1, Shards: 32, Encoder: "bytes"})
		noFault(t, err)
		return state.(*javaState) //nolint:errcheck // a value of another type is a mistake in this test, and the panic fails it
	}
	s := open()
	put := func(key, value string) error { return s.Put([]byte(key), []byte(value)) }
	expectGets := func(want string) {
		t.Helper()
		var got []string
		for _, key := range []string{"a", "b", "c", "d"} {
			value, found, err := s.Get(nil, []byte(key))
			noFault(t, err)
			if found {
				got = append(got, key+string(value))
			}
		}
		if strings.Join(got, " ") != want {
			t.Errorf("gets found %q, want %q", got, want)
		}
	}
	noFault(t, put("a", "1"), put("b", "1"), put("c", "1"), s.CommitNow())
	noFault(t, put("a", "2"), s.Delete([]byte("b")), s.do(doBeginCommit, 0, nil, nil), put("d", "3"))
	var entries []string
	_, err := b.driver.ask(doAll, s.handle, 0, nil, nil, func(key, value []byte) { entries = append(entries, string(key)+string(value)) })
	slices.Sort(entries)
	if got := strings.Join(entries, " "); err != nil || got != "a2 c1 d3" {
		t.Errorf("an iteration found %q: %v", got, err)
	}

	noFault(t, b.kill(), s.do(doSendCommit, 0, nil, nil))
	expectGets("a2 c1 d3")
	noFault(t, b.retire(), s.do(doAwaitCommit, 0, nil, nil))
	expectGets("a2 c1 d3")
	s = open()
	expectGets("a2 c1")
}
