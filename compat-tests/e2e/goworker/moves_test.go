// SPDX-License-Identifier: Apache-2.0

// This file moves bolts with keyed state between Go workers that run, and counts the tuples.

package goworker

import (
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/move"
	"github.com/gust-stream/gust/thrift/storm"
)

// TestBoltsMoveAlone takes a bolt in Go and one in Python to the other supervisor and back: to a new worker, to one that runs, to one that had
// it before, and out of one that is left with nothing. No tuple times out and no worker polls within the test.
func TestBoltsMoveAlone(t *testing.T) {
	program := buildProgram(t, "counting")
	r, _ := newSiteRig(t, "task.refresh.poll.secs: 3600")
	r.submitCounting(program)
	r.goesOn()
	first := r.workers()[0]
	clean := map[string]bool{}
	for i, bolt := range []string{"linked", "shell", "linked", "shell"} {
		failed := r.count("fail")
		r.move(bolt)
		r.await("the bolt in its new worker", func() bool {
			worker, _ := r.counted(bolt)
			return (worker == first) == (i >= 2)
		})
		emitted := r.count("emit")
		r.await("acks of what was under way", func() bool { return r.count("ack") >= emitted })
		// On a machine that starves, a last commit may come too late and be replayed.
		clean[bolt] = clean[bolt] || r.count("fail") == failed
	}
	r.await("the end of the second worker", func() bool { return slices.Equal(r.workers(), []int{first}) && len(r.children()) == 1 })
	testbed.Must(t, r.ask(func(ctx context.Context, n *leader.Nimbus) error { return n.Deactivate(ctx, name) }))
	r.await("an ack for each tuple", func() bool { return r.count("stop") == 1 && r.count("ack") == r.count("emit") })
	emitted, failed := r.count("emit"), r.count("fail")
	t.Logf("%d tuples, %d failed", emitted, failed)
	for bolt, once := range clean {
		if _, n := r.counted(bolt); !once || n < emitted || n > emitted+failed {
			t.Errorf("the state of %s counts %d; one of its moves failed no tuple: %v\n%s", bolt, n, once, r.logs())
		}
	}
	if n := r.count("start"); n != 1 {
		t.Errorf("the spout was started %d times", n)
	}
}

// submitCounting submits numbers, linked and shell, one behind the other, for one worker.
func (r *rig) submitCounting(program string) {
	top := component.NewTopology(name).Workers(1).Ackers(1).MessageTimeout(3600)
	top.Spout("numbers", func() component.Spout { return nil }).Output("number")
	top.Bolt("linked", func() component.Bolt { return nil }).Ticks(1).From("numbers").Shuffle().Output("number")
	top.Bolt("shell", func() component.Bolt { return nil }).Ticks(1).From("linked").Shuffle()
	code, err := top.Storm()
	testbed.Must(r.t, err)
	code.Bolts["shell"].BoltObject.Shell = &storm.ShellComponent{ExecutionCommand: "python3", Script: "keep.py"}
	files := map[string]string{component.Binary: program, "keep.py": "testdata/keep.py"}
	library, err := filepath.Glob("../../../stateapi/python/gust_state/*.py")
	testbed.Must(r.t, err)
	for _, file := range library {
		files["gust_state/"+filepath.Base(file)] = file
	}
	r.submitWith(code, top.Conf(), files)
}

// move runs gust move.
func (r *rig) move(bolt string) {
	r.t.Helper()
	binary := testbed.Gust(r.t)
	text, err := exec.CommandContext(r.t.Context(), binary, "move", name, bolt, "--json", "-c", fmt.Sprint("nimbus.thrift.port=", r.port)).CombinedOutput()
	var moved []move.Moved
	if err != nil || json.Unmarshal(text, &moved) != nil || len(moved) != 1 || len(moved[0].Executors) != 1 {
		r.t.Fatalf("gust move: %v\n%s\n%s", err, text, r.logs())
	}
}

// counted is what a bolt noted last.
func (r *rig) counted(bolt string) (worker, count int) {
	r.t.Helper()
	lines := strings.Split(r.notes(bolt), "\n")
	_, err := fmt.Sscan(lines[max(len(lines)-2, 0)], &worker, &count)
	testbed.Must(r.t, err)
	return worker, count
}
