// SPDX-License-Identifier: Apache-2.0

// This file runs the classes behind Storm's own storm script.

package client

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/compat-tests/internal/ledger"
	"github.com/gust-stream/gust/internal/testbed"
)

// limit bounds what a test waits for; workers of a busy machine take their time.
const limit = 3 * time.Minute

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// step is one command of a session.
type step struct {
	// command has the class, a "*" before it if it runs without an end, and its arguments.
	command []string
	// then, if not nil, waits until what the command set off has happened.
	then func(*session) error
}

func run(command ...string) step { return step{command: command} }

func (s step) do(then func(*session) error) step {
	s.then = then
	return s
}

// until waits for a status of words.
func (s step) until(status string) step {
	return s.do(func(on *session) error { return on.status("words", status) })
}

// steps is what an operator does with two topologies, words and python, that run, and one that does not.
func steps(dir string) []step {
	one, two := filepath.Join(dir, "one"), filepath.Join(dir, "two")
	return []step{
		run("ListTopologies"),
		run("*Monitor", "words", "-i", "1"), // with -m it shows numbers, but only when the worker has run for a minute
		run("*Monitor", "words", "-i", "1", "-m", "zzz"),
		run("Deactivate", "words").until("INACTIVE"),
		run("ListTopologies"),
		run("Activate", "words").until("ACTIVE"),
		run("Activate", "nope"),
		run("Deactivate", "nope"),
		run("SetLogLevel", "words", "-l", "org.gust=DEBUG:30"),
		run("SetLogLevel", "words", "-r", "org.gust"),
		run("SetLogLevel", "nope", "-l", "ROOT=WARN:0"),
		run("GetErrors", "words").do(func(on *session) error { return on.harm() }),
		run("GetErrors", "python"),
		run("GetErrors", "nope"),
		run("UploadCredentials", "words", "user", "sesame"),
		run("UploadCredentials", "nope", "user", "sesame"),
		run("Rebalance", "words", "-w", "0", "-n", "2", "-e", "split=1", "-t", `{"topology.max.spout.pending": 50}`).until("ACTIVE"),
		run("Rebalance", "words", "-e", "zzz=1"),
		run("Rebalance", "words", "-e", "split=0"),
		run("Rebalance", "nope"),
		run("Blobstore", "create", "one", "-f", one, "-a", "o::rwa"),
		run("Blobstore", "create", "one", "-f", one, "-a", "o::rwa"),
		run("Blobstore", "create", "a/b", "-f", one),
		run("Blobstore", "cat", "one"),
		run("Blobstore", "update", "one", "-f", two),
		run("Blobstore", "cat", "one"),
		run("Blobstore", "set-acl", "one", "-s", "u:someone:rwa,o::r"),
		run("Blobstore", "list", "one"),
		run("Blobstore", "replication", "--read", "one"),
		run("Blobstore", "replication", "--update", "one", "-r", "2"),
		run("Blobstore", "unknown", "one"),
		run("Blobstore", "delete", "one"),
		run("Blobstore", "cat", "one"),
		run("Blobstore", "update", "one", "-f", two),
		run("Blobstore", "delete", "one"),
		run("KillTopology", "python", "-w", "600"),
		run("ListTopologies"),
		run("Activate", "python"),
		run("KillTopology", "python", "words", "-w", "0").until(""),
		run("KillTopology", "words"),
		run("KillTopology", "words", "-i"),
		run("ListTopologies"),
	}
}

// submit submits a topology that takes minutes and waits for its first ack. All of it runs on Java, as with stock: what differs where it
// does not is known by diffs.
func submit(ctx context.Context, cluster *gustcluster.Site, main, name, out string) error {
	_, err := harness.Submit(ctx, cluster.Dir, harness.Submission{
		Main: "org.gust.compat." + main,
		Args: []string{name, out, "compat.rows=60000", "compat.pause.ms=5", "gust.topology.worker.engine=java"},
	})
	if err != nil {
		return err
	}
	return awaitAck(ctx, out)
}

func awaitAck(ctx context.Context, out string) error {
	return testbed.Await(ctx, "an ack", 50*time.Millisecond, func() (bool, error) {
		book, err := ledger.Read(out)
		return len(book.Verb("sentences", "acked")) > 0, err
	})
}

// play runs the steps and gives the transcript: each command, and below it what it printed.
func (s *session) play(steps []step) (string, error) {
	var transcript strings.Builder
	for _, step := range steps {
		said, err := s.say(step.command)
		if err != nil {
			return transcript.String(), err
		}
		fmt.Fprintf(&transcript, "$ %s\n%s", strings.Join(step.command, " "), mask(said, s.user))
		if step.then != nil {
			if err := step.then(s); err != nil {
				return transcript.String(), err
			}
		}
	}
	return transcript.String(), nil
}

// status waits until a topology has a status, "" for being gone.
func (s *session) status(topology, want string) error {
	return testbed.Await(s.ctx, topology+" to be "+want, 50*time.Millisecond, func() (bool, error) {
		list, err := s.say([]string{"ListTopologies"})
		if err != nil {
			return false, err
		}
		for line := range strings.Lines(list) {
			if fields := strings.Fields(line); len(fields) > 1 && fields[0] == topology {
				return fields[1] == want, nil
			}
		}
		return want == "", nil
	})
}

// harm kills a Python child of the topology python and waits until its error is known.
func (s *session) harm() error {
	pids, err := filepath.Glob(filepath.Join(s.local, "workers", "*", "pids", "*"))
	if err != nil {
		return err
	}
	children := 0
	for _, path := range pids {
		pid, err := strconv.Atoi(filepath.Base(path))
		if err != nil {
			return fmt.Errorf("pid file %s: %w", path, err)
		}
		line, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", pid))
		if err == nil && strings.Contains(string(line), "split_words.py") {
			children++
			if err := syscall.Kill(pid, syscall.SIGKILL); err != nil {
				return fmt.Errorf("kill Python child %d: %w", pid, err)
			}
		}
	}
	if children == 0 {
		return fmt.Errorf("no Python child among %v", pids)
	}
	return testbed.Await(s.ctx, "the error of a child", 50*time.Millisecond, func() (bool, error) {
		said, err := s.say([]string{"GetErrors", "python"})
		return strings.Contains(said, `"split"`), err
	})
}

// mask hides what differs from run to run and the widths of columns.
func mask(text, user string) string {
	for _, m := range []struct{ pattern, with string }{
		{`(words|python)-\d+-\d{10}`, "$1-<id>"},
		{`(?m)^((?:words|python)\s+\S+\s+\d+\s+\d+\s+)\d+`, "${1}<secs>"}, // uptime
		{`(?m)^\tat .*\n`, ""},                                            // stack traces
		// The exception depends on the thread that sees it. Its text has escaped quotes if the child was killed within a message.
		{`"split":"java\.(?:lang\.RuntimeException|io\.IOException)(?:[^"\\]|\\.)*"`, `"split":"<exception>"`},
		{`[ \t]+`, " "},
		{`(?m) ` + regexp.QuoteMeta(user) + ` $`, " <owner>"}, // columns end in a blank
	} {
		text = regexp.MustCompile(m.pattern).ReplaceAllString(text, m.with)
	}
	return sorted(text)
}

func TestMaskHidesAnExceptionThatQuotesAMessage(t *testing.T) {
	got := mask(`{"Comp-Errors":{"split":"java.lang.RuntimeException: {\"command\": \"emit\"}\n"},"Topology Name":"python"}`, "alice")
	if want := `{"Comp-Errors":{"split":"<exception>"},"Topology Name":"python"}`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// sorted gives the lines of a list of topologies a fixed order: stock's is by chance.
func sorted(text string) string {
	lines := strings.SplitAfter(text, "\n")
	first := slices.IndexFunc(lines, func(line string) bool { return strings.HasSuffix(line, "<owner>\n") })
	if first >= 0 {
		slices.Sort(lines[first : len(lines)-1])
	}
	return strings.Join(lines, "")
}
