// SPDX-License-Identifier: Apache-2.0

package main

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/monitor"
)

func TestEveryCommandThatPrintsTakesJSON(t *testing.T) {
	t.Parallel()
	without := []string{
		"dev", "nimbus", "supervisor", "zookeeper", "gateway", "ui", "logviewer", "worker", "state serve", "storm logviewer", "storm ui", // daemons, which log
		"storm nimbus", "storm supervisor", "storm dev-zookeeper", "storm worker", "drpc", "storm drpc",
		"demo",                        // a show
		"stream spout", "stream bolt", // they speak the multilang protocol
		"storm jar", "storm local", "storm shell", // what is printed is the program's
		"storm blobstore cat", "storm admin zk_cli", "storm admin help", // they print stored bytes, or text for people
		"storm pacemaker", "storm repl", "storm sql", // they only name an alternative
	}
	var look func(*cobra.Command)
	look = func(cmd *cobra.Command) {
		for _, sub := range cmd.Commands() {
			if !sub.HasSubCommands() && sub.Flags().Lookup("json") == nil && !slices.Contains(without, strings.TrimPrefix(sub.CommandPath(), "gust ")) {
				t.Errorf("%s takes no --json", sub.CommandPath())
			}
			look(sub)
		}
	}
	look(newGust())
}

func noFault(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// terminal is a pseudo-terminal with a command in it.
type terminal struct {
	t            *testing.T
	outer, inner *os.File
	mu           sync.Mutex
	shown        []byte // guarded by mu
}

func startInTerminal(t *testing.T, cmd *exec.Cmd) *terminal {
	t.Helper()
	outer, err := os.OpenFile("/dev/ptmx", os.O_RDWR|unix.O_NOCTTY, 0)
	noFault(t, err)
	number, err := unix.IoctlGetInt(int(outer.Fd()), unix.TIOCGPTN)
	noFault(t, err, unix.IoctlSetPointerInt(int(outer.Fd()), unix.TIOCSPTLCK, 0))
	inner, err := os.OpenFile("/dev/pts/"+strconv.Itoa(number), os.O_RDWR|unix.O_NOCTTY, 0)
	noFault(t, err)
	p := &terminal{t: t, outer: outer, inner: inner}
	p.resize(120, 40)
	cmd.Stdin, cmd.Stdout, cmd.Stderr, cmd.SysProcAttr = inner, inner, inner, &syscall.SysProcAttr{Setsid: true, Setctty: true}
	noFault(t, cmd.Start())
	go func() { _, _ = io.Copy(p, outer) }() // it ends with an error when the inner end is closed
	t.Cleanup(func() { noFault(t, inner.Close(), outer.Close()) })
	return p
}

func (p *terminal) Write(data []byte) (int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.shown = append(p.shown, data...)
	return len(data), nil
}

func (p *terminal) resize(width, height uint16) {
	noFault(p.t, unix.IoctlSetWinsize(int(p.inner.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Col: width, Row: height}))
}

// after presses keys and waits until the last picture matches.
func (p *terminal) after(keys, pattern string) {
	p.t.Helper()
	_, err := p.outer.WriteString(keys)
	noFault(p.t, err)
	last, want := "", regexp.MustCompile("(?s)"+pattern)
	defer func() { p.t.Logf("after %q:\n%s", keys, strings.NewReplacer("\x1b[K", "", "\x1b", "^").Replace(last)) }()
	nimbustest.Until(p.t, "the terminal shows "+pattern, func() bool {
		p.mu.Lock()
		defer p.mu.Unlock()
		all := string(p.shown)
		if last = all[max(0, strings.LastIndex(all, "\x1b[H")):]; strings.Contains(all, "\x1b]") {
			p.t.Fatalf("a topology's error has reached the terminal: %q", last)
		}
		return want.MatchString(last)
	})
}

// ailingSite is a gust dev with one slot, in which testdata/ailing runs on a Go worker while a second one waits.
type ailingSite struct {
	t        *testing.T
	dir, api string
	dev      *testbed.Process
}

func startAiling(t *testing.T) *ailingSite {
	t.Helper()
	s := &ailingSite{t: t, dir: t.TempDir()}
	program := filepath.Join(t.TempDir(), "ailing")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-ldflags=-s -w", "-o", program, "./testdata/ailing").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	ports, err := testbed.Ports(5)
	noFault(t, err)
	s.api = fmt.Sprintf("http://127.0.0.1:%d/api/v1/", ports[4])
	s.dev, err = testbed.Start(testbed.Command{Name: "dev", Log: filepath.Join(s.dir, "log"), Argv: append([]string{"gust", "dev", "--dir", s.dir}, strings.Fields(fmt.Sprintf(
		"-c nimbus.thrift.port=%d -c supervisor.thrift.port=%d -c storm.zookeeper.port=%d -c supervisor.slots.ports=[%d] -c ui.port=%d "+
			"-c gust.worker.cds.enabled=false -c executor.metrics.frequency.secs=1 -c gust.nimbus.history.secs=360", ports[0], ports[1], ports[2], ports[3], ports[4],
	))...)})
	noFault(t, err)
	t.Cleanup(func() {
		s.dev.Stop()
		noFault(t, testbed.Sweep(s.dir))
	})
	nimbustest.Until(t, "gust is ready", func() bool {
		noFault(t, s.dev.Ended())
		return strings.Contains(s.dev.Output(), "gust ready")
	})
	s.gust("submit", program, "-c", "topology.stats.sample.rate=1.0")
	s.gust("submit", program, "--name", "waits")
	return s
}

func (s *ailingSite) command(args ...string) *exec.Cmd {
	cmd := exec.CommandContext(s.t.Context(), "gust", args...)
	cmd.Env = append(os.Environ(), "STORM_CONF_DIR="+filepath.Join(s.dir, "conf"), "TERM=xterm")
	return cmd
}

func (s *ailingSite) gust(args ...string) string {
	s.t.Helper()
	out, err := s.command(args...).Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		s.t.Fatalf("gust %v: %v\n%s", args, err, exit.Stderr)
	}
	noFault(s.t, err)
	return string(out)
}

func (s *ailingSite) get(path string, value any) {
	s.t.Helper()
	r, err := http.NewRequestWithContext(s.t.Context(), http.MethodGet, s.api+path, http.NoBody)
	noFault(s.t, err)
	answer, err := (&http.Client{Timeout: time.Minute}).Do(r)
	noFault(s.t, err)
	noFault(s.t, json.NewDecoder(answer.Body).Decode(value), answer.Body.Close())
}

func (s *ailingSite) awaitProblems(kinds ...string) {
	s.t.Helper()
	nimbustest.Until(s.t, fmt.Sprint("the problems ", kinds), func() bool {
		var o monitor.Overview
		s.get("problems", &o)
		return !slices.ContainsFunc(kinds, func(kind string) bool {
			return !slices.ContainsFunc(o.Problems, func(p monitor.Problem) bool { return p.Kind == kind })
		})
	})
}

func TestAnAilingTopology(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	s := startAiling(t)
	s.awaitProblems("no-slots", "overloaded", "failing", "errors")
	var f monitor.Flow
	noFault(t, json.Unmarshal([]byte(s.gust("topology", "ailing", "--json")), &f))
	if slow := f.Components[1]; slow.ID != "slow" || slow.Latency < 5 || slow.Executed > 400 || f.Components[2].Error == nil {
		t.Errorf("the flow is %+v", f)
	}
	for pattern, text := range map[string]string{
		`\nCRITICAL +waits: no slot for 4 executors.*why: .*no free slot.*\nTOPOLOGY .*\nailing +ACTIVE`:        s.gust("top"),
		`why: they are failed by "picky".*\nslow +picky +default +fields n .*\nWORKER .*not \?\]0;owned\? this`: s.gust("topology", f.ID),
	} {
		if !regexp.MustCompile("(?s)"+pattern).MatchString(text) || strings.Contains(text, "\x1b") {
			t.Errorf("no %s in\n%s", pattern, text)
		}
	}
	nimbustest.Until(t, "the worker's CPU and memory", func() bool {
		return regexp.MustCompile(`\nWORKER +UP +CPU +MEMORY .*\n\S+ +\S+ +\d+\.\d% +[1-9]\d* [KM]iB `).MatchString(s.gust("topology", f.ID))
	})
	if out, err := s.command("topology", "us/ailing").CombinedOutput(); err == nil || !strings.Contains(string(out), `no topology "us/ailing" is running`) {
		t.Errorf("%v: %s", err, out)
	}

	top := s.command("top")
	p := startInTerminal(t, top)
	p.after("", `1 of 1 slots used.*CRITICAL +waits.*\[7mailing `)
	p.after("\x1b[B", `\[7mwaits `)
	p.after("kp", `do: +add a supervisor`)
	p.after("p\r", `ACTIVE for.*capacity +max .*█.*\[7mnumbers `)
	p.after("ssssg", `\[7mslow .*sort: capacity`)
	p.after("sG\r", `slow +picky +default.*Last error of picky`)
	p.resize(20, 3)
	p.after("", `^[^\n]{20,30}\n[^\n]*\n[^\n]*choose[^\n]*$`)
	p.resize(120, 40)
	p.after("\x1b", `\[7mpicky `)
	p.after("h", `\[7mailing `)

	s.restartWorker(f.ID)
	p.after("", `ailing: the worker on \S+ was restarted`)
	type outcome struct{ Topology, Did, Error string }
	var did outcome
	if noFault(t, json.Unmarshal([]byte(s.gust("storm", "kill", "waits", "-w", "0", "--json")), &did)); did != (outcome{Topology: "waits", Did: "kill"}) {
		t.Errorf("%+v", did)
	}
	s.dev.Signal(syscall.SIGSTOP) // keys work while Nimbus hangs
	// The signal takes effect later, and until then Nimbus still answers.
	noFault(t, unix.Waitid(unix.P_PID, s.dev.PID(), new(unix.Siginfo), unix.WSTOPPED, nil))
	p.after("\r", "asking Nimbus")
	p.after("q", `\[\?1049l$`)
	s.dev.Signal(syscall.SIGCONT)
	modes, err := unix.IoctlGetTermios(int(p.inner.Fd()), unix.TCGETS)
	if noFault(t, top.Wait(), err); modes.Lflag&unix.ECHO == 0 {
		t.Error("the terminal is left raw")
	}
}

// restartWorker kills the worker, and expects a history that goes on with rates that the bolt can have.
func (s *ailingSite) restartWorker(id string) {
	s.t.Helper()
	nimbustest.Until(s.t, "the worker is older than whole seconds can hide", func() bool {
		var f monitor.Flow
		s.get("topology/"+id+"/flow", &f)
		return f.Slots[0].Uptime >= 4
	})
	pids, err := testbed.Of(s.dir)
	noFault(s.t, err)
	for _, pid := range pids {
		if slices.Contains(testbed.Argv(pid), id) {
			noFault(s.t, testbed.Kill(pid))
		}
	}
	s.awaitProblems("worker-restarting")
	var h monitor.History
	after := float64(time.Now().Unix())
	nimbustest.Until(s.t, "the history goes on", func() bool {
		s.get("topology/"+id+"/history?component=slow", &h)
		last := len(h.Data[0]) - 1
		return *h.Data[0][last] > after && h.Data[2][last] != nil && *h.Data[2][last] > 0
	})
	for _, acked := range h.Data[2] {
		if acked != nil && (*acked < 0 || *acked > 400) { // 200, and twice that where a whole second of uptime stands for nearly two
			s.t.Errorf("a bolt that takes 5 ms has acked %v a second", *acked)
		}
	}
}
