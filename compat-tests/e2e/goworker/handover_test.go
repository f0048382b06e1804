// SPDX-License-Identifier: Apache-2.0

// This file stops supervisors that believe to be in containers, and throws their disks away.

package goworker

import (
	"context"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/thrift/leader"
)

// Both copies of the state are on the two supervisors that stop together, and only one remains to take them.
func TestSupervisorsInContainersHandTheirWorkOver(t *testing.T) {
	program := buildProgram(t, "counting")
	dir, err := filepath.EvalSymlinks(t.TempDir())
	testbed.Must(t, err)
	site := gustcluster.Prepare(t, gustcluster.Options{
		Dir: dir, Supervisors: map[string]string{"one": "localhost", "two": "localhost"}, Slots: 2, JVMs: gustcluster.NoJVMs,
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
	r.goesOn()

	stop := func(last string, supervisors ...string) {
		t.Helper()
		for _, supervisor := range supervisors {
			site.Daemon(supervisor).Signal(syscall.SIGTERM)
		}
		for _, supervisor := range supervisors {
			daemon := site.Daemon(supervisor)
			r.await("the end of "+supervisor, func() bool { return daemon.Ended() != nil })
			if !strings.Contains(daemon.Output(), last) {
				t.Fatalf("%s has not logged %q:\n%s", supervisor, last, daemon.Output())
			}
		}
	}
	testbed.Must(t, site.AddSupervisor("three", "localhost"))
	testbed.Must(t, site.StartDaemon(t.Context(), "three"))
	stop("handing workers", "one", "two")
	testbed.Must(t, os.RemoveAll(site.LocalDir("two")))
	r.goesOn()

	testbed.Must(t, site.StartDaemon(t.Context(), "one"))
	stop("handing workers", "three")
	testbed.Must(t, os.RemoveAll(site.LocalDir("three")))
	r.goesOn()
	testbed.Must(t, r.ask(func(ctx context.Context, n *leader.Nimbus) error { return n.Deactivate(ctx, name) }))
	r.await("the spout to stop", func() bool { return r.count("stop") > 0 })
	acked := r.count("ack")
	r.await("a count of at least the acked tuples", func() bool {
		_, counted := r.counted("linked")
		return counted >= acked
	})
	stop("no room for what is left", "one")
}
