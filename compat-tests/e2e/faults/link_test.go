// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file breaks the way between Nimbus and one supervisor, while all others stand.

package faults

import (
	"context"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/netns"
	"github.com/gust-stream/gust/internal/testbed"
)

// TestBrokenLink has a supervisor that Nimbus does not hear, and another one that does.
func TestBrokenLink(t *testing.T) {
	network := netns.New(t, supA, supB)
	o := gustcluster.Options{Dir: t.TempDir(), Slots: 1, More: []string{gustcluster.ReplacesEarly}}
	network.Place(&o)
	s := open(t, o)
	for _, name := range []string{gustcluster.ZooKeeper, gustcluster.Nimbus, supA} {
		testbed.Must(t, s.StartDaemon(t.Context(), name))
	}
	steady := s.NewSteady("steady", 1)
	testbed.Must(t, steady.Submit(t.Context()))
	workers, err := steady.Await(t.Context(), jvmLimit)
	testbed.Must(t, err)
	testbed.Must(t, steady.Flow(t.Context(), 50, jvmLimit))
	testbed.Must(t, s.StartDaemon(t.Context(), supB))

	heal := network.Cut(supA)
	cut := time.Now()
	await(t, jvmLimit, "twice the detection timeout to pass", func(context.Context) (bool, error) { return time.Since(cut) > 10*time.Second, nil })
	testbed.Must(t, steady.Flow(t.Context(), 50, jvmLimit))
	heal()
	still, err := steady.Await(t.Context(), jvmLimit)
	testbed.Must(t, err)
	same(t, "workers after a broken link to Nimbus", workers, still)

	network.Unplug(supA) // now nobody reaches it
	await(t, jvmLimit, "another supervisor to have a worker", func(context.Context) (bool, error) {
		workers, err := s.Workers()
		for _, w := range workers {
			if w.Supervisor == supB {
				return true, err
			}
		}
		return false, err
	})
}
