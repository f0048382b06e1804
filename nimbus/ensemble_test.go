// SPDX-License-Identifier: Apache-2.0

//go:build live

package nimbus_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/zktest"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/zookeeper/jute"
)

// TestOnAnEnsemble puts Nimbus on three servers of Apache ZooKeeper.
func TestOnAnEnsemble(t *testing.T) {
	zktest.Need(t)
	testbed.JVMs(t, zktest.Members)
	e, err := zktest.StartEnsemble(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.Stop)
	restore := func(t *testing.T) {
		t.Helper()
		if err := e.Start(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	t.Run("cut", func(t *testing.T) { cutEverywhere(t, e.Servers()) })

	// The proxy sends Nimbus to the first server that it is given, and to the next after each loss.
	for name, fault := range map[string]func(int){"freezes": e.Freeze, "dies": e.Kill} {
		for _, mode := range []string{"leader", "follower"} {
			t.Run(fmt.Sprint("the ", mode, " that Nimbus uses ", name), func(t *testing.T) {
				member := 0
				nimbustest.Until(t, "there is a "+mode, func() bool {
					member = (member + 1) % zktest.Members
					return e.Mode(t.Context(), member) == mode
				})
				s := startCutSite(t, slices.Concat(e.Servers()[member:], e.Servers()[:member]), func(cfg *cluster.Config) {
					cfg.Servers, cfg.SessionTimeout = cfg.Servers[:zktest.Members], 15*time.Second
				})
				c := s.Client(t)
				jar := nimbustest.Upload(t, c)
				fault(member)
				err := c.SubmitTopology(t.Context(), "wc", jar, "{}", nimbustest.WordCount(1, 1, 1))
				restore(t)
				if err != nil {
					t.Fatal(err)
				}
				s.awaitListed(t, "steady", "wc")
				s.unharmed(t)
			})
		}
	}

	t.Run("the quorum is lost", func(t *testing.T) {
		s := startCutSite(t, e.Servers(), func(cfg *cluster.Config) {
			cfg.Servers, cfg.SessionTimeout, cfg.ConnectTimeout = cfg.Servers[:zktest.Members], 9*time.Second, 5*time.Second
		})
		c := s.Client(t)
		// The outcome is unknown only if the write was sent, so the quorum is lost while it is in flight. Until then, a slow
		// ensemble can make Nimbus refuse the submit.
		frozen := make(chan struct{})
		s.proxy.Arm(zktest.Cut{Only: jute.OpMulti, Path: "/storms/", Instead: func() {
			e.Freeze(1)
			e.Freeze(2)
			close(frozen)
		}})
		var err error
		nimbustest.Until(t, "the submit is sent to ZooKeeper", func() bool {
			err = c.SubmitTopology(t.Context(), "wc", nimbustest.Upload(t, c), "{}", nimbustest.WordCount(1, 1, 1))
			select {
			case <-frozen:
				return true
			default:
				return false
			}
		})
		restore(t)
		toldOfZooKeeper(t, err, "outcome is unknown")
		nimbustest.Until(t, "nimbus lists what is stored", func() bool {
			list, err := c.GetTopologySummaries(t.Context())
			synced := s.State.Sync(t.Context())
			ids, read := s.State.Storms(t.Context())
			return errors.Join(err, synced, read) == nil && len(list) == len(ids)
		})
		s.unharmed(t)
	})
}

// awaitListed waits until Nimbus lists exactly these topologies, which are given in the order of their names.
func (s *cutSite) awaitListed(t *testing.T, want ...string) {
	t.Helper()
	c := s.Client(t)
	nimbustest.Until(t, "nimbus lists "+strings.Join(want, ", "), func() bool {
		list, _ := c.GetTopologySummaries(t.Context())
		var names []string
		for _, summary := range list {
			names = append(names, summary.Name)
		}
		slices.Sort(names)
		return slices.Equal(names, want)
	})
}
