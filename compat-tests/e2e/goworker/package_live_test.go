// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs the Python package gust on Go workers with faults, and on Apache Storm.

package goworker

import (
	"context"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/storm"
)

// submitPackage submits the classes Numbers, Relay and a last one of testdata/package.py, one behind the other.
func (r *rig) submitPackage(last string) {
	top := component.NewTopology(name).Workers(1).Ackers(1).MessageTimeout(10)
	top.Spout("numbers", func() component.Spout { return nil }).Output("number")
	top.Bolt("relay", func() component.Bolt { return nil }).From("numbers").Shuffle().Output("number")
	top.Bolt("last", func() component.Bolt { return nil }).Ticks(1).From("relay").Shuffle()
	code, err := top.Storm()
	testbed.Must(r.t, err)
	files := map[string]string{"package.py": "testdata/package.py"}
	shell := func(class string) *storm.ShellComponent {
		script := filepath.Join(r.t.TempDir(), class+".sh") // Storm passes a script as one argument
		testbed.Must(r.t, os.WriteFile(script, []byte("exec python3 -m gust package:"+class+"\n"), 0o600))
		files[class+".sh"] = script
		return &storm.ShellComponent{ExecutionCommand: "sh", Script: class + ".sh"}
	}
	code.Spouts["numbers"].SpoutObject.Shell = shell("Numbers")
	code.Bolts["relay"].BoltObject.Shell = shell("Relay")
	code.Bolts["last"].BoltObject.Shell = shell(last)
	library, err := filepath.Glob("../../../python/gust*/*.py")
	testbed.Must(r.t, err)
	for _, file := range library {
		files[strings.TrimPrefix(file, "../../../python/")] = file
	}
	r.submitWith(code, map[string]any{
		"topology.workers": 1, "topology.acker.executors": 1, "topology.message.timeout.secs": 10, "topology.max.spout.pending": 500,
	}, files)
}

// stopSpout deactivates the topology.
func (r *rig) stopSpout() {
	testbed.Must(r.t, r.ask(func(ctx context.Context, n *leader.Nimbus) error { return n.Deactivate(ctx, name) }))
	r.await("the spout to stop", func() bool { return r.count("stop") == 1 })
}

func TestPackageOnStockStorm(t *testing.T) {
	stock := gustcluster.NewStock(t)
	r := &rig{t: t, dir: stock.Dir, port: stock.NimbusPort, out: t.TempDir()}
	t.Cleanup(func() { r.end(stock.Stop) })
	testbed.Must(t, stock.Start(t.Context()))
	r.submitPackage("Sink")
	r.goesOn()
	r.await("more acks than tuples may be pending", func() bool { return r.count("ack") > 2000 })
	for _, line := range []string{"stdout: at import", "stdout: stray output", "last: a tick", "dropping the metric batches"} {
		r.await(line, func() bool { return strings.Contains(r.artifactText(), line) })
	}
	if r.stopSpout(); strings.Contains(r.artifactText(), "Exception") {
		t.Error(r.logs())
	}
}

// artifactText is the content of all workers' logs.
func (r *rig) artifactText() string {
	var all strings.Builder
	for _, file := range r.artifacts("*", "*", "worker.log") {
		text, err := os.ReadFile(file)
		testbed.Must(r.t, err)
		all.Write(text)
	}
	return all.String()
}

// TestPackageKeepsWhatItAcked kills a stateful bolt, moves it, and kills its new worker. Every acked number must then be in its state.
func TestPackageKeepsWhatItAcked(t *testing.T) {
	r, _ := newSiteRig(t)
	r.submitPackage("Keep")
	flows := func() {
		before := r.count("ack")
		r.await("acks of new tuples", func() bool { return r.count("ack") > before+1500 })
	}
	flows()
	first := r.workers()[0]
	for range 2 {
		pids := r.processes()
		at := slices.IndexFunc(pids, func(pid int) bool { return slices.Contains(testbed.Argv(pid), "package:Keep") })
		testbed.Must(t, syscall.Kill(pids[at], syscall.SIGKILL))
		flows()
	}
	r.move("last")
	var second int
	r.await("the bolt in its new worker", func() bool {
		if r.notes("last") != "" {
			second, _ = r.counted("last")
		}
		return second != 0 && second != first
	})
	flows()
	testbed.Must(t, syscall.Kill(second, syscall.SIGKILL))
	flows()
	testbed.Must(t, os.WriteFile(filepath.Join(r.out, "enough"), nil, 0o600))
	r.await("an ack for every number", func() bool { return r.count("done") == 1 && r.count("ack") == r.count("emit") })
	r.await("a state with every number", func() bool {
		_, kept := r.counted("last")
		return kept == r.count("emit")
	})
}
