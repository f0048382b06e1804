// SPDX-License-Identifier: Apache-2.0

//go:build live

package nimbus_test

import (
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/zktest"
	"github.com/gust-stream/gust/nimbus/nimbustest"
)

func killFault(applied bool) fault {
	return fault{
		applied: applied,
		strike:  func(_ *testing.T, p pair) { p.CrashNimbus() },
		heal: func(t *testing.T, p pair) {
			t.Helper()
			p.proxy.Observe(nil) // A new session first creates the missing directories.
			p.RejoinNimbus(t, patient)
		},
	}
}

// partitionFault leaves it to the expiry of the leader's session to end its term.
func partitionFault(applied bool) fault {
	return fault{
		applied: applied, strike: func(*testing.T, pair) {},
		tune: func(cfg *cluster.Config) { cfg.Servers, cfg.SessionTimeout = cfg.Servers[:1], 4*time.Second },
	}
}

func TestTheLeaderFailsAtEveryWrite(t *testing.T) {
	for name, f := range map[string]fault{
		"killed before": killFault(false), "killed after": killFault(true),
		"partitioned before": partitionFault(false), "partitioned after": partitionFault(true),
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			failAtEveryWrite(t, nil, f)
		})
	}
}

func TestTwoNimbusesOnAnEnsemble(t *testing.T) {
	zktest.Need(t)
	testbed.JVMs(t, zktest.Members)
	e, err := zktest.StartEnsemble(t.Context(), t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(e.Stop)
	t.Run("paused", func(t *testing.T) { failAtEveryWrite(t, e.Servers(), pauseFault()) })
	for name, strike := range map[string]func(){
		"a member dies":      func() { e.Kill(1) },
		"a member freezes":   func() { e.Freeze(1) },
		"the quorum is lost": func() { e.Kill(0); e.Kill(1) },
	} {
		t.Run(name, func(t *testing.T) {
			p := startPair(t, e.Servers(), func(cfg *cluster.Config) { cfg.Servers = cfg.Servers[:zktest.Members] })
			strike()
			p.CrashNimbus()
			if name != "the quorum is lost" {
				nimbustest.Until(t, "the standby leads", p.standby.Ready)
			}
			if err := e.Start(t.Context()); err != nil {
				t.Fatal(err)
			}
			awaitScheduled(t, p.standby, "steady")
			c := p.standby.Client(t)
			nimbustest.Submit(t, c, "wc", nil, nimbustest.WordCount(1, 1, 1))
			awaitScheduled(t, p.standby, "wc")
			p.unharmedOn(t, p.standby)
		})
	}
}
