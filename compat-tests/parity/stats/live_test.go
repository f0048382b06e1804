// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file takes heartbeats from real workers, under the default conf.

package stats

import (
	"context"
	"encoding/json"
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/storm"
)

var record = flag.Bool("record", false, "write "+recordedFile)

func TestRealWorkers(t *testing.T) {
	ctx, program := t.Context(), filepath.Join(t.TempDir(), "words")
	binary, err := testbed.Binary()
	root, err2 := testbed.Root()
	s := gustcluster.Prepare(t, gustcluster.Options{Dir: t.TempDir(), Dev: true, Slots: 4, More: []string{gustcluster.StormWorkers}})
	testbed.Must(t, err, err2)
	t.Cleanup(func() { testbed.Must(t, s.Stop()) })
	run := func(name string, args ...string) {
		cmd := exec.CommandContext(ctx, name, args...)
		cmd.Dir, cmd.Env = root, append(os.Environ(), "STORM_CONF_DIR="+filepath.Join(s.Dir, "conf"))
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s %v: %v\n%s", name, args, err, out)
		}
	}
	harness.Build(t, program, "../../../examples/go-wordcount")
	testbed.Must(t, s.Start(ctx))
	var moments []moment
	for _, name := range []string{"Go", "Failing", "Groupings"} {
		if name == "Go" {
			run(binary, "submit", program, "--name", name)
		} else {
			testbed.Must(t, s.JavaSubmit(ctx, "org.gust.compat."+name, name, t.TempDir(), "topology.stats.sample.rate=0.5"))
		}
		moments = append(moments, observe(t, s, name))
		testbed.Must(t, s.KillTopology(ctx, name))
	}
	if *record {
		text, err := json.MarshalIndent(moments, "", "\t")
		testbed.Must(t, err, os.WriteFile(recordedFile, append(text, '\n'), 0o644))
	}
	compare(t, moments)
}

// observe waits until Nimbus's page has acks and every bolt has executed, and then takes the heartbeats.
func observe(t *testing.T, s *gustcluster.Site, name string) moment {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
	defer cancel()
	id, err := s.TopologyID(ctx, name)
	testbed.Must(t, err)
	var page *storm.TopologyPageInfo
	var info *storm.TopologyInfo
	testbed.Must(t, testbed.Await(ctx, "numbers on the page of "+name, 50*time.Millisecond, func() (bool, error) {
		if err := s.Ask(ctx, func(ctx context.Context, n *leader.Nimbus) (err error) {
			if page, err = n.GetTopologyPageInfo(ctx, id, "600", false); err == nil {
				info, err = n.GetTopologyInfo(ctx, id)
			}
			return err
		}); err != nil {
			return false, err
		}
		busy := page.TopologyStats.WindowToAcked["600"] > 0
		for _, bolt := range page.IDToBoltAggStats {
			busy = busy && bolt.SpecificStats.Bolt.GetExecuted() > 0
		}
		for _, w := range page.Workers { // a first heartbeat comes at once
			busy = busy && w.GetUptimeSecs() > 5
		}
		return busy, nil
	}))
	state, err := s.State(ctx)
	testbed.Must(t, err)
	defer state.Close()
	m := moment{Name: name}
	for _, w := range page.Workers {
		t.Logf("%s: a worker has told after %d s", name, w.GetUptimeSecs())
		beat, _, err := state.WorkerBeatSince(ctx, id, w.GetSupervisorID(), int64(w.GetPort()), 0)
		testbed.Must(t, err)
		m.Workers = append(m.Workers, worker{Node: "node", Host: "localhost", Port: w.GetPort(), Beat: beat})
	}
	for _, e := range info.Executors {
		first, last := e.ExecutorInfo.TaskStart, e.ExecutorInfo.TaskEnd
		w := &m.Workers[slices.IndexFunc(m.Workers, func(w worker) bool { return w.Port == e.Port })]
		w.Executors, m.Tasks = append(w.Executors, [2]int32{first, last}), append(m.Tasks, slices.Repeat([]string{e.ComponentID}, int(last-first+1))...)
	}
	for spout := range page.IDToSpoutAggStats {
		m.Spouts = append(m.Spouts, spout)
	}
	return m
}
