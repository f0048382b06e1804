// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file stops a supervisor in a container while ZooKeeper does not serve.

package goworker

import (
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/zktest"
	"github.com/gust-stream/gust/multilang/component"
)

func TestAHandOverOutlastsAnElectionOfZooKeeper(t *testing.T) {
	zktest.Need(t)
	gustcluster.Need(t, zktest.Members)
	ensemble, err := zktest.StartEnsemble(t.Context(), t.TempDir())
	testbed.Must(t, err)
	t.Cleanup(ensemble.Stop)
	r, site := newContainerRig(t, ensemble)
	ensemble.Kill(0)
	ensemble.Kill(1)
	r.await("the end of the quorum", func() bool { return ensemble.Mode(t.Context(), 2) == "" })
	testbed.Must(t, site.Kill(gustcluster.Nimbus))
	r.expectHandOverAfterOutage(site, func() {
		testbed.Must(t, ensemble.Start(t.Context()))
		testbed.Must(t, site.StartDaemon(t.Context(), gustcluster.Nimbus))
	})
}

// This happens in the change from the single server to an ensemble.
func TestAHandOverOutlastsARestartOfTheSingleServer(t *testing.T) {
	r, site := newContainerRig(t, nil)
	testbed.Must(t, site.Kill(gustcluster.ZooKeeper))
	r.expectHandOverAfterOutage(site, func() { testbed.Must(t, site.StartDaemon(t.Context(), gustcluster.ZooKeeper)) })
}

// newContainerRig has three supervisors, of which "one" runs the worker. The ensemble may be nil.
func newContainerRig(t *testing.T, ensemble *zktest.Ensemble) (*rig, *gustcluster.Site) {
	t.Helper()
	program := buildProgram(t, "counting")
	dir, err := filepath.EvalSymlinks(t.TempDir())
	testbed.Must(t, err)
	site := gustcluster.Prepare(t, gustcluster.Options{
		Dir: dir, Ensemble: ensemble, Supervisors: map[string]string{"one": "localhost"}, Slots: 2, JVMs: gustcluster.NoJVMs,
		More: quick(), Env: []string{"GUST_CONTAINER=true"},
	})
	r := &rig{t: t, dir: dir, port: site.NimbusPort, out: t.TempDir()}
	t.Cleanup(func() { r.end(site.Stop) })
	testbed.Must(t, site.Start(t.Context()))
	top := component.NewTopology(name).Workers(1).Ackers(1).MessageTimeout(5)
	top.Spout("numbers", func() component.Spout { return nil }).Output("number")
	top.Bolt("linked", func() component.Bolt { return nil }).Ticks(1).From("numbers").Shuffle().Output("number")
	code, err := top.Storm()
	testbed.Must(t, err)
	r.submitWith(code, top.Conf(), map[string]string{component.Binary: program})
	for _, supervisor := range []string{"two", "three"} {
		testbed.Must(t, site.AddSupervisor(supervisor, "localhost"))
		testbed.Must(t, site.StartDaemon(t.Context(), supervisor))
	}
	r.goesOn()
	return r, site
}

func (r *rig) expectHandOverAfterOutage(site *gustcluster.Site, endOutage func()) {
	r.t.Helper()
	// outage is longer than a supervisor waits if no Nimbus leads.
	const outage = 9 * time.Second
	stopping := site.Daemon("one")
	stopping.Signal(syscall.SIGTERM)
	began := time.Now()
	r.await("the outage to drag on", func() bool { return time.Since(began) > outage })
	endOutage()
	r.await("the end of the supervisor", func() bool { return stopping.Ended() != nil })
	if !strings.Contains(stopping.Output(), "everything has been handed over") {
		r.t.Fatalf("the supervisor has not handed its work over:\n%s", stopping.Output())
	}
	r.goesOn()
}
