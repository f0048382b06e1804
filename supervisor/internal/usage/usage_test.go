// SPDX-License-Identifier: Apache-2.0

// This file measures real processes.

package usage

import (
	"bufio"
	"os"
	"os/exec"
	"syscall"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/monitor"
)

// family is a worker with a child that holds 64 MiB in a session of its own, and an orphan. On request it starts a child that uses 0.3 s of
// CPU time and exits.
const family = `
import os, sys, time
def child(work):
    r, w = os.pipe()
    pid = os.fork()
    if pid == 0:
        kept = work()
        os.write(w, b"x")
        os.read(int(sys.argv[1]), 1)
        os._exit(0)
    os.read(r, 1)
    return pid
def hold():
    os.setsid()
    return b"x" * (64 << 20)
def orphan():
    if os.fork():
        os._exit(0)
def burn():
    while time.process_time() < 0.3:
        pass
child(hold)
os.waitpid(child(orphan), 0)
print(flush=True)
sys.stdin.readline()
if os.fork() == 0:
    burn()
    os._exit(0)
os.wait()
print(flush=True)
sys.stdin.readline()
`

func TestAWorkerCountsWithItsChildren(t *testing.T) {
	t.Parallel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	life, end, err := os.Pipe() // the children exit when it is closed
	must(err)
	testbed.NeedPython(t)
	cmd := exec.CommandContext(t.Context(), "python3", "-c", family, "3")
	cmd.SysProcAttr, cmd.ExtraFiles = &syscall.SysProcAttr{Setsid: true}, []*os.File{life}
	in, err := cmd.StdinPipe()
	must(err)
	out, err := cmd.StdoutPipe()
	must(err)
	must(cmd.Start())
	t.Cleanup(func() { _, _ = life.Close(), end.Close() })
	lines, pid := bufio.NewReader(out), cmd.Process.Pid
	_, err = lines.ReadString('\n')
	must(err)

	var m Meter
	start := time.Unix(1e9, 0)
	measure := func(secs time.Duration) map[int]monitor.Usage {
		t.Helper()
		usages, err := m.Measure([]int{pid}, start.Add(secs*time.Second))
		must(err)
		return usages
	}
	if first := measure(0); len(first) != 0 {
		t.Errorf("the first measurement has %v", first)
	}
	_, err = in.Write([]byte("\n"))
	must(err)
	_, err = lines.ReadString('\n')
	must(err)
	if got := measure(1)[pid]; got.Processes != 3 || got.Memory < 64<<20 || got.CPU < 25 {
		t.Errorf("after 0.3 s of work in a second: %+v", got)
	}
	if got := measure(11)[pid]; got.Processes != 3 || got.CPU > 2 {
		t.Errorf("while idle: %+v", got)
	}
	must(in.Close())
	must(cmd.Wait())
	if last := measure(12); len(last) != 0 {
		t.Errorf("a worker that has ended has %v", last)
	}
}

func TestAProgramsNameIsNoField(t *testing.T) {
	t.Parallel()
	got, err := parse([]byte("7 (a) S 9 9 (\n) S 4 5 6 0 -1 0 0 0 0 0 10 20 30 40 20 0 1 0 22 999 24 0\n"))
	if want := (process{parent: 4, session: 6, start: 22, ticks: 100, pages: 24}); err != nil || got != want {
		t.Errorf("got %+v, %v", got, err)
	}
	if _, err := parse([]byte("7 (a) S 4")); err == nil {
		t.Error("a truncated status is accepted")
	}
}
