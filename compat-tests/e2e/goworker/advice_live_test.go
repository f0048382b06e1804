// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file breaks clusters, and repairs each with nothing but what gust top prints.

package goworker

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/monitor"
)

func newAilingWithoutJava(t *testing.T, conf ...string) *ailing {
	t.Helper()
	return startAiling(t, gustcluster.NoJVMs, conf)
}

// awaitSlowly is await for a condition that starts a process each time.
func (a *ailing) awaitSlowly(what string, holds func() bool) {
	a.t.Helper()
	testbed.Poll{Limit: patience, Every: 500 * time.Millisecond, Explain: a.logs}.Until(a.t, what, holds)
}

// advised waits until gust top shows a problem with a title, and returns the first group of a pattern in its cause and its remedy.
func (a *ailing) advised(title, pattern string) string {
	a.t.Helper()
	problem := regexp.MustCompile(regexp.QuoteMeta(title) + `.*\n( +why: .*\n +do: .*)`)
	var shown string
	var found []string
	defer func() { a.t.Log(shown) }()
	a.awaitSlowly("advice for "+title, func() bool {
		shown, _ = a.gust("top", "--once") // It is asked again.
		if lines := problem.FindStringSubmatch(shown); lines != nil {
			found = regexp.MustCompile(pattern).FindStringSubmatch(lines[1])
		}
		return found != nil
	})
	return found[len(found)-1]
}

// follow has a shell run the command of a problem that begins with some words, and returns its output.
func (a *ailing) follow(title, words string) string {
	a.t.Helper()
	return a.shell(a.advised(title, `do: .*(`+words+restOfCommand+`)`))
}

// restOfCommand matches up to the end of a clause.
const restOfCommand = `(?:'[^']*'|[^;,\n])*`

// followText is follow for the text of a refusal or a warning.
func (a *ailing) followText(text, words string) {
	a.t.Helper()
	command := regexp.MustCompile(words + restOfCommand).FindString(text)
	if command == "" {
		a.t.Fatalf("%s is not advised in: %s", words, text)
	}
	a.shell(command)
}

func (a *ailing) shell(command string) string {
	a.t.Helper()
	cmd := exec.CommandContext(a.t.Context(), "sh", "-c", `"$0" `+strings.TrimPrefix(command, "gust "), testbed.Gust(a.t))
	cmd.Env = append(cmd.Environ(), "STORM_CONF_DIR="+filepath.Join(a.dir, "conf"))
	out, err := cmd.CombinedOutput()
	if err != nil {
		a.t.Fatalf("%s: %v\n%s", command, err, out)
	}
	return string(out)
}

// awaitSuccess repeats a command that is refused until Nimbus has learned of a change, such as a new supervisor's state server.
func (a *ailing) awaitSuccess(args ...string) {
	a.t.Helper()
	var text string
	defer func() { a.t.Log(text) }()
	a.awaitSlowly("gust "+args[0]+" to succeed", func() bool {
		var err error
		text, err = a.gust(args...)
		return err == nil
	})
}

// awaitFlow waits until the running version of the topology meets a condition.
func (a *ailing) awaitFlow(what string, holds func(f *monitor.Flow) bool) {
	a.t.Helper()
	a.awaitSlowly(what, func() bool {
		var f monitor.Flow
		text, err := a.gust("topology", name, "--json")
		return err == nil && json.Unmarshal([]byte(text), &f) == nil && holds(&f)
	})
}

// completes reports whether tuples are acked, or records reach the sink of a dataflow.
func completes(f *monitor.Flow) bool {
	if f.Dataflow == nil {
		return f.Acked > 0
	}
	return slices.ContainsFunc(f.Dataflow.Stages, func(s monitor.Stage) bool { return s.Kind == monitor.Sink && s.InRate > 0 })
}

// awaitRepair waits until tuples are acked, and gust top no longer shows a title.
func (a *ailing) awaitRepair(title string) {
	a.t.Helper()
	var shown string
	defer func() { a.t.Log(shown) }()
	a.awaitFlow("acks, and the end of: "+title, func(f *monitor.Flow) bool {
		var err error
		shown, err = a.gust("top", "--once")
		return completes(f) && err == nil && !strings.Contains(shown, title)
	})
}

// pythonSubmitter returns a function that returns the arguments which submit testdata/faulty.py with a fault.
func (a *ailing) pythonSubmitter() func(fault string, conf ...string) []string {
	file := faultyProject(a.t)
	return func(fault string, conf ...string) []string {
		conf = append(append(trialConf(fault, ""), "topology.max.spout.pending=100"), conf...)
		return append([]string{"submit", file, "--update"}, asFlags(conf)...)
	}
}

// kill ends the topology, and waits until its workers are gone.
func (a *ailing) kill() {
	a.t.Helper()
	a.expect(true, "", "storm", "kill", name, "-w", "0")
	a.await("the topology to end", func() bool {
		info, err := a.site.Info(a.t.Context())
		jvms, err2 := testbed.Workers(a.dir)
		return err == nil && err2 == nil && len(info.Topologies) == 0 && len(a.workers()) == 0 && len(jvms) == 0
	})
}

func TestRepairOfMachines(t *testing.T) {
	a := newAilingWithoutJava(t)
	submit := a.pythonSubmitter()

	a.expect(true, "", "drain", "localhost")
	a.expect(true, "", submit("none")...)
	a.advised("no slot for", "add a supervisor")
	a.follow("localhost is drained", "gust drain")
	a.awaitRepair("no slot for")

	a.expect(true, "the only running Nimbus", "drain", "localhost", "--force", "--no-wait")
	a.follow("the drain of localhost cannot go on", "gust drain")
	a.awaitRepair("drain")

	a.expect(true, "", append(submit("none"), "--name", "second")...)
	a.advised("second: no slot for", "add a supervisor")
	testbed.Must(t, a.site.AddSupervisor("two", "127.0.0.1"))
	testbed.Must(t, a.site.StartDaemon(t.Context(), "two"))
	a.awaitRepair("no slot for")

	a.await("both workers", func() bool { return len(a.children()) == 4 })
	testbed.Must(t, a.site.Kill("two"))
	a.advised("the supervisor on 127.0.0.1 is down", "start the supervisor again")
	if text, _ := a.gust("doctor", "--daemons", "none"); !strings.Contains(text, "the supervisor on 127.0.0.1 is") { // Other findings set its status.
		t.Errorf("gust doctor does not list the machine:\n%s", text)
	}
	testbed.Must(t, a.site.StartDaemon(t.Context(), "two"))
	a.awaitRepair("the supervisor on")
}

func TestRepairOfBuilds(t *testing.T) {
	a := newAilingWithoutJava(t)
	submit := a.pythonSubmitter()

	a.expect(true, "", submit("prepare")...)
	if errors := a.follow(`the process of "sink" keeps restarting`, "storm get-errors"); !strings.Contains(errors, "this build is broken") {
		t.Errorf("the errors lack the cause:\n%s", errors)
	}
	a.expect(true, "running and healthy", submit("none")...)
	a.awaitRepair("restarting")

	a.expect(false, "it is not rolled back", submit("prepare", "gust.update.rollback=false")...)
	a.follow("has failed, and still runs", "gust rollback")
	a.awaitRepair("has failed")

	a.expect(true, "", append(submit("none", "gust.update.healthy.secs=3600"), "--no-wait")...)
	a.advised("is starting", "gust history")
	text := a.expectRefusal("is still starting", submit("none")...)
	a.expect(true, "", regexp.MustCompile(`undo it with gust (\w+)`).FindStringSubmatch(text)[1], name)
	a.awaitRepair("is starting")
}

func TestRepairOfABlob(t *testing.T) {
	a := newAilingWithoutJava(t)
	testbed.Must(t, a.site.PutBlob(t.Context(), "model.tgz", []byte("\x1f\x8b"+strings.Repeat("no archive", 100)), false))
	a.expect(true, "", a.pythonSubmitter()("none", `topology.blobstore.map={"model.tgz":{"uncompress":true}}`)...)
	key := a.advised("cannot start", `(model\.tgz).*\n.*remove the cause`)
	archive := filepath.Join(t.TempDir(), key)
	testbed.Must(t, exec.CommandContext(t.Context(), "tar", "-czf", archive, "testdata/faulty.py").Run())
	a.expect(true, "", "storm", "blobstore", "update", "--file", archive, key)
	a.awaitRepair("cannot start")
}

func TestRepairOfAFullStateDirectory(t *testing.T) {
	memory := filepath.Join(testbed.OpenDir(t), "memory")
	testbed.SmallDisk(t, memory, "16m")
	filler := testbed.Fill(t, memory)
	a := newAilingWithoutJava(t, "gust.state.dir: "+memory)
	a.expect(true, "", "submit", statefulProject(t), "-c", "compat.fault=none", "-c", "topology.max.spout.pending=100")
	a.advised("there is no room for keyed state", regexp.QuoteMeta(memory)+`.*\n.*make room there`)
	testbed.Must(t, os.Remove(filler))
	a.awaitRepair("there is no room for keyed state")
}

func TestRepairOfAFullMachineByAMove(t *testing.T) {
	for _, title := range []string{"% used", "there is no room for keyed state"} {
		t.Run(title, func(t *testing.T) {
			memory := filepath.Join(testbed.OpenDir(t), "memory")
			testbed.SmallDisk(t, memory, "256m")
			a := newAilingWithoutJava(t, "gust.state.dir: "+memory)
			a.expect(true, "", "submit", statefulProject(t), "-c", "compat.fault=none", "-c", "topology.max.spout.pending=100")
			a.awaitRepair("CRITICAL")
			filler := testbed.Fill(t, memory)
			if title == "% used" {
				testbed.Must(t, os.Truncate(filler, 220<<20))
			}
			first := a.advised(title, `(gust move words --task \d+)`)
			a.addRoomySupervisor()
			a.awaitSuccess(strings.Fields(first)[1:]...)
			a.await("the advice for the other task", func() bool { return a.advised(title, `(gust move words --task \d+)`) != first })
			a.follow(title, "gust move")
			a.awaitFlow("the bolt to work on the other machine", worksOnTwoWorkers)
		})
	}
}

func TestRepairOfAMachineThatWasFullFromTheStart(t *testing.T) {
	memory := filepath.Join(testbed.OpenDir(t), "memory")
	testbed.SmallDisk(t, memory, "16m")
	testbed.Fill(t, memory)
	a := newAilingWithoutJava(t, "gust.state.dir: "+memory)
	a.expect(true, "", "submit", statefulProject(t), "-c", "compat.fault=none", "-c", "topology.max.spout.pending=100")
	a.advised("there is no room for keyed state", `with gust move;`)
	a.addRoomySupervisor()
	a.awaitSuccess("move", name, "sink")
	a.awaitFlow("the bolt to work on the other machine", worksOnTwoWorkers)
}

func worksOnTwoWorkers(f *monitor.Flow) bool { return f.Workers == 2 && completes(f) && f.Failed == 0 }

// addRoomySupervisor starts the supervisor "two", which has a state directory of its own.
func (a *ailing) addRoomySupervisor() {
	a.t.Helper()
	a.site.MoreOf = map[string][]string{"two": {"gust.state.dir: " + a.t.TempDir()}}
	testbed.Must(a.t, a.site.AddSupervisor("two", "127.0.0.1"))
	testbed.Must(a.t, a.site.StartDaemon(a.t.Context(), "two"))
}

func TestRepairOfAnOverloadedBolt(t *testing.T) {
	a := newAilingWithoutJava(t)
	a.submitBolt("patient.py", nil, map[string]any{"test.ailment": "slow", "gust.update.healthy.secs": 1})
	a.follow("bolt split is overloaded", "gust autoscale")
	a.expect(true, "1 to 4", "autoscale", name)
	a.kill()

	a.submitBolt("patient.py", nil, map[string]any{"test.ailment": "slow", "topology.tasks": 2})
	a.follow("bolt split is overloaded", "storm rebalance")
	a.awaitFlow("more than one executor can do", func(f *monitor.Flow) bool { return f.Components[1].Executors == 2 && f.Components[1].Acked > 21 })
}

// memoryRequests returns the two ways in which a worker with a spout and a bolt gets a number of megabytes.
func memoryRequests(mb int) map[string][]string {
	const each = "topology.component.resources.onheap.memory.mb="
	const noAcker = "topology.acker.resources.onheap.memory.mb=0"
	return map[string][]string{
		"ByComponent": {each + strconv.Itoa(mb/2), noAcker},
		"ByWorker":    {each + "0", noAcker, "worker.heap.memory.mb=" + strconv.Itoa(mb)},
	}
}

func TestRepairOfAFullHeap(t *testing.T) {
	jar, err := harness.Jar()
	testbed.Must(t, err)
	for kind, requests := range memoryRequests(80) {
		t.Run(kind, func(t *testing.T) {
			a := newAiling(t, `worker.childopts: "-Xmx%HEAP-MEM%m -XX:+UseG1GC -XX:TieredStopAtLevel=1 -XX:+HeapDumpOnOutOfMemoryError -XX:HeapDumpPath=artifacts/heapdump"`)
			a.expect(true, "", slices.Concat([]string{"storm", "jar", jar, "org.gust.compat.Faulty", name, a.out}, trialConf("heap", ""), requests)...)
			a.follow("restart", "storm rebalance")
			if dumps := a.artifacts("*", "*", "heapdump"); len(dumps) != 1 {
				t.Errorf("the heap dumps are %v", dumps)
			}
			a.awaitRepair("keeps restarting")
		})
	}
}

func TestRepairOfAStateThatCrashesItsBolt(t *testing.T) {
	jar, err := harness.Jar()
	testbed.Must(t, err)
	a := newAiling(t)
	submit := func(fault string) []string {
		return append([]string{"storm", "jar", "-c", `gust.state.fields={"sink":["counts"]}`, jar, "org.gust.compat.Faulty", name, a.out}, trialConf(fault, "")...)
	}
	a.expect(true, "", submit("none")...)
	a.awaitRepair("CRITICAL")
	a.kill()
	a.expect(true, "it continues the state", submit("restored")...)
	command := a.advised("each new worker restores the state", `(gust state rm .*)INDEX`)
	a.kill()
	a.shell(command + "0")
	a.expect(true, "", submit("restored")...)
	a.awaitRepair("CRITICAL")

	a.kill()
	text, err := a.gust(submit("restored")...)
	testbed.Must(t, err)
	a.kill()
	a.followText(text, "gust state rm")
	a.expect(true, "", submit("restored")...)
	a.awaitRepair("CRITICAL")
}

func TestTheAdviceOfRefusalsAboutStateWorks(t *testing.T) {
	a := newAilingWithoutJava(t)
	file := statefulProject(t)
	original, err := os.ReadFile(file)
	testbed.Must(t, err)
	submit := func(bolt, tasks string, flags ...string) []string {
		text := strings.NewReplacer("id: sink", "id: "+bolt, "parallelism: 2", "parallelism: "+tasks).Replace(string(original))
		testbed.Must(t, os.WriteFile(file, []byte(text), 0o600))
		return slices.Concat([]string{"submit", file, "-c", "topology.max.spout.pending=100"}, asFlags(trialConf("none", "")), flags)
	}
	refusal := func(why string, args []string) (text string) {
		a.awaitSlowly("the refusal: "+why, func() bool { // Nimbus learns of states from reports.
			text, err = a.gust(append(args, "--update", "--dry-run")...)
			return err != nil && strings.Contains(text, why)
		})
		return text
	}
	accept := func(args []string) {
		a.awaitSuccess(append(args, "--update", "--dry-run")...)
		a.expect(true, "", append(args, "--update")...)
		a.awaitRepair("CRITICAL")
	}
	accept(submit("sink", "2"))
	refusal("leave it behind with --remove sink", submit("other", "2"))
	accept(submit("other", "2", "--remove", "sink"))
	text := refusal("which has keyed state from an earlier version", submit("sink", "2", "--rename", "other=sink"))
	a.followText(text, "gust state rm")
	accept(submit("sink", "2", "--rename", "other=sink"))

	a.kill()
	a.followText(refusal("has keyed state of 2 tasks", submit("sink", "3")), "gust state rescale")
	accept(submit("sink", "3"))
	a.kill()
	a.followText(refusal("has keyed state of 3 tasks", submit("sink", "1")), "gust state rm")
	accept(submit("sink", "1"))
}
