// SPDX-License-Identifier: Apache-2.0

// This file limits the busy JVMs of all tests on a machine.
//
// Each JVM of the budget is a file lock, which the kernel frees when its process dies. One more lock is the head of the queue. Only its
// holder collects JVMs, so two tests never hold parts of what each other needs, and small requests cannot overtake a large one.

package testbed

import (
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// JVMBudget is how many busy JVMs the tests may run on one machine.
const JVMBudget = 4

// coveredVariable is set while a process holds JVMs. Its declaration covers its children, which would otherwise wait for their parent.
const coveredVariable = "GUST_JVMS_DECLARED"

// The locks ignore TMPDIR, because all users and checkouts must find the same ones.
var machine = &budget{prefix: "/tmp/gust-test-jvms-", covered: os.Getenv(coveredVariable) != ""} //nolint:gochecknoglobals // it belongs to the process

// JVMs declares that the test keeps up to n JVMs busy at a time. It waits until the machine's budget has that many, and holds them
// until the test ends. A test that bears no other cluster beside it declares [JVMBudget].
//
// Call it after t.Parallel, and before starting a JVM or a timer. A declaration covers subtests and child processes. A nested call
// does not add to it, but raises it to n if it is lower. Such a test is [Long].
func JVMs(tb testing.TB, n int) {
	tb.Helper()
	Long(tb)
	release, err := machine.declare(tb.Name()+"/", n, parallelTests())
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(release)
}

// HoldJVMs is [JVMs] for a TestMain or a program. It covers all tests of the process, until release is called or the process ends.
func HoldJVMs(n int) (release func(), err error) { return machine.declare("", n, 0) }

func parallelTests() (n int) {
	if f := flag.Lookup("test.parallel"); f != nil {
		n, _ = strconv.Atoi(f.Value.String()) // the flag is a number
	}
	return n
}

// budget is one process's view of the locks.
type budget struct {
	prefix  string
	covered bool

	mu      sync.Mutex
	grants  map[string]*grant // by the name of the test and a slash
	waiting int
}

type grant struct {
	raising sync.Mutex
	locks   []*os.File // guarded by budget.mu
}

// declare gives n JVMs to a test, or to its ancestor that has declared some. parallel is the most tests that run at a time.
func (b *budget) declare(test string, n, parallel int) (release func(), err error) {
	if n < 0 || n > JVMBudget {
		return nil, fmt.Errorf("declare %d JVMs: the budget is %d", n, JVMBudget)
	}
	if b.covered || n == 0 {
		return func() {}, nil
	}
	g, release := b.grantOf(test)
	b.mu.Lock()
	if len(g.locks) >= n {
		b.mu.Unlock()
		return release, nil
	}
	if b.waiting++; b.waiting == parallel {
		// Every running test now waits here. The holders are parents whose parallel subtests cannot start until one of those ends.
		for _, paused := range b.grants {
			paused.free()
		}
	}
	b.mu.Unlock()
	if err := b.raise(g, n); err != nil {
		release()
		return nil, fmt.Errorf("declare %d JVMs: %w", n, err)
	}
	return release, nil
}

func (b *budget) grantOf(test string) (g *grant, release func()) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for owner, outer := range b.grants {
		if strings.HasPrefix(test, owner) {
			return outer, func() {}
		}
	}
	if b.grants == nil {
		b.grants = map[string]*grant{}
	}
	g = &grant{}
	b.grants[test] = g
	return g, func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		g.free()
		if delete(b.grants, test); len(b.grants) == 0 {
			_ = os.Unsetenv(coveredVariable) // the name is valid
		}
	}
}

// raise returns what a grant has before it waits for n, because two tests that wait while holding JVMs could block each other.
func (b *budget) raise(g *grant, n int) error {
	g.raising.Lock()
	defer g.raising.Unlock()
	b.mu.Lock()
	defer b.mu.Unlock()
	defer func() { b.waiting-- }()
	if len(g.locks) >= n {
		return nil
	}
	g.free()
	b.mu.Unlock()
	report(EventWait, n)
	locks, err := b.collect(n)
	report(EventHold, len(locks))
	b.mu.Lock()
	g.locks = locks
	return errors.Join(err, os.Setenv(coveredVariable, "1"))
}

func (g *grant) free() {
	if len(g.locks) > 0 {
		report(EventFree, len(g.locks))
	}
	unlock(g.locks...)
	g.locks = nil
}

func (b *budget) collect(n int) (locks []*os.File, err error) {
	head, err := lockDir(b.prefix+"queue", unix.LOCK_EX)
	if err != nil {
		return nil, err
	}
	defer unlock(head)
	for {
		for i := range JVMBudget {
			lock, err := lockDir(b.prefix+strconv.Itoa(i), unix.LOCK_EX|unix.LOCK_NB)
			if errors.Is(err, unix.EWOULDBLOCK) {
				continue
			}
			if err != nil {
				unlock(locks...)
				return nil, err
			}
			if locks = append(locks, lock); len(locks) == n {
				return locks, nil
			}
		}
		<-time.After(20 * time.Millisecond) // flock cannot wait for the first of several locks
	}
}

// lockDir creates and locks a directory. Unlike a file in /tmp, that works the same for its owner and for other users.
func lockDir(dir string, how int) (*os.File, error) {
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return nil, err
	}
	created := os.Mkdir(dir, 0o755)
	// os.Open would make the directory an input of the test's cached result.
	fd, err := unix.Open(dir, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", dir, errors.Join(created, err))
	}
	if created == nil {
		_ = unix.Fchmod(fd, 0o755) // undoes a strict umask; the owner may always do so
	}
	for err = unix.EINTR; errors.Is(err, unix.EINTR); {
		err = unix.Flock(fd, how)
	}
	if err != nil {
		return nil, fmt.Errorf("lock %s: %w", dir, errors.Join(err, unix.Close(fd)))
	}
	return os.NewFile(uintptr(fd), dir), nil
}

func unlock(locks ...*os.File) {
	for _, lock := range locks {
		_ = lock.Close() // nothing was written
	}
}
