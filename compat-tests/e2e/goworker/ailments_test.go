// SPDX-License-Identifier: Apache-2.0

// This file checks what monitoring says about topologies that are overloaded or cannot start.

package goworker

import (
	"context"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

// ailing is a site with one topology, a spout and the bolt "split".
type ailing struct {
	*rig
	site *gustcluster.Site
	id   string
}

func newAiling(t *testing.T, conf ...string) *ailing {
	t.Helper()
	return startAiling(t, 1, conf)
}

func startAiling(t *testing.T, jvms int, conf []string) *ailing {
	t.Helper()
	testbed.NeedPython(t)
	dir, err := filepath.EvalSymlinks(t.TempDir())
	testbed.Must(t, err)
	s := gustcluster.Prepare(t, gustcluster.Options{Dir: dir, Supervisors: map[string]string{"one": "localhost"}, Slots: 1, JVMs: jvms, More: append(quick(), conf...)})
	r := &rig{t: t, dir: dir, port: s.NimbusPort, out: t.TempDir()}
	t.Cleanup(func() { r.end(s.Stop) })
	testbed.Must(t, s.Start(t.Context()))
	return &ailing{rig: r, site: s}
}

// submitBolt submits the topology with a script as its bolt, or with an object in its place.
func (a *ailing) submitBolt(script string, object *storm.ComponentObject, conf map[string]any) {
	a.t.Helper()
	code := wordCount()
	delete(code.Bolts, "count")
	code.Bolts["split"].Common.ParallelismHint = new(int32(1))
	if object != nil {
		code.Bolts["split"].BoltObject = object
	}
	conf["topology.workers"], conf["topology.max.spout.pending"], conf["topology.stats.sample.rate"] = 1, 20, 1
	a.id = a.submitWith(code, conf, map[string]string{"sentences.py": "testdata/sentences.py", "split.py": "testdata/" + script})
}

func (a *ailing) flow() (f monitor.Flow) {
	a.t.Helper()
	testbed.Must(a.t, a.ask(func(ctx context.Context, n *leader.Nimbus) (err error) {
		f, err = monitor.GetFlow.Ask(ctx, n.NimbusClient, monitor.Query{ID: a.id})
		return err
	}))
	return f
}

// awaitOverload waits until the bolt is shown as busy, with a queue, and is named as the problem.
func (a *ailing) awaitOverload() {
	a.t.Helper()
	var f monitor.Flow
	defer func() { a.t.Logf("%+v", f) }()
	a.await("the overload to show", func() bool {
		f = a.flow()
		bolt := f.Components[1]
		return bolt.Capacity >= 0.9 && bolt.Queued >= 10 && bolt.Latency >= 40 && bolt.BackPressure &&
			slices.ContainsFunc(f.Problems, func(p monitor.Problem) bool { return p.Kind == "overloaded" && p.Component == "split" })
	})
}

// awaitCause waits until a critical problem, an error as "storm get-errors" asks for it, and an event all name the cause.
func (a *ailing) awaitCause(kind string, event cluster.EventKind, pattern string) {
	a.t.Helper()
	cause := regexp.MustCompile(pattern)
	var f monitor.Flow
	defer func() { a.t.Logf("%+v", f.Problems) }()
	a.await("a critical problem "+kind, func() bool {
		f = a.flow()
		return slices.ContainsFunc(f.Problems, func(p monitor.Problem) bool {
			return p.Kind == kind && p.Severity == monitor.Critical && cause.MatchString(p.Why)
		})
	})
	a.await("the cause among the errors", func() (found bool) {
		testbed.Must(a.t, a.ask(func(ctx context.Context, n *leader.Nimbus) error {
			info, err := n.GetTopologyInfoByNameWithOpts(ctx, name, &storm.GetInfoOptions{NumErrChoice: new(storm.NumErrorsChoice_ONE)})
			found = err == nil && len(info.Errors["split"]) == 1 && cause.MatchString(info.Errors["split"][0].Error)
			return err
		}))
		return found
	})
	a.awaitEvent(event, cause)
}

func (a *ailing) awaitEvent(kind cluster.EventKind, cause *regexp.Regexp) {
	a.t.Helper()
	state, err := a.site.State(a.t.Context())
	testbed.Must(a.t, err)
	defer state.Close()
	a.await("the event", func() bool {
		events, err := state.Events(a.t.Context())
		testbed.Must(a.t, err)
		return slices.ContainsFunc(events, func(e cluster.Event) bool { return e.Kind == kind && e.Topology == a.id && cause.MatchString(e.Why) })
	})
}

func TestAnOverloadedPythonBoltShows(t *testing.T) {
	t.Parallel()
	a := newAiling(t)
	a.submitBolt("patient.py", nil, map[string]any{"test.ailment": "slow"})
	a.awaitOverload()
}

func TestABoltThatKeepsTuplesIsNotBusy(t *testing.T) {
	t.Parallel()
	a := newAiling(t)
	a.submitBolt("patient.py", nil, map[string]any{"test.ailment": "keeps"})
	a.await("an idle bolt that has tuples", func() bool {
		f := a.flow()
		bolt := f.Components[1]
		return len(f.Slots) == 1 && f.Slots[0].Uptime >= 4 && bolt.Silent == 0 && bolt.Capacity < 0.2 && len(f.Problems) == 0
	})
}

func TestABoltThatDiesAtItsStartIsCritical(t *testing.T) {
	t.Parallel()
	for script, cause := range map[string]string{"unimportable.py": "No module named 'no_such_module'", "patient.py": "KeyError: 'no such model'"} {
		t.Run(script, func(t *testing.T) {
			t.Parallel()
			a := newAiling(t)
			a.submitBolt(script, nil, map[string]any{"test.ailment": "initialize"})
			a.awaitCause("child-restarting", cluster.CrashLoop, cause)
		})
	}
}

func TestARefusedBlobIsCritical(t *testing.T) {
	t.Parallel()
	a := newAiling(t)
	testbed.Must(t, a.site.PutBlob(t.Context(), "model.tgz", []byte("\x1f\x8b"+strings.Repeat("no archive", 100)), false))
	a.submitBolt("patient.py", nil, map[string]any{"topology.blobstore.map": map[string]any{"model.tgz": map[string]any{"uncompress": true}}})
	a.awaitCause("cannot-start", cluster.CannotStart, `model\.tgz`)
}

// Nobody asks for the problems here: Nimbus finds this one by itself.
func TestAFullStateDirectoryMakesAnEvent(t *testing.T) {
	t.Parallel()
	for name, fromTheStart := range map[string]bool{"from the start": true, "later": false} {
		t.Run(name, func(t *testing.T) {
			memory := filepath.Join(testbed.OpenDir(t), "memory")
			if testbed.SmallDisk(t, memory, "8m"); fromTheStart {
				testbed.Fill(t, memory)
			}
			a := newAiling(t, "gust.state.dir: "+memory, "gust.nimbus.history.secs: 360")
			if !fromTheStart {
				testbed.Until(t, "the state server", func() bool { return strings.Contains(a.site.Daemon("one").Output(), "the state server is ready") })
				testbed.Fill(t, memory)
			}
			a.awaitEvent(cluster.StateFull, regexp.MustCompile(regexp.QuoteMeta(memory)+" is full"))
		})
	}
}
