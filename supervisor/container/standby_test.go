// SPDX-License-Identifier: Apache-2.0

package container

// Tests of standby JVMs: with scripts in place of a JVM, and once with the real one and Storm's classes.

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
)

// standsBy is a "java" that writes a log as a JVM does before any class is loaded, and then behaves like a standby
// JVM.
const standsBy = `echo gc > artifacts/gc.log
printf uw >&0
[ "$(head -c 1)" = g ] || exit 0
printf b >&0
echo works
echo more >> artifacts/later.log
exec sleep 1000`

// prepare starts a standby JVM that is gone at the end of the test, and listens until it is warm. The channel tells what
// Listen answers.
func (s *site) prepare(t *testing.T, cmd Command) (*StandbyJVM, <-chan bool) {
	t.Helper()
	standby, err := s.Prepare(cmd)
	testbed.Must(t, err)
	ctx, cancel := context.WithCancel(context.Background())
	stages, ended := make(chan Stage, 2), make(chan bool, 1)
	go func() { ended <- standby.Listen(ctx, func(stage Stage) { stages <- stage }) }()
	t.Cleanup(func() {
		cancel()
		ctx, cancel := context.WithTimeout(context.Background(), patience)
		defer cancel()
		testbed.Must(t, standby.Discard(ctx))
		<-standby.quiet
	})
	for _, want := range []Stage{Up, Warm} {
		select {
		case stage := <-stages:
			if stage != want {
				t.Fatalf("twin is at stage %d, not %d", stage, want)
			}
		case <-time.After(patience):
			t.Fatalf("twin does not come to stage %d", want)
		}
	}
	return standby, ended
}

func TestStandbyJVMBecomesWorker(t *testing.T) {
	t.Parallel()
	s := newSite(t, standsBy)
	s.run(t)
	cmd := s.command()
	artifacts := s.layout.WorkerArtifacts(cmd.Topology.ID, cmd.Port)
	testbed.Must(t, os.MkdirAll(artifacts, 0o755))
	for _, name := range []string{"gc.log", "worker.pid", "worker.yaml"} {
		testbed.Must(t, os.WriteFile(filepath.Join(artifacts, name), []byte("of the worker before"), 0o600))
	}
	standby, ended := s.prepare(t, cmd)
	args := argv(standby.Pid())
	if i := slices.Index(args, "--standby"); i < 0 || args[i-1] != launcherClass || args[i+1] != "org.apache.storm.daemon.worker.Worker" || args[len(args)-1] != cmd.WorkerID {
		t.Errorf("twin runs as %s", quote(args))
	}
	if i := slices.Index(args, "-cp"); !strings.HasSuffix(args[i+1], "/stormjar.jar") || strings.Count(args[i+1], filepath.Join(s.layout.Supervisor(), "launcher")) != 1 {
		t.Errorf("class path is %s", args[i+1])
	}
	for _, name := range []string{"gc.log", "worker.pid", "worker.yaml"} {
		if got := content(t, artifacts, name); got != "of the worker before" {
			t.Errorf("%s of the running worker is now %q", name, got)
		}
	}
	for _, path := range []string{s.layout.WorkerPids(cmd.WorkerID), s.layout.WorkerHeartbeats(cmd.WorkerID), s.layout.WorkerUser(cmd.WorkerID)} {
		if exists(path) {
			t.Errorf("twin has %s already", path)
		}
	}

	w, err := standby.Release()
	testbed.Must(t, err)
	if <-ended {
		t.Error("Listen says that a twin which was released has ended")
	}
	if w.Pid() != standby.Pid() || w.ID() != cmd.WorkerID || !runs(w.Pid()) {
		t.Errorf("worker %s has the pid %d, the twin %s has %d", w.ID(), w.Pid(), standby.ID(), standby.Pid())
	}
	often.Until(t, "the worker's output", func() bool {
		return exists(filepath.Join(artifacts, "later.log")) && content(t, artifacts, "later.log") == "more\n" &&
			content(t, artifacts, outputName) == "works\n"
	})
	got := map[string]string{}
	for _, name := range []string{"gc.log", "gc.log.old", "later.log"} {
		got[name] = content(t, artifacts, name)
	}
	if diff := cmp.Diff(map[string]string{"gc.log": "gc\n", "gc.log.old": "of the worker before", "later.log": "more\n"}, got); diff != "" {
		t.Errorf("artifacts (-want +got):\n%s", diff)
	}
	if notes := content(t, artifacts, "worker.yaml"); !strings.Contains(notes, cmd.WorkerID) {
		t.Errorf("worker.yaml is %s", notes)
	}
	for _, path := range []string{filepath.Join(artifacts, "worker.pid"), standbyArtifacts(s.layout, cmd)} {
		if exists(path) {
			t.Errorf("%s is left", path)
		}
	}
	for _, path := range []string{s.layout.WorkerPids(cmd.WorkerID), s.layout.WorkerHeartbeats(cmd.WorkerID), s.layout.WorkerUser(cmd.WorkerID)} {
		if !exists(path) {
			t.Errorf("worker lacks %s", path)
		}
	}
	own, err := niceness(0)
	testbed.Must(t, err)
	if n, err := niceness(w.Pid()); err != nil || n != own {
		t.Errorf("worker has the niceness %d, not %d: %v", n, own, err)
	}
	kill(t, w, 0)
	awaitDone(t, w)
	testbed.Must(t, w.CleanUp())
}

func TestTheExitOfAFormerStandbyJVMIsExplained(t *testing.T) {
	t.Parallel()
	const died = "2027-01-02 15:04:50.819 o.a.s.u.Utils Thread-16 [ERROR] Async loop died!\njava.lang.IllegalStateException: "
	s := newSite(t, strings.Replace(standsBy, "exec sleep 1000", "echo '"+died+"its own fault' >> artifacts/worker.log; exit 1", 1))
	s.run(t)
	cmd := s.command()
	standby, _ := s.prepare(t, cmd)
	log := filepath.Join(s.layout.WorkerArtifacts(cmd.Topology.ID, cmd.Port), logName)
	testbed.Must(t, os.WriteFile(log, []byte(died+"a fault of the worker before\n"), 0o600))
	w, err := standby.Release()
	testbed.Must(t, err)
	awaitDone(t, w)
	if reason := w.ExitReason(); !strings.Contains(reason, "its own fault") {
		t.Errorf("the reason is %q", reason)
	}
}

func TestStandbyJVMEndsByItself(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		script string
		end    func(*testing.T, *StandbyJVM)
		exit   string
	}{
		"Supervisor gone": {standsBy, func(t *testing.T, standby *StandbyJVM) { t.Helper(); testbed.Must(t, standby.conn.Close()) }, "exited with code 0"},
		"Killed": {standsBy, func(t *testing.T, standby *StandbyJVM) {
			t.Helper()
			p, err := os.FindProcess(standby.Pid())
			testbed.Must(t, err)
			testbed.Must(t, p.Kill())
		}, "ended by signal killed"},
		"Killed, with a child": {"sleep 1000 & printf uw >&0; wait", func(t *testing.T, standby *StandbyJVM) {
			t.Helper()
			often.Until(t, "a child", func() bool {
				members, err := standby.w.members()
				testbed.Must(t, err)
				return len(members) == 2
			})
			p, err := os.FindProcess(standby.Pid())
			testbed.Must(t, err)
			testbed.Must(t, p.Kill())
		}, "ended by signal killed"},
		"Gives up": {"printf uw >&0; sleep 0.2; exit 3", func(*testing.T, *StandbyJVM) {}, "exited with code 3"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, tc.script)
			s.run(t)
			standby, ended := s.prepare(t, s.command())
			tc.end(t, standby)
			// Nothing can be read from a socket that was closed here.
			if got := <-ended; got != (name != "Supervisor gone") {
				t.Errorf("Listen says %t", got)
			}
			awaitDone(t, standby.w)
			if exit := standby.Exit(t.Context()); exit != tc.exit {
				t.Errorf("twin %s, not %s", exit, tc.exit)
			}
		})
	}
}

func TestStandbyJVMLeavesNothing(t *testing.T) {
	t.Parallel()
	for name, end := range map[string]func(*testing.T, *site, *StandbyJVM){
		"Discarded": func(t *testing.T, _ *site, standby *StandbyJVM) {
			t.Helper()
			testbed.Must(t, standby.Discard(t.Context()))
		},
		"Ended as nobody's by the next supervisor": func(t *testing.T, s *site, standby *StandbyJVM) {
			t.Helper()
			next := s.again(t)
			next.run(t)
			w, err := next.Adopt(standby.ID())
			testbed.Must(t, err)
			kill(t, w, 0)
			testbed.Must(t, w.CleanUp())
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, standsBy)
			s.run(t)
			cmd := s.command()
			standby, _ := s.prepare(t, cmd)
			end(t, s, standby)
			if runs(standby.Pid()) {
				t.Error("twin runs")
			}
			ids, err := s.ListWorkers()
			testbed.Must(t, err)
			if len(ids) > 0 || exists(standbyArtifacts(s.layout, cmd)) {
				t.Errorf("folders of %v are left, of artifacts: %t", ids, exists(standbyArtifacts(s.layout, cmd)))
			}
		})
	}
}

func TestStandbyJVMIsNotReleased(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		script string
		change func(*testing.T, *site)
		want   string
	}{
		"Conf changed": {standsBy, func(t *testing.T, s *site) {
			t.Helper()
			testbed.Must(t, os.MkdirAll(s.host.ConfDir, 0o755))
			testbed.Must(t, os.WriteFile(filepath.Join(s.host.ConfDir, "storm.yaml"), []byte("{}\n"), 0o600))
		}, "storm.yaml has changed"},
		"Deaf":     {"printf uw >&0; exec sleep 1000", func(*testing.T, *site) {}, os.ErrDeadlineExceeded.Error()},
		"Gives up": {"printf uw >&0; head -c 1; exit 3", func(*testing.T, *site) {}, "EOF"},
		"Disk refuses": {standsBy, func(t *testing.T, s *site) {
			t.Helper()
			testbed.Must(t, os.MkdirAll(filepath.Join(s.layout.WorkerArtifacts("wc-1-1", 6700), "worker.yaml", "x"), 0o755))
		}, "worker.yaml"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newSite(t, tc.script)
			s.run(t)
			standby, _ := s.prepare(t, s.command())
			tc.change(t, s)
			if _, err := standby.Release(); err == nil || !strings.Contains(err.Error(), tc.want) {
				t.Errorf("Release says %v, not %s", err, tc.want)
			}
			testbed.Must(t, standby.Discard(t.Context()))
			if runs(standby.Pid()) {
				t.Error("twin runs")
			}
		})
	}
}

func TestStandbyJVMObstacles(t *testing.T) {
	t.Parallel()
	for options, ok := range map[string]bool{
		"":                                                          true,
		"-Xmx64m -Xloggc:artifacts/gc.log":                          true,
		"-Xlog:gc*:file=gc.log:time":                                true,
		"-Xlog:gc*:file=/var/log/%p.log":                            true,
		"-Xlog:gc:/var/log/%WORKER-ID%.log":                         true,
		"-XX:HeapDumpPath=/var/dumps":                               true,
		"-Xlog:gc*:file=/var/log/gc.log":                            false,
		`-Xlog:gc*:"/var/log/gc.log"`:                               false,
		"-Xloggc:/var/log/gc-%ID%.log":                              false,
		"-javaagent:jmx.jar=9%ID%:conf.yaml":                        false,
		"-agentlib:jdwp=transport=dt_socket,server=y,address=1%ID%": false,
		"-Dcom.sun.management.jmxremote.port=1%ID%":                 false,
		"-XX:+AlwaysPreTouch":                                       false,
	} {
		for _, where := range []string{"Conf", "Environment"} {
			t.Run(where+" "+options, func(t *testing.T) {
				t.Parallel()
				s := newSite(t, standsBy, func(c *Config) {
					if where == "Environment" {
						c.Environ = append(c.Environ, "JAVA_TOOL_OPTIONS="+strings.ReplaceAll(options, "%WORKER-ID%", "%p"))
					}
				})
				s.run(t)
				cmd := s.command()
				if where == "Conf" {
					cmd.Topology.Conf = config.Conf{config.TopologyWorkerChildopts: options}
				}
				if ok {
					s.prepare(t, cmd)
					return
				}
				_, err := s.Prepare(cmd)
				if err == nil || !strings.Contains(err.Error(), "cannot both have the option -") {
					t.Errorf("Prepare says %v", err)
				}
				if ids, err := s.ListWorkers(); err != nil || len(ids) > 0 {
					t.Errorf("folders are left: %v, %v", ids, err)
				}
			})
		}
	}
}

func TestStandbyJVMThatCannotBeStarted(t *testing.T) {
	t.Parallel()
	s := newSite(t, standsBy)
	s.run(t)
	testbed.Must(t, os.Chmod(filepath.Join(s.host.JavaHome, "bin", "java"), 0o600))
	if _, err := s.Prepare(s.command()); !errors.Is(err, os.ErrPermission) && !errors.Is(err, exec.ErrNotFound) {
		t.Errorf("Prepare says %v", err)
	}
	cmd := s.command()
	cmd.WorkerID = "../x"
	if _, err := s.Prepare(cmd); err == nil {
		t.Error("a worker id with a path was taken")
	}
	if ids, err := s.ListWorkers(); err != nil || len(ids) > 0 {
		t.Errorf("folders are left: %v, %v", ids, err)
	}
}

func TestStandbyJVMJarIsWrittenOnce(t *testing.T) {
	t.Parallel()
	s := newSite(t, standsBy)
	path, err := stateJar(s.layout)
	testbed.Must(t, err)
	before, err := os.Stat(path)
	testbed.Must(t, err)
	again, err := stateJar(s.layout)
	testbed.Must(t, err)
	after, err := os.Stat(again)
	testbed.Must(t, err)
	if !os.SameFile(before, after) {
		t.Errorf("%s was written again as %s", path, again)
	}
	testbed.Must(t, os.WriteFile(path, []byte("damaged"), 0o600))
	_, err = stateJar(s.layout)
	testbed.Must(t, err)
	if info, err := os.Stat(path); err != nil || info.Size() != before.Size() {
		t.Errorf("a damaged jar stays: %v, %v", info, err)
	}
}

// TestStandbyJVMOfStorm has a real JVM load Storm's classes and become a worker, which finds no topology and ends.
func TestStandbyJVMOfStorm(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	home := stormHome(t)
	s := newSite(t, "")
	java, err := exec.LookPath("java")
	testbed.Must(t, err)
	java, err = filepath.EvalSymlinks(java)
	testbed.Must(t, err)
	s.host.JavaHome = filepath.Dir(filepath.Dir(java))
	s.host.StormHome = home
	testbed.Must(t, os.MkdirAll(s.host.ConfDir, 0o755))
	testbed.Must(t, os.WriteFile(filepath.Join(s.host.ConfDir, "storm.yaml"), []byte("{}\n"), 0o600))
	s.run(t)
	cmd := s.command()
	cmd.Awaited = true // at a low priority, it would get a hundredth of a processor beside other tests
	cmd.Topology.Conf = config.Conf{config.TopologyWorkerChildopts: "-Xmx128m -Xlog:gc:artifacts/gc.log"}
	standby, _ := s.prepare(t, cmd)
	artifacts := s.layout.WorkerArtifacts(cmd.Topology.ID, cmd.Port)
	entries, err := os.ReadDir(artifacts)
	testbed.Must(t, err)
	for _, entry := range entries {
		if name := entry.Name(); name != outputName && name != errorName && name != filepath.Base(standbyArtifacts(s.layout, cmd)) {
			t.Errorf("twin made %s beside the worker's files", name)
		}
	}
	for _, path := range openFiles(t, standby.Pid()) {
		name := filepath.Base(path)
		if strings.HasPrefix(path, artifacts) && !strings.HasPrefix(path, standbyArtifacts(s.layout, cmd)) && name != outputName && name != errorName {
			t.Errorf("twin has %s open", path)
		}
		// The JDK's own socket classes hold one that leads nowhere.
		if inode, ok := strings.CutPrefix(path, "socket:["); ok {
			for _, table := range []string{"tcp", "tcp6", "udp", "udp6"} {
				if strings.Contains(content(t, "/proc/net", table), " "+strings.TrimSuffix(inode, "]")+" ") {
					t.Errorf("twin has a %s socket", table)
				}
			}
		}
	}
	w, err := standby.Release()
	testbed.Must(t, err)
	awaitDone(t, w)
	if text := content(t, artifacts, "worker.log"); !strings.Contains(text, "stormconf.ser") {
		t.Errorf("the worker did not log that it has no topology: %s", text)
	}
	if !exists(filepath.Join(artifacts, "gc.log")) {
		t.Error("the JVM's own log is not among the artifacts")
	}
}

// openFiles tells what a process has open.
func openFiles(t *testing.T, pid int) []string {
	t.Helper()
	dir := filepath.Join("/proc", strconv.Itoa(pid), "fd")
	entries, err := os.ReadDir(dir)
	testbed.Must(t, err)
	var paths []string
	for _, entry := range entries {
		if path, err := os.Readlink(filepath.Join(dir, entry.Name())); err == nil {
			paths = append(paths, path)
		}
	}
	return paths
}
