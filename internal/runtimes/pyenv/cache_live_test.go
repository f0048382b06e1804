// SPDX-License-Identifier: Apache-2.0

//go:build live

package pyenv

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/sys/osuser"
	"github.com/gust-stream/gust/internal/testbed"
)

func request(t *testing.T, builds *atomic.Int32, text string) Request {
	t.Helper()
	dir := testbed.OpenDir(t)
	testbed.Must(t, os.Chmod(testbed.Wheel(t, dir, "greeting", "TEXT = 'hello'"), 0o644))
	b, err := Parse(filepath.Join(dir, Main), "--no-index\n-f .\n"+text)
	testbed.Must(t, err)
	return Request{Bundle: b, Holder: "a", Interpreter: "python3", Environ: os.Environ(), Building: func() { builds.Add(1) }}
}

func TestAnEnvironmentIsBuiltOnceAndRemovedWhenUnused(t *testing.T) {
	t.Parallel()
	var builds atomic.Int32
	cache, r := Cache{Dir: t.TempDir()}, request(t, &builds, "greeting")

	ctx, cancel := context.WithCancel(t.Context())
	interrupted := r
	interrupted.Building = cancel
	if _, err := cache.Ensure(ctx, interrupted); err == nil {
		t.Fatal("an interrupted build has succeeded")
	}
	var all sync.WaitGroup
	for _, holder := range []string{"a", "b", "c"} {
		own := r
		own.Holder = holder
		all.Go(func() {
			if _, err := cache.Ensure(t.Context(), own); err != nil {
				t.Error(err)
			}
		})
	}
	all.Wait()
	env, err := cache.Of("b")
	testbed.Must(t, err)
	out, err := exec.CommandContext(t.Context(), filepath.Join(env, "bin", "python"), "-c", "import greeting; print(greeting.TEXT)").CombinedOutput()
	if string(out) != "hello\n" || builds.Load() != 1 {
		t.Fatalf("after %d builds: %s, %v", builds.Load(), out, err)
	}

	later := time.Now().Add(2 * keepUnused)
	for i, step := range []struct {
		now    time.Time
		holder string
		kept   bool
	}{{later, "b", true}, {later, "b", true}, {later, "", true}, {time.Now(), "", true}, {later, "", false}} {
		testbed.Must(t, cache.Sweep(step.now, func(holder string) bool { return holder == step.holder }))
		if _, err := os.Stat(env); (err == nil) != step.kept {
			t.Fatalf("after sweep %d: %v", i, err)
		}
	}
}

func TestAFailureHasPipsWordsAndIsNotRetriedAtOnce(t *testing.T) {
	t.Parallel()
	var builds atomic.Int32
	cache, r := Cache{Dir: t.TempDir()}, request(t, &builds, "absent==3")
	for range 2 {
		if _, err := cache.Ensure(t.Context(), r); err == nil || !strings.Contains(err.Error(), "No matching distribution found for absent==3") {
			t.Error(err)
		}
	}
	if left, _ := filepath.Glob(cache.Dir + "/*/build-*"); builds.Load() != 1 || len(left) > 0 {
		t.Errorf("%d builds have left %v", builds.Load(), left)
	}
	r.Interpreter = "python0"
	if _, err := cache.Ensure(t.Context(), r); err == nil || !strings.Contains(err.Error(), "not found") {
		t.Error(err)
	}
}

func TestEachOwnerBuildsItsOwnEnvironment(t *testing.T) {
	t.Parallel()
	testbed.NeedRoot(t, "to run a process as another user")
	var builds atomic.Int32
	cache, r := Cache{Dir: filepath.Join(testbed.OpenDir(t), "python")}, request(t, &builds, "greeting")
	r.Interpreter = "/usr/bin/python3"
	for _, user := range []*osuser.Account{{Name: "ann", Home: "/nonexistent", UID: 60001, GID: 60001}, {Name: "bob", Home: "/nonexistent", UID: 60002, GID: 60001}} {
		r.Owner, r.User = user.Name, user
		env, err := cache.Ensure(t.Context(), r)
		testbed.Must(t, err)
		installed, err := filepath.Glob(env + "/lib/*/site-packages/greeting.py")
		if len(installed) != 1 {
			t.Fatal(installed, err)
		}
		var s syscall.Stat_t
		testbed.Must(t, syscall.Stat(installed[0], &s))
		if int(s.Uid) != user.UID {
			t.Errorf("the package of %s belongs to user %d", user.Name, s.Uid)
		}
		other := &osuser.Account{UID: 60003, GID: 60001}
		if err := other.Do(func() error { return syscall.Stat(installed[0], &s) }); !errors.Is(err, os.ErrPermission) {
			t.Errorf("another user's access gives %v", err)
		}
	}
}

func TestWhatSeparatesEnvironments(t *testing.T) {
	t.Parallel()
	key := func(owner string, variables map[string]string) string {
		r := request(t, nil, "greeting==${VERSION}")
		r.Owner, r.Variables = owner, variables
		_, key, err := r.identify(t.Context())
		testbed.Must(t, err)
		return key
	}
	plain := key("ann", nil)
	if key("ann", map[string]string{"OTHER": "1"}) != plain {
		t.Error("a variable that pip does not read gives another environment")
	}
	if key("bob", nil) == plain || key("ann", map[string]string{"VERSION": "1"}) == plain || key("ann", map[string]string{"PIP_PRE": "1"}) == plain {
		t.Error("another owner, or a variable that pip reads, gives the same environment")
	}
}

func TestAHolderKeepsEachEnvironmentWhateverPipIsSetTo(t *testing.T) {
	t.Parallel()
	cache, r := Cache{Dir: t.TempDir()}, request(t, new(atomic.Int32), "greeting")
	var all []string
	for _, variables := range []map[string]string{{"PIP_PREFIX": t.TempDir(), "PIP_ROOT": t.TempDir()}, {"PIP_TARGET": t.TempDir(), "PIP_USER": "1"}} {
		r.Variables = variables
		env, err := cache.Ensure(t.Context(), r)
		testbed.Must(t, err)
		all = append(all, env)
	}
	for range 2 {
		testbed.Must(t, cache.Sweep(time.Now().Add(2*keepUnused), func(holder string) bool { return holder == r.Holder }))
	}
	for _, env := range all {
		testbed.Must(t, exec.CommandContext(t.Context(), filepath.Join(env, "bin", "python"), "-c", "import greeting").Run())
	}
}
