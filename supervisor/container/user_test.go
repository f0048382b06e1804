// SPDX-License-Identifier: Apache-2.0

package container

// Tests of workers that run as other users, and try to have root do what they may not.

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/sys/osuser"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/localstate"
	"github.com/gust-stream/gust/thrift/storm"
)

// usersSite runs a site for nobody and daemon. These tests change the umask and so do not run in parallel.
func usersSite(t *testing.T, script string) *site {
	t.Helper()
	testbed.NeedRoot(t, "to run a process as another user")
	before := syscall.Umask(0o022) // as the supervisor does
	t.Cleanup(func() { syscall.Umask(before) })
	s := newSiteIn(t, testbed.OpenDir(t), script, func(cfg *Config) {
		cfg.Users, cfg.OutputBytes, cfg.Environ = osuser.Users{}, 100, append(cfg.Environ, "VAULT=hush")
		for _, name := range []string{"nobody", "daemon"} {
			user, err := osuser.Lookup(name)
			testbed.Must(t, err)
			cfg.Users[name] = user
		}
	})
	testbed.Must(t, os.Mkdir(s.host.ConfDir, 0o700))
	conf := "nimbus.thrift.tls.server.keystore.password: hush\nnimbus.childopts: -Dpassword=hush\ntopology.password: theirs\n"
	testbed.Must(t, os.WriteFile(filepath.Join(s.host.ConfDir, "storm.yaml"), []byte(conf), 0o600))
	s.run(t)
	return s
}

func (s *site) commandOf(owner string) Command {
	cmd := s.command()
	cmd.Topology.Owner = owner
	return cmd
}

func TestStandbyJVMOfAUser(t *testing.T) {
	s := usersSite(t, "(id -un; id -G; env; cat ../../supervisor/worker-conf/storm.yaml) > tmp/seen\n"+standsBy)
	standby, _ := s.prepare(t, s.commandOf("daemon"))
	w, err := standby.Release()
	testbed.Must(t, err)
	seen := content(t, s.layout.WorkerTmp(w.ID()), "seen")
	if !strings.HasPrefix(seen, "daemon\n"+strconv.Itoa(w.user.GID)+"\n") || strings.Contains(seen, "hush") || !strings.Contains(seen, "theirs") {
		t.Errorf("the twin saw:\n%s", seen)
	}
	often.Until(t, "a log in the slot's folder", func() bool { return exists(s.layout.WorkerArtifacts("wc-1-1", 6700) + "/later.log") })
}

func TestLaunchesThatNoUserGets(t *testing.T) {
	s := usersSite(t, "exit")
	refused := func(owner, want string) {
		t.Helper()
		if _, err := s.Launch(s.commandOf(owner)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error does not say %q: %v", owner, want, err)
		}
	}
	refused("root", "gust.supervisor.worker.users")
	awaitDone(t, s.launch(t, s.commandOf("nobody")))
	refused("daemon", "6700 belongs to user")
	testbed.Must(t, os.Chmod(s.host.JavaHome, 0o700))
	refused("nobody", "may not enter")
}

func TestLinksOfAUserLeadRootNowhere(t *testing.T) {
	s := usersSite(t, `roots=$(realpath ../../roots)
ln -sf $roots/file artifacts/worker.log.out
rmdir heartbeats pids tmp; ln -s $roots heartbeats; ln -s $roots tmp; mkfifo pids
seq 100 >&2
until [ -e artifacts/worker.log.err.1.gz ]; do sleep 0.01; done
until [ -e artifacts/worker.log.err.2.gz ]; do seq 100 >&2; sleep 0.01; done
ln -sfn $roots/.twin-$GUST_WORKER_ID artifacts`)
	cmd, roots, text := s.commandOf("nobody"), filepath.Join(s.layout.Local, "roots"), strings.Repeat("root's ", 100)
	standby := filepath.Join(roots, standbyPrefix+cmd.WorkerID)
	testbed.Must(t, os.MkdirAll(standby, 0o750))
	testbed.Must(t, os.WriteFile(filepath.Join(roots, "file"), []byte(text), 0o600))
	testbed.Must(t, localstate.NewHeartbeatWriter(roots).Write(time.Now(), &storm.LSWorkerHeartbeat{}))
	w := s.launch(t, cmd)
	awaitDone(t, w) // its output was checked between the two rotations of its errors
	if beat, err := w.Heartbeat(); beat != nil || !errors.Is(err, fs.ErrPermission) {
		t.Errorf("heartbeat %v, %v", beat, err)
	}
	kill(t, w, 0)
	testbed.Must(t, w.CleanUp())
	if _, err := s.Launch(s.commandOf("nobody")); err == nil {
		t.Error("the next worker prints into root's file")
	}
	if content(t, roots, "file") != text || !exists(standby) || exists(s.layout.Worker(w.ID())) {
		t.Error("root's files were touched, or the worker's are left")
	}
}

func TestProcessesOfOthersAreNoWorkers(t *testing.T) {
	s := usersSite(t, "echo $$ > up; sleep 1000; exit")
	w := s.launch(t, s.commandOf("nobody"))
	s.awaitPid(t, w, "up")
	// It fits every rule but that of the user: it has the id, is listed, and works here.
	other := exec.Command("sh", "-c", "read line", "-Dworker.id="+w.ID())
	other.Dir, other.SysProcAttr = s.layout.Local, s.cfg.Users["daemon"].Process()
	input, err := other.StdinPipe()
	testbed.Must(t, errors.Join(err, other.Start()))
	defer func() { _, _ = input.Close(), other.Wait() }()
	often.Until(t, "its arguments", func() bool { return hasWorkerID(argv(other.Process.Pid), w.ID()) })
	testbed.Must(t, os.WriteFile(filepath.Join(s.layout.WorkerPids(w.ID()), strconv.Itoa(other.Process.Pid)), nil, 0o600))
	for _, want := range []int{w.Pid(), 0} {
		adopted, err := s.again(t).Adopt(w.ID())
		testbed.Must(t, err)
		if adopted.Pid() != want || adopted.User() != w.User() {
			t.Errorf("adopted process %d of %v, want %d", adopted.Pid(), adopted.User(), want)
		}
		kill(t, adopted, 0)
	}
	if !runs(other.Process.Pid) {
		t.Error("the other user's process was killed")
	}
}
