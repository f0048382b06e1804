// SPDX-License-Identifier: Apache-2.0

package supervisor

// Tests of what a supervisor refuses when workers shall run as other users.

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/sys/osuser"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/localstate"
	"github.com/gust-stream/gust/stateapi/server"
)

func TestUsersThatCannotWork(t *testing.T) {
	t.Parallel()
	_, err := workerUsers(config.Conf{
		config.SupervisorRunWorkerAsUser: true, config.GustSupervisorWorkerUsers: []any{"root", "no-such-user"},
	}, 1000)
	for _, want := range []string{"must run as root", "no worker runs as root", `"no-such-user" is not a user`} {
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error does not say %q: %v", want, err)
		}
	}
}

func TestDirectoriesOfOthersAreRefused(t *testing.T) {
	t.Parallel()
	testbed.NeedRoot(t, "to give files to another user")
	for want, trap := range map[string]func(dir string) error{
		"/logs belongs to user 1":   func(dir string) error { return os.Chown(dir+"/logs", 1, 1) },
		"/memory belongs to user 1": func(dir string) error { return os.Chown(dir+"/memory", 1, 1) },
		"may write into":            func(dir string) error { return os.Chmod(dir+"/local/workers", os.ModeSticky|0o777) },
		"/his belongs to user 1": func(dir string) error {
			return errors.Join(os.Rename(dir+"/logs", dir+"/his"), os.Chown(dir+"/his", 1, 1), os.Symlink("his", dir+"/logs"))
		},
	} {
		dir := testbed.OpenDir(t)
		cfg := Config{
			Users: osuser.Users{}, Layout: localstate.Layout{Local: filepath.Join(dir, "local"), Artifacts: filepath.Join(dir, "logs", "artifacts")},
			State: server.MachineConfig{Dir: filepath.Join(dir, "state"), Memory: filepath.Join(dir, "memory")},
		}
		if err := errors.Join(cfg.shareDirs(), trap(dir)); err != nil {
			t.Fatal(err)
		}
		if err := cfg.shareDirs(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error does not say %q: %v", want, err)
		}
	}
}

func TestDirectoriesAreCheckedWithoutChanges(t *testing.T) {
	t.Parallel()
	testbed.NeedRoot(t, "to give files to another user")
	dir := testbed.OpenDir(t)
	cfg := Config{Users: osuser.Users{}, Layout: localstate.Layout{Local: dir + "/storm/local", Artifacts: dir + "/logs"}}
	if err := cfg.CheckDirectories(); err != nil {
		t.Errorf("directories that do not exist yet: %v", err)
	}
	if err := errors.Join(os.Mkdir(dir+"/storm", 0o755), os.Chown(dir+"/storm", 1, 1)); err != nil { // Mkdir fails if the check has created it.
		t.Fatal(err)
	}
	if err := cfg.CheckDirectories(); err == nil || !strings.Contains(err.Error(), "/storm belongs to user 1") {
		t.Errorf("a directory of another account: %v", err)
	}
}
