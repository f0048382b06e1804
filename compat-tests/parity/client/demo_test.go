// SPDX-License-Identifier: Apache-2.0

// This file tests gust demo, the first thing that a newcomer runs.

package client

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/compat-tests/internal/harness"
	"github.com/gust-stream/gust/internal/testbed"
)

// TestDemo watches until words are counted, and presses Ctrl-C.
func TestDemo(t *testing.T) {
	gustcluster.Need(t, 2)
	binary, noBinary := testbed.Binary()
	jar, noJar := harness.Jar()
	home, noHome := testbed.Home()
	if err := errors.Join(noBinary, noJar, noHome); err != nil {
		t.Fatal(err)
	}
	tmp := t.TempDir()
	ctx, cancel := context.WithTimeout(t.Context(), 2*limit)
	defer cancel()
	cmd := exec.CommandContext(ctx, binary, "demo", "--jar", jar, "--main", "org.gust.compat.Demo", "--seconds", "3600", "--storm-home", home,
		"-c", fmt.Sprint("nimbus.thrift.port=", testbed.Port(t)), "-c", fmt.Sprint("storm.zookeeper.port=", testbed.Port(t)),
		"-c", fmt.Sprint("supervisor.thrift.port=", testbed.Port(t)), "-c", fmt.Sprint("supervisor.slots.ports=", []int{testbed.Port(t)}))
	mark := "TMPDIR=" + tmp // all that the demo starts inherits it
	cmd.Env, cmd.Stderr = append(os.Environ(), mark), t.Output()
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGTERM}
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) } // so that its worker goes too
	cmd.WaitDelay = limit
	out, err := cmd.StdoutPipe()
	if err := errors.Join(err, cmd.Start()); err != nil {
		t.Fatal(err)
	}
	view := regexp.MustCompile(`topology demo .* is ACTIVE.*\nworker localhost:\d+ runs .*count.*sentences.*split.*\n\n` +
		`word +count +per second\n(\S+ +[1-9]\d* +\d+\n){10}all words +[1-9]\d* +[1-9]\d*\n`)
	var shown strings.Builder
	var running []string
	for lines := bufio.NewScanner(out); lines.Scan(); {
		fmt.Fprintln(&shown, lines.Text())
		if running == nil && view.MatchString(shown.String()) {
			running = processesWith(t, mark)
			if err := syscall.Kill(-cmd.Process.Pid, syscall.SIGINT); err != nil {
				t.Error(err)
			}
		}
	}
	if err := cmd.Wait(); err != nil || !strings.Contains(shown.String(), "The demo has ended") {
		t.Errorf("the demo ended with %v:\n%s", err, &shown)
	}
	if !strings.Contains(fmt.Sprint(running), "org.apache.storm.daemon.worker.Worker") {
		t.Errorf("no stock worker was seen counting among %q:\n%s", running, &shown)
	}
	if left := processesWith(t, mark); len(left) > 0 {
		t.Errorf("processes are left: %q", left)
	}
	if left, err := filepath.Glob(filepath.Join(tmp, "gust-demo-*")); err != nil || len(left) > 0 {
		t.Errorf("files are left: %v, %v", left, err)
	}
}

// processesWith gives the command lines of the processes that have an entry in their environment.
func processesWith(t *testing.T, entry string) (commands []string) {
	t.Helper()
	dirs, err := filepath.Glob("/proc/[0-9]*")
	if err != nil {
		t.Fatal(err)
	}
	for _, dir := range dirs {
		environ, _ := os.ReadFile(filepath.Join(dir, "environ")) // it may be gone, or another user's
		if bytes.Contains(environ, []byte(entry+"\x00")) {
			command, _ := os.ReadFile(filepath.Join(dir, "cmdline"))
			commands = append(commands, string(command))
		}
	}
	return commands
}
