// SPDX-License-Identifier: Apache-2.0

// This file tests the replicas of a site whose standby gateway mirrors them.

package remotereplica

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/internal/mirror"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/testbed"
)

// mirroredOnB returns two sites and a session of a state in eu, whose replica is on the gateway a of us and mirrored on b. leave
// stops b.
func mirroredOnB(t *testing.T) (eu, us *site, session uint64, standby *Store, leave func()) {
	t.Helper()
	eu, us = startPair(t, withStandby(multisite.Wait))
	set := mirror.NewSet(mirror.Config{
		Timeout: time.Minute, Log: zap.NewNop(),
		Lasts: func() bool { return true },
		Gone:  func(r mirror.Ref) bool { return us.remoteStore.Load().Gone(r.Name) },
	})
	us.mirrors = set
	us.elect(t, "a")
	us.mirrors = nil
	session = eu.open(t, "count")
	testbed.Must(t, eu.write(t.Context(), session, put("before", "1")))

	standby = New(Config{Site: us.name, Dir: filepath.Join(us.dir, "b"), Most: 1 << 28}, us, zap.NewNop())
	hosts := map[string]mirror.Store{MirrorKind: standby.Mirrors()}
	near, far := net.Pipe()
	ctx, cancel := context.WithCancel(t.Context())
	var parts sync.WaitGroup
	parts.Go(func() { _ = standby.StandBy(ctx) })
	parts.Go(func() { _ = set.Serve(ctx, near, gatewayID("b")) })
	parts.Go(func() {
		_ = mirror.Standby{Source: "a", Timeout: time.Minute, Stores: hosts, Log: zap.NewNop()}.Follow(ctx, far)
	})
	leave = func() {
		cancel()
		parts.Wait()
	}
	t.Cleanup(leave)
	often.Until(t, "the standby to be in sync", func() bool {
		why, connected := set.Lacks()["b"]
		return connected && why == ""
	})
	testbed.Must(t, eu.write(t.Context(), session, put("after", "2")))
	return eu, us, session, standby, leave
}

func TestAReplicaOutlastsTheDiskOfItsGateway(t *testing.T) {
	t.Parallel()
	for _, successor := range []string{"b", "c"} {
		eu, us, _, _, leave := mirroredOnB(t)
		us.stopStore()
		eu.stopStore()
		leave()
		testbed.Must(t, os.RemoveAll(filepath.Join(us.dir, "a")))
		us.elect(t, successor)
		if successor == "c" {
			if stored, kept := us.handOver(t, "b"); stored != 1 || kept != 0 {
				t.Errorf("%d mirrors were handed over, and %d kept", stored, kept)
			}
		}
		takeOver(t, us)
		session := us.open(t, "count")
		if got := us.get(t, session, "before") + us.get(t, session, "after"); got != "12" {
			t.Errorf("with gateway %s, the values are %q", successor, got)
		}
	}
}

func TestAMirrorThatFellBehindIsNeverUsed(t *testing.T) {
	t.Parallel()
	eu, us, session, _, leave := mirroredOnB(t)
	leave()
	testbed.Must(t, eu.write(t.Context(), session, put("after", "3")))
	eu.stopStore()
	us.elect(t, "b")
	if counts, _ := us.remoteStore.Load().Elsewhere(); counts["a"] != 1 || us.replicaStatus().Whole {
		t.Errorf("the replicas elsewhere are %v, and the gateway reports %+v", counts, us.replicaStatus())
	}
	us.handOver(t, "a")
	takeOver(t, us)
	if got := us.get(t, us.open(t, "count"), "after"); got != "3" {
		t.Errorf("the value is %q", got)
	}
}

func TestTheFormerGatewayDropsWhatItsMirrorHasReplaced(t *testing.T) {
	t.Parallel()
	eu, us, _, _, leave := mirroredOnB(t)
	active := us.remoteStore.Load()
	us.stopStore()
	testbed.Must(t, active.writeIndex()) // Its index is now newer than the ledger.
	eu.stopStore()
	leave()
	us.elect(t, "b")
	if stored, kept := us.handOver(t, "a"); stored != 0 || kept != 0 {
		t.Errorf("%d replicas were handed over, and %d kept", stored, kept)
	}
}

func TestAMirrorIsDeletedWithItsReplica(t *testing.T) {
	t.Parallel()
	_, us, _, standby, _ := mirroredOnB(t)
	takeOver(t, us)
	us.open(t, "count")
	often.Until(t, "the mirror to be deleted", func() bool { return len(standby.store.Namespaces()) == 0 })
}

// outdatedMirror returns two sites whose gateway b has a mirror that has fallen behind. The cluster state of us is lost, and the
// primary cannot send.
func outdatedMirror(t *testing.T) (eu, us *site) {
	t.Helper()
	eu, us, session, _, leave := mirroredOnB(t)
	leave()
	testbed.Must(t, eu.write(t.Context(), session, put("after", "3")))
	eu.stopStore()
	us.stopStore()
	us.ledger = nil
	return eu, us
}

func TestAMirrorWithoutALedgerWaitsForItsConfirmation(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ elected, source, want string }{
		{"b", "primary", "3"},
		{"b", "gateway", "3"},
		{"b", "operator", "2"},
		{"c", "primary", "3"},
		{"c", "gateway", "3"},
		{"c", "operator", "2"},
	} {
		t.Run(c.elected+"/"+c.source, func(t *testing.T) {
			t.Parallel()
			eu, us := outdatedMirror(t)
			us.elect(t, c.elected)
			if c.elected != "b" {
				us.handOver(t, "b")
			}
			us.elect(t, c.elected) // The doubt outlasts a restart.
			if counts, _ := us.remoteStore.Load().Elsewhere(); counts["a"] != 1 || us.replicaStatus().Whole {
				t.Fatalf("the replicas elsewhere are %v, and the gateway reports %+v", counts, us.replicaStatus())
			}
			switch c.source {
			case "primary":
				eu.startStore(t, 1<<28)
			case "gateway":
				us.handOver(t, "a")
			default:
				_, err := us.remoteStore.Load().Forget(t.Context(), "a")
				testbed.Must(t, err)
			}
			often.Until(t, "a complete replica", func() bool { return us.replicaStatus().Whole })
			takeOver(t, us)
			if got := us.get(t, us.open(t, "count"), "after"); got != c.want {
				t.Errorf("the value is %q", got)
			}
		})
	}
}
