// SPDX-License-Identifier: Apache-2.0

// This file hands out cached environments and removes unused ones.

package pyenv

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/gust-stream/gust/internal/disk/dirlock"
	"github.com/gust-stream/gust/internal/disk/regularfile"
	"github.com/gust-stream/gust/internal/sys/osuser"
)

const (
	// keepUnused is how long an environment outlives its last holder, so that a topology that is submitted again finds it.
	keepUnused = 24 * time.Hour
	// retryAfter is how long a failure is repeated without asking the package index again.
	retryAfter = time.Minute

	holdersDir    = "holders"
	removedPrefix = "removed-"
	// earlierInfix joins a holder and the key of an environment that it had before.
	earlierInfix = ".earlier-"
)

// Cache is a directory of environments. Any number of goroutines and processes may use it at once.
type Cache struct{ Dir string }

// Request describes the environment that somebody needs.
type Request struct {
	Bundle *Bundle
	// Holder names the user of the environment, such as a topology's id. It must be a valid file name.
	Holder string
	// Owner keeps the environments of different users apart. User is the account that runs Python and pip, or nil for this process's own.
	Owner string
	User  *osuser.Account
	// Interpreter is a path, or a name on the PATH of Environ.
	Interpreter string
	// Environ is inherited by Python and pip, and Variables are the topology's additions to it.
	Environ   []string
	Variables map[string]string
	// Retry runs pip even if it has failed within the last minute.
	Retry bool
	// Building, if set, is called before pip is run.
	Building func()
	// Confine, if set, is called with each process before that runs its program, so that it can be given resource limits.
	Confine func(pid int)
}

// Ensure returns the directory of an environment that has the requested packages. It builds the environment, or waits for whoever is building it.
func (c Cache) Ensure(ctx context.Context, r Request) (string, error) {
	python, key, err := r.identify(ctx)
	if err != nil {
		return "", err
	}
	dir := filepath.Join(c.Dir, key)
	if err := errors.Join(os.MkdirAll(filepath.Join(c.Dir, holdersDir), 0o700), regularfile.Permit(c.Dir, 0o711)); err != nil {
		return "", err
	}
	held, err := dirlock.Take(ctx, dir, func(*dirlock.BusyError) {})
	if err != nil {
		return "", err
	}
	defer held.Release() //nolint:errcheck // closing the file releases it in any case
	if err := errors.Join(regularfile.Permit(dir, 0o711), touch(dir)); err != nil {
		return "", err
	}
	env, err := usable(filepath.Join(dir, "ready"))
	if err != nil {
		if env, err = r.attempt(ctx, python, dir); err != nil {
			return "", err
		}
	}
	holder := filepath.Join(c.Dir, holdersDir, r.Holder)
	if earlier, err := os.Readlink(holder); err == nil && earlier != env { // After an update of Python, running workers still use it.
		if err := link(earlier, holder+earlierInfix+keyOf(earlier), dir); err != nil {
			return "", err
		}
	}
	return env, link(env, holder, dir)
}

func keyOf(env string) string { return filepath.Base(filepath.Dir(filepath.Dir(env))) }

// Of returns the environment that Ensure has last returned to a holder, also in an earlier process.
func (c Cache) Of(holder string) (string, error) {
	return usable(filepath.Join(c.Dir, holdersDir, holder))
}

// usable returns the environment that a link leads to, unless it or its interpreter has been removed.
func usable(name string) (string, error) {
	env, err := os.Readlink(name)
	if err == nil {
		_, err = os.Stat(filepath.Join(env, "bin", "python3"))
	}
	return env, err
}

// attempt builds an environment in the locked directory dir, unless that has just failed.
func (r Request) attempt(ctx context.Context, python, dir string) (string, error) {
	failed := filepath.Join(dir, "failed")
	if text, err := os.ReadFile(failed); err == nil && len(text) > 0 && !r.Retry && younger(failed, retryAfter, time.Now()) {
		return "", errors.New(string(text))
	}
	entries, err := os.ReadDir(dir)
	if err != nil {
		return "", err
	}
	for _, entry := range entries {
		if strings.HasPrefix(entry.Name(), "build-") {
			_ = os.RemoveAll(filepath.Join(dir, entry.Name())) // an orphaned pip may still write there; Sweep removes the rest
		}
	}
	if r.Building != nil {
		r.Building()
	}
	work := filepath.Join(dir, "build-"+rand.Text()[:8])
	env, err := r.build(ctx, python, work)
	if err == nil {
		err = syncFileSystem(dir)
	}
	if err != nil {
		if ctx.Err() == nil {
			_ = os.WriteFile(failed, []byte(err.Error()), 0o600) // without it, the next request only tries again sooner
		}
		return "", errors.Join(err, os.RemoveAll(work))
	}
	return env, link(env, filepath.Join(dir, "ready"), dir)
}

// link creates or replaces a symbolic link atomically. The caller has locked the directory scratch.
func link(target, name, scratch string) error {
	fresh := filepath.Join(scratch, "link-"+rand.Text()[:8])
	if err := os.Symlink(target, fresh); err != nil {
		return err
	}
	return os.Rename(fresh, name)
}

func touch(dir string) error {
	file, now := filepath.Join(dir, "used"), time.Now()
	if err := os.WriteFile(file, nil, 0o600); err != nil {
		return err
	}
	// Only the file's owner may choose its time, but the write has set it too.
	if err := os.Chtimes(file, now, now); !errors.Is(err, fs.ErrPermission) {
		return err
	}
	return nil
}

func younger(file string, age time.Duration, now time.Time) bool {
	info, err := os.Stat(file)
	return err == nil && now.Sub(info.ModTime()).Abs() < age
}

// Sweep forgets the holders that no longer exist, and removes the environments that have had no holder for a day.
func (c Cache) Sweep(now time.Time, exists func(holder string) bool) error {
	holders, err := os.ReadDir(filepath.Join(c.Dir, holdersDir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	var faults []error
	held := map[string]bool{}
	for _, holder := range holders {
		name := filepath.Join(c.Dir, holdersDir, holder.Name())
		env, err := os.Readlink(name)
		if errors.Is(err, fs.ErrNotExist) { // another sweep has removed it
			continue
		} else if err != nil {
			return err
		}
		held[keyOf(env)] = true // the day begins now if this was the last holder
		if !exists(strings.TrimSuffix(holder.Name(), earlierInfix+keyOf(env))) {
			faults = append(faults, os.RemoveAll(name))
		}
	}
	entries, err := os.ReadDir(c.Dir)
	for _, entry := range entries {
		switch dir := filepath.Join(c.Dir, entry.Name()); {
		case entry.Name() == holdersDir:
		case strings.HasPrefix(entry.Name(), removedPrefix):
			faults = append(faults, os.RemoveAll(dir))
		case held[entry.Name()]:
			faults = append(faults, touch(dir))
		default:
			faults = append(faults, c.removeIfOld(dir, now))
		}
	}
	return errors.Join(append(faults, err)...)
}

// removeIfOld checks the time of the last use under the lock, because Ensure may have handed the environment out since the holders were read.
func (c Cache) removeIfOld(dir string, now time.Time) error {
	held, err := dirlock.Try(dir)
	if _, busy := errors.AsType[*dirlock.BusyError](err); busy {
		return nil
	} else if err != nil {
		return err
	}
	defer held.Release() //nolint:errcheck // closing the file releases it in any case
	if younger(filepath.Join(dir, "used"), keepUnused, now) {
		return nil
	}
	removed := filepath.Join(c.Dir, removedPrefix+rand.Text())
	if err := os.Rename(dir, removed); err != nil {
		return fmt.Errorf("remove an unused Python environment: %w", err)
	}
	return os.RemoveAll(removed)
}

// Path returns the PATH of a process that uses the environment env, and would otherwise have the PATH rest.
func Path(env, rest string) string {
	return strings.TrimSuffix(filepath.Join(env, "bin")+":"+rest, ":")
}

// Variables converts the value of topology.environment for a Request.
func Variables(environment map[string]any) map[string]string {
	variables := map[string]string{}
	for name, value := range environment {
		if value != nil {
			variables[name] = fmt.Sprint(value)
		}
	}
	return variables
}
