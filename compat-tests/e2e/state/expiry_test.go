// SPDX-License-Identifier: Apache-2.0

// This file plays the cases for a time to live on the Java client.

package state

import (
	"iter"
	"strconv"
	"testing"
	"time"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/statetest"
)

func expiry(t *testing.T, d *driver) {
	t.Helper()
	statetest.RunExpiry(t, expiringBed{newServed(t, d, false)})
	for _, c := range []struct {
		state, component string
		setting          int64 // 0 stands for the map {"count": 60}
		want             string
	}{
		{"count", "count", 5, "5"},
		{"count", "count", 0, "60"},
		{"other", "other", 0, "0"},
		{"count/window", "count", 5, "0"},
		{"$checkpointspout", "$checkpointspout", 5, "0"},
	} {
		if got, err := d.ask(doTTL, 0, c.setting, []byte(c.state+"\n"+c.component), nil, nil); string(got) != c.want || err != nil {
			t.Errorf("%+v: got %s, %v", c, got, err)
		}
	}
}

type expiringBed struct{ *bed }

func (b expiringBed) OpenExpiring(d stateapi.Definition, ttl, maxGap time.Duration, clock *statetest.Clock) (stateapi.State, error) {
	s := &clockedState{d: b.driver, clock: clock}
	err := s.setClock()
	if err == nil {
		s.handle, err = b.driver.open(doOpen, 30, b.socket, d.Topology, d.Owner, d.Component, strconv.Itoa(int(d.Task)), strconv.Itoa(int(d.Tasks)),
			strconv.Itoa(int(d.Shards)), d.Encoder, "in place", strconv.Itoa(int(ttl.Seconds())), strconv.Itoa(int(maxGap.Seconds())))
	}
	return s, known(err)
}

// clockedState passes the test's clock to the driver before each call that reads it.
type clockedState struct {
	javaState

	clock *statetest.Clock
	sent  time.Time
}

func (s *clockedState) setClock() error {
	if s.sent.Equal(s.clock.Wall()) {
		return nil
	}
	s.sent = s.clock.Wall()
	return s.do(doClock, s.sent.UnixMilli(), strconv.AppendInt(nil, s.clock.Elapsed().Milliseconds(), 10), nil)
}

func (s *clockedState) Get(dst, key []byte) ([]byte, bool, error) {
	if err := s.setClock(); err != nil {
		return dst, false, err
	}
	return s.javaState.Get(dst, key)
}

func (s *clockedState) Put(key, value []byte) error {
	if err := s.setClock(); err != nil {
		return err
	}
	return s.javaState.Put(key, value)
}

func (s *clockedState) All(failed *error) iter.Seq2[[]byte, []byte] {
	if *failed = s.setClock(); *failed != nil {
		return func(func([]byte, []byte) bool) {}
	}
	return s.javaState.All(failed)
}
