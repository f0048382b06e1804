// SPDX-License-Identifier: Apache-2.0

// This file holds what the tests share: a user's machine with an installed gust.

//testrun:divide

package manual

import (
	"context"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
)

const (
	patience = 2 * time.Minute
	// longestCommand is enough for "go install", or for a demo that first downloads Storm, with empty caches on a busy machine.
	longestCommand = 15 * time.Minute
	// nobody is an ordinary user, and nameless a uid that the password file does not have, as in a container.
	nobody, nameless = 65534, 1000650000
)

// user is an account with a directory, in which bin/ has gust and storm.
type user struct {
	t       *testing.T
	uid     int
	dir     string
	env     []string
	under   []string // a command that root runs each of the user's commands under
	daemons []*testbed.Process
	runs    int
	// shell is the command that takes a command line as its last argument. Without it, a line is split at spaces.
	shell []string
}

func newUser(t *testing.T, uid int) *user {
	t.Helper()
	testbed.NeedRoot(t, "to run programs as other users")
	testbed.NeedPython(t)
	testbed.JVMs(t, 1) // It stands for the load of a cluster without Java.
	u := &user{t: t, uid: uid, dir: testbed.OpenDir(t)}
	binary := testbed.Gust(t)
	u.write("bin/gust", nil)
	testbed.Must(t, testbed.WriteProgram(u.path("bin/gust"), read(t, binary)))
	testbed.Must(t, os.Symlink("gust", u.path("bin/storm")))
	u.env = []string{"PATH=" + u.path("bin") + ":/usr/local/bin:/usr/bin:/bin", "HOME=/nonexistent"}
	t.Cleanup(func() {
		for _, d := range slices.Backward(u.daemons) {
			d.Stop()
		}
		testbed.Must(t, testbed.Sweep(u.dir))
	})
	return u
}

func (u *user) path(name string) string { return filepath.Join(u.dir, name) }

// write creates a file that belongs to the user.
func (u *user) write(name string, text []byte) {
	u.t.Helper()
	testbed.Must(u.t, os.MkdirAll(filepath.Dir(u.path(name)), 0o755))
	testbed.Must(u.t, os.WriteFile(u.path(name), text, 0o600))
	for path := u.path(name); strings.HasPrefix(path, u.dir); path = filepath.Dir(path) {
		testbed.Must(u.t, os.Chown(path, u.uid, u.uid))
	}
}

// start starts a command line in the user's directory, with an environment that has nothing of the test's.
func (u *user) start(line string) *testbed.Process {
	u.t.Helper()
	u.runs++
	id := strconv.Itoa(u.uid)
	argv := strings.Fields(line)
	if u.shell != nil {
		argv = slices.Concat(u.shell, []string{line})
	}
	p, err := testbed.Start(testbed.Command{
		Name: line, Log: u.path(fmt.Sprintf("%d.out", u.runs)), Dir: u.dir,
		Argv: slices.Concat(u.under, []string{"setpriv", "--reuid", id, "--regid", id, "--clear-groups", "--pdeathsig", "KILL", "env", "-i"}, u.env, argv),
	})
	testbed.Must(u.t, err)
	return p
}

func (u *user) daemon(line string) { u.daemons = append(u.daemons, u.start(line)) }

// try runs a command line to its end, and returns its output and whether it succeeded.
func (u *user) try(line string) (string, bool) {
	u.t.Helper()
	ctx, cancel := context.WithTimeout(u.t.Context(), longestCommand)
	defer cancel()
	p := u.start(line)
	defer p.Kill()
	code, err := p.Wait(ctx)
	return p.Output(), err == nil && code == 0
}

func (u *user) run(line string) string {
	u.t.Helper()
	out, ok := u.try(line)
	if !ok {
		u.t.Fatalf("%s failed:\n%s\n%s", line, out, u.logs())
	}
	return out
}

// awaitOutput repeats a command until its output matches.
func (u *user) awaitOutput(line, pattern string) {
	u.t.Helper()
	want := regexp.MustCompile(pattern)
	var last string
	held := false
	defer func() {
		if !held {
			u.t.Logf("its last output:\n%s", last)
		}
	}()
	u.await(line+" to print "+pattern, func() bool {
		out, ok := u.try(line)
		last, held = out, ok && want.MatchString(out)
		return held
	})
}

func (u *user) await(what string, holds func() bool) {
	u.t.Helper()
	u.awaitWithin(patience, what, holds)
}

func (u *user) awaitWithin(limit time.Duration, what string, holds func() bool) {
	u.t.Helper()
	testbed.Poll{Limit: limit, Every: 250 * time.Millisecond, Explain: u.logs}.Check(u.t, what, func() (bool, error) {
		for _, d := range u.daemons {
			if err := d.Ended(); err != nil {
				return false, err
			}
		}
		return holds(), nil
	})
}

func (u *user) logs() string {
	var all strings.Builder
	for _, d := range u.daemons {
		fmt.Fprintf(&all, "%s:\n%s\n", d.Name, testbed.Tail(d.Log))
	}
	testbed.Must(u.t, filepath.WalkDir(u.dir, func(path string, _ fs.DirEntry, _ error) error {
		if strings.HasPrefix(filepath.Base(path), "worker.log") {
			fmt.Fprintf(&all, "%s:\n%s\n", path, testbed.Tail(path))
		}
		return nil
	}))
	return all.String()
}

// checkout returns the content of a file of the repository.
func checkout(t *testing.T, name string) []byte {
	t.Helper()
	root, err := testbed.Root()
	testbed.Must(t, err)
	return read(t, filepath.Join(root, name))
}

func read(t *testing.T, path string) []byte {
	t.Helper()
	text, err := os.ReadFile(path)
	testbed.Must(t, err)
	return text
}
