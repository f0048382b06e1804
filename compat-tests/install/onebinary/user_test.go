// SPDX-License-Identifier: Apache-2.0

// This file runs commands as an ordinary user with an empty home directory.

package onebinary

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
)

const nobody = 65534

// user is the account nobody, with gust/bin on its PATH.
type user struct {
	t         *testing.T
	dir, home string
	env       []string
	offline   bool // commands get a network of their own, with only loopback
}

func newUser(t *testing.T) *user {
	t.Helper()
	testbed.NeedRoot(t, "to run programs as other users")
	dir := testbed.OpenDir(t)
	u := &user{t: t, dir: dir, home: filepath.Join(dir, "home")}
	testbed.Must(t, os.MkdirAll(u.path("gust/bin"), 0o755), os.Symlink("gust", u.path("gust/bin/storm")))
	for _, own := range []string{u.home, u.path("tmp")} {
		testbed.Must(t, os.Mkdir(own, 0o755), os.Chown(own, nobody, nobody))
	}
	// The user has the Java of the tests, which need not be the system's.
	java, err := filepath.EvalSymlinks(testbed.NeedProgram(t, "java", "make setup"))
	testbed.Must(t, err)
	path := u.path("gust/bin") + ":" + filepath.Dir(java) + ":/usr/bin:/bin"
	// Java takes the home directory from the account, not from HOME.
	u.env = []string{"HOME=" + u.home, "TMPDIR=" + u.path("tmp"), "PATH=" + path, "MAVEN_OPTS=-Duser.home=" + u.home}
	t.Cleanup(func() { testbed.Must(t, testbed.Sweep(dir)) })
	return u
}

// withBinary gives the user today's binary.
func (u *user) withBinary() *user {
	binary, err := testbed.Binary()
	testbed.Must(u.t, err, exec.CommandContext(u.t.Context(), "install", binary, u.path("gust/bin/gust")).Run())
	return u
}

// withHome puts a Storm home beside the binary, as the archive does. It belongs to root and has no plug-ins.
func (u *user) withHome() *user {
	home := testbed.Need(u.t, testbed.Home)
	for _, part := range []string{"lib-worker", "conf", "log4j2"} {
		testbed.Must(u.t, os.CopyFS(u.path("gust/storm/"+part), os.DirFS(filepath.Join(home, part))))
	}
	return u
}

func (u *user) path(name string) string { return filepath.Join(u.dir, name) }

func (u *user) argv(args ...string) []string {
	argv := slices.Concat([]string{"setpriv", fmt.Sprint("--reuid=", nobody), fmt.Sprint("--regid=", nobody), "--clear-groups", "env", "-i"}, u.env, args)
	if u.offline {
		argv = append([]string{"unshare", "-n", "sh", "-c", `ip link set lo up && exec "$@"`, "-"}, argv...)
	}
	return argv
}

func (u *user) start(args ...string) *testbed.Process {
	u.t.Helper()
	log, err := os.CreateTemp(u.dir, "log-")
	testbed.Must(u.t, err, log.Close())
	p, err := testbed.Start(testbed.Command{Name: strings.Join(args, " "), Log: log.Name(), Dir: u.home, Argv: u.argv(args...)})
	testbed.Must(u.t, err)
	u.t.Cleanup(p.Stop)
	return p
}

// run returns the exit status and the output of a command.
func (u *user) run(args ...string) (int, string) {
	u.t.Helper()
	ctx, cancel := context.WithTimeout(u.t.Context(), 5*time.Minute)
	defer cancel()
	p := u.start(args...)
	status, err := p.Wait(ctx)
	testbed.Must(u.t, err)
	return status, p.Output()
}

// await waits until a running process has printed a text.
func (u *user) await(p *testbed.Process, text string) {
	u.t.Helper()
	ctx, cancel := context.WithTimeout(u.t.Context(), 10*time.Minute)
	defer cancel()
	if err := testbed.Await(ctx, text, 50*time.Millisecond, func() (bool, error) { return strings.Contains(p.Output(), text), p.Ended() }); err != nil {
		u.t.Fatalf("%v:\n%s", err, p.Output())
	}
}

// files lists what the user has made, apart from the caches of Maven and gust.
func (u *user) files() []string {
	var found []string
	for _, root := range []string{u.home, u.path("tmp")} {
		testbed.Must(u.t, filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
			if err == nil && (entry.Name() == ".m2" || entry.Name() == ".cache") {
				return fs.SkipDir
			}
			if path != root {
				found = append(found, path)
			}
			return err
		}))
	}
	return found
}

// freePorts returns options that move all of a cluster's ports to free ones.
func freePorts(t *testing.T) []string {
	t.Helper()
	ports, err := testbed.Ports(6)
	testbed.Must(t, err)
	var options []string
	for i, key := range []string{"nimbus.thrift.port=%d", "supervisor.thrift.port=%d", "storm.zookeeper.port=%d", "supervisor.slots.ports=[%d]", "ui.port=%d", "logviewer.port=%d"} {
		options = append(options, "-c", fmt.Sprintf(key, ports[i]))
	}
	return options
}
