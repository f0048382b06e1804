// SPDX-License-Identifier: Apache-2.0

package container

// This file ties a worker to the user that it runs as.

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/internal/sys/osuser"
)

// User returns the account that the worker runs as, or nil for this process's own user. Every access to the worker's
// directories must happen inside its Do.
func (w *Worker) User() *osuser.Account { return w.user }

// userFor returns the account that a worker should run as. It fails with the path if that account cannot reach a
// required directory, because a JVM would only report a missing class.
func (l *Launcher) userFor(cmd Command, program string) (*osuser.Account, error) {
	user, err := l.cfg.Users.Of(cmd.Topology.Owner)
	if user == nil {
		return nil, err
	}
	paths := []string{program, l.cfg.Layout.Local + "/.", l.cfg.Layout.Artifacts + "/."}
	if cmd.Program == "" {
		paths = append(paths, cmd.Host.libs()...)
	}
	return user, user.Do(func() error {
		for _, path := range paths {
			if _, err := os.Stat(path); errors.Is(err, fs.ErrPermission) {
				return fmt.Errorf("user %s may not enter a parent directory of %s", user.Name, filepath.Clean(path))
			}
		}
		return nil
	})
}

// userOf returns the account that a worker was started as. That is the owner of its directory, which the user can
// neither give away nor replace.
func (l *Launcher) userOf(workerID string) (*osuser.Account, error) {
	if l.cfg.Users == nil {
		return nil, nil
	}
	var s unix.Stat_t
	if err := unix.Lstat(l.cfg.Layout.Worker(workerID), &s); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("inspect the worker's directory: %w", err)
	}
	for _, user := range l.cfg.Users {
		if user.UID == int(s.Uid) {
			return user, nil
		}
	}
	// The owner is root or no longer listed, but the worker's remaining processes must still be killed.
	return &osuser.Account{Name: strconv.Itoa(int(s.Uid)), UID: int(s.Uid), GID: int(s.Gid)}, nil
}

// mayHave reports whether a process runs as the worker's user. The check is needed because any process can put a worker's id into its arguments,
// and a worker can record any pid.
func (w *Worker) mayHave(pid int) bool {
	if w.user == nil {
		return true
	}
	text, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/status")
	return err == nil && strings.Contains(string(text), "\nUid:\t"+strconv.Itoa(w.user.UID)+"\t")
}
