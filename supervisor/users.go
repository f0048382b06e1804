// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file sets up a supervisor whose workers run as the owners of their topologies; docs/operate/security.md describes this
// mode.

import (
	"errors"
	"fmt"
	"os"
	"syscall"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/sys/osuser"
)

// workerUsers returns the accounts that workers may run as, for a supervisor with that user id. They must be listed because
// assignments are not authenticated: without a list, anybody on the network could use every account of the machine.
func workerUsers(conf config.Conf, uid int) (osuser.Users, error) {
	if !conf.Bool(config.SupervisorRunWorkerAsUser, false) {
		return nil, nil
	}
	var faults []error
	refuse := func(why string) {
		faults = append(faults, fmt.Errorf("conf key %s: %s", config.SupervisorRunWorkerAsUser, why))
	}
	if uid != 0 {
		refuse("the supervisor must run as root; gust has no setuid launcher")
	}
	names := conf.Strings(config.GustSupervisorWorkerUsers)
	if len(names) == 0 {
		refuse(config.GustSupervisorWorkerUsers + " must list the users that workers may run as")
	}
	users := osuser.Users{}
	for _, name := range names {
		var err error
		if users[name], err = osuser.Lookup(name); err != nil {
			faults = append(faults, fmt.Errorf("conf key %s: %w", config.GustSupervisorWorkerUsers, err))
		}
	}
	return users, errors.Join(faults...)
}

// topDirs returns the directories that contain all others of the supervisor.
func (c Config) topDirs() []string {
	dirs := []string{c.Layout.Local, c.Layout.Artifacts}
	if c.State.Dir != "" && c.State.Memory != "" {
		dirs = append(dirs, c.State.Memory) // a user who created it first could impersonate the state server
	}
	return dirs
}

// CheckDirectories reports why Run would refuse the local, log or shared-memory directory when workers run as their owners. It changes
// nothing.
func (c Config) CheckDirectories() error {
	if c.Users == nil {
		return nil
	}
	trust, err := c.trust()
	for _, dir := range c.topDirs() {
		if err == nil {
			err = trust.CheckRootDir(dir)
		}
	}
	if err != nil {
		return fmt.Errorf("conf key %s: %w", config.SupervisorRunWorkerAsUser, err)
	}
	return nil
}

// shareDirs lets users traverse the directories that lead to their own, and closes the others. It rejects directories in which
// users could plant files or links that root would use.
func (c Config) shareDirs() error {
	if c.Users == nil {
		return nil
	}
	syscall.Umask(0o022) // users must be able to read what is unpacked for them, and never to change it
	trust, err := c.trust()
	if err != nil {
		return err
	}
	l := c.Layout
	for _, dir := range c.topDirs() {
		if err := trust.RootDir(dir); err != nil {
			return err
		}
	}
	for _, kind := range []struct {
		mode os.FileMode
		dirs []string
	}{
		{0o700, []string{l.State(), l.ID(), l.WorkerUsers()}},
		{0o711, []string{l.Supervisor(), l.Topologies(), l.Users(), l.ClassData(), l.Workers()}},
	} {
		for _, dir := range kind.dirs {
			if err := trust.RootDir(dir); err != nil {
				return err
			}
			if err := os.Chmod(dir, kind.mode); err != nil {
				return err
			}
		}
	}
	return nil
}
