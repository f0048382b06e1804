// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file updates a JAR, Python components and a dataflow to builds with each kind of fault.

package goworker

import (
	"archive/zip"
	"bytes"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/testbed"
)

// faultyBuild is a fault, and what the update must say about it.
type faultyBuild struct{ fault, why string }

// trialConf shortens the trial. A build that only blocks fails at the deadline, which the others must not need.
func trialConf(fault, deadline string) []string {
	if fault != "open" && fault != "hang" {
		deadline = "600"
	}
	return []string{"compat.fault=" + fault, "gust.update.healthy.secs=2", "gust.update.deadline.secs=" + deadline, "topology.workers=1", "topology.stats.sample.rate=1"}
}

func asFlags(conf []string) (flags []string) {
	for _, setting := range conf {
		flags = append(flags, "-c", setting)
	}
	return flags
}

// expectRollbacks submits a good build and then each faulty one, with the arguments that submit returns.
func (r *rig) expectRollbacks(submit func(fault string) []string, builds ...faultyBuild) {
	r.expect(true, "", submit("none")...)
	r.expect(true, "running and healthy", submit("none")...)
	for _, b := range builds {
		text, err := r.gust(submit(b.fault)...)
		_, reason, rolledBack := strings.Cut(text, "has failed and was rolled back to version")
		r.t.Logf("%s:\n%s", b.fault, text)
		if err == nil || err.Error() != "exit status 1" || !rolledBack || !strings.Contains(reason, b.why) {
			r.t.Fatalf("%s: %v, and no rollback because of %q\n%s", b.fault, err, b.why, r.logs())
		}
		if back := r.newest(); back.Status != update.Running || back.Why != "" {
			r.t.Fatalf("%s: the rollback is %+v", b.fault, back)
		}
	}
}

func TestFaultyJarsAreRolledBack(t *testing.T) {
	jar, err := harness.Jar()
	testbed.Must(t, err)
	r := newAiling(t)
	submit := func(fault string) []string {
		args := []string{"storm", "jar", "-c", "gust.topology.update=true", jar, "org.gust.compat.Faulty", name, r.out}
		return append(args, trialConf(fault, "20")...)
	}
	r.expect(false, `"storm jar" submits a JAR`, "submit", jar)
	r.expectRollbacks(submit,
		faultyBuild{"open", "open or prepare has not returned in numbers"}, faultyBuild{"prepare", "this build is broken"},
		faultyBuild{"execute", "this build is broken"}, faultyBuild{"fail", "more of its tuples fail than complete"})
	r.expect(true, "running and healthy", submit("restart")...)
	if _, err := os.Stat(filepath.Join(r.out, "restarted")); err != nil {
		t.Errorf("the worker has not restarted: %v", err)
	}
	r.expect(true, "but no tuple was seen.", append(submit("idle"), "topology.message.timeout.secs=3")...)
}

// expectRefusal runs an update that must change nothing, and returns what it has printed.
func (r *rig) expectRefusal(why string, args ...string) string {
	r.t.Helper()
	before := r.newest()
	text, err := r.gust(args...)
	r.t.Log(text)
	if err == nil || err.Error() != "exit status 1" || !strings.Contains(text, why) || r.newest().ID != before.ID {
		r.t.Fatalf("%v: %v, and no refusal because of %q", args, err, why)
	}
	return text
}

func TestAJarWithChangedFieldsIsRefused(t *testing.T) {
	jar, err := harness.Jar()
	testbed.Must(t, err)
	r := newAiling(t)
	submit := func(bolt, fault, fields string, flags ...string) []string {
		args := append([]string{"storm", "jar", "-c", "gust.topology.update=true", "-c", `gust.state.fields={"sink":[` + fields + `]}`}, flags...)
		args = append(args, jar, "org.gust.compat.Faulty", name, r.out, "compat.bolt="+bolt)
		return append(args, trialConf(fault, "")...)
	}
	origin := func() string {
		text, _ := r.gust("state", "get", name, "origin", "--component", "sink", "--field", "origin") // It fails until the first commit.
		return regexp.MustCompile(`\d{13}`).FindString(text)
	}
	const fields = `"counts","last","origin"`
	r.expect(true, "", submit("first", "none", fields)...)
	r.await("the first commit", func() bool { return origin() != "" })
	first := origin()

	text := r.expectRefusal("sink/last, because its type has changed from int to long", submit("retyped", "none", fields)...)
	advised := regexp.MustCompile(`for storm jar, use -c '(.*?)'`).FindStringSubmatch(text)
	r.expect(true, "running and healthy", submit("retyped", "none", fields, "-c", advised[1])...)

	text = r.expectRefusal("sink/counts, because its type has changed", "rollback", name)
	flags := strings.Fields(regexp.MustCompile(`add (--remove .*)`).FindStringSubmatch(text)[1])
	r.expect(true, "is deleted at the switch", append([]string{"rollback", name}, flags...)...)

	// The old build does not know the field that this one stores before it fails.
	r.expect(false, "has failed and was rolled back", submit("grown", "fail", fields+`,"added"`)...)
	if back := r.newest(); back.Status != update.Running || origin() != first {
		t.Errorf("the rollback is %+v, and the untouched field has changed from %s to %s", back, first, origin())
	}
}

// statefulProject returns the file of a topology that runs testdata/retyped.py.
func statefulProject(t *testing.T) string {
	t.Helper()
	file := scriptProject(t, "retyped.py", "parallelism: 2, inputs: [{from: numbers, fields: [number]}]")
	for _, library := range []string{"gust", "gust_state"} {
		testbed.Must(t, os.CopyFS(filepath.Join(filepath.Dir(file), "resources", library), os.DirFS(filepath.Join("../../../python", library))))
	}
	return file
}

func TestPythonStateOfAnotherTypeIsRolledBack(t *testing.T) {
	r := newAilingWithoutJava(t)
	file := statefulProject(t)
	submit := func(fault string) []string {
		return append([]string{"submit", file, "--update", "-c", "topology.max.spout.pending=100"}, asFlags(trialConf(fault, ""))...)
	}
	r.expectRollbacks(submit, faultyBuild{"type", "has no attribute 'append'"})
}

// faultyProject returns the file of a topology that runs testdata/faulty.py.
func faultyProject(t *testing.T) string {
	t.Helper()
	return scriptProject(t, "faulty.py", "inputs: [{from: numbers}]")
}

// scriptProject returns the file of a topology whose spout and bolt run a script of testdata. bolt has the bolt's further keys.
func scriptProject(t *testing.T, script, bolt string) string {
	t.Helper()
	topology := fmt.Sprintf(`name: words
spouts:
  - {id: numbers, command: python3 %[1]s spout, fields: [number]}
bolts:
  - {id: sink, command: python3 %[1]s bolt, %[2]s}
`, script, bolt)
	dir := t.TempDir()
	jar, err := resourceJar(map[string]string{script: filepath.Join("testdata", script)})
	testbed.Must(t, err)
	files, err := zip.NewReader(bytes.NewReader(jar), int64(len(jar)))
	testbed.Must(t, err)
	testbed.Must(t, os.CopyFS(dir, files))
	file := filepath.Join(dir, "words.yaml")
	testbed.Must(t, os.WriteFile(file, []byte(topology), 0o600))
	return file
}

func TestFaultyPythonComponentsAreRolledBack(t *testing.T) {
	r := newAilingWithoutJava(t)
	file := faultyProject(t)
	submit := func(fault string) []string {
		return append([]string{"submit", file, "--update", "-c", "topology.max.spout.pending=100"}, asFlags(trialConf(fault, "8"))...)
	}
	r.expectRollbacks(submit,
		faultyBuild{"open", "open or prepare has not returned in numbers"}, faultyBuild{"hang", "open or prepare has not returned in sink"},
		faultyBuild{"prepare", "this build is broken"}, faultyBuild{"execute", "this build is broken"},
		faultyBuild{"fail", "more of its tuples fail than complete"})
	r.expect(true, "but no tuple was seen.", append(submit("idle"), "-c", "topology.message.timeout.secs=3")...)
}

func TestFaultyDataflowsAreRolledBack(t *testing.T) {
	r := newAilingWithoutJava(t)
	_, submitWith := r.dataflowSubmitter()
	submit := func(fault string) []string { return submitWith(fault, trialConf(fault, "8")...) }
	r.expectRollbacks(submit,
		faultyBuild{"open", "the job is starting"}, faultyBuild{"prepare", "this build is broken"},
		faultyBuild{"execute", "exited with code 3"}, faultyBuild{"fail", "this build fails everything"})
	r.expectRefusal("total", submit("type")...)
}
