// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file takes over the directories of a Storm supervisor that ran workers as their owners, while those workers run.
//
// Storm's supervisor runs under a service account, which owns its directories, and gives each topology's files to the topology's owner.
// gust's runs as root, and writes only where no worker can. It therefore takes those files and its own directories. The service account
// keeps storm.local.dir and storm.log.dir, which Nimbus and the UI may share, and users keep their workers' directories and logs.
//
// Nothing changes until all checks have passed. The directory "supervisor" changes its owner last, so that after a crash the next
// start repeats the steps, each of which can be repeated.

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/sys/osuser"
	"github.com/gust-stream/gust/supervisor/localizer"
)

// trust returns who may own the supervisor's directories.
func (c Config) trust() (osuser.Trust, error) {
	launcher := cmp.Or(c.Conf.String(config.SupervisorWorkerLauncher, ""), filepath.Join(c.StormHome, "bin", "worker-launcher"))
	trust := osuser.TrustLauncher(launcher)
	for _, user := range c.Users {
		if trust.Includes(user) {
			return osuser.Trust{}, fmt.Errorf("user %s of %s may run %s, and so become root; remove the user from that file's group",
				user.Name, config.GustSupervisorWorkerUsers, launcher)
		}
	}
	return trust, nil
}

// takeOver does nothing unless workers run as their owners, and another account than root has run the supervisor until now.
func (s *Supervisor) takeOver() error {
	if s.cfg.Users == nil {
		return nil
	}
	info, err := os.Stat(s.cfg.Layout.Supervisor())
	if err != nil {
		return nil //nolint:nilerr // shareDirs creates the directory, or reports why it cannot
	}
	uid, _ := s.cfg.Users.Owner(info)
	if uid == 0 {
		return nil
	}
	// Storm's supervisor takes no lock, so only its port shows that it still runs.
	if _, err := s.server.Listen(); err != nil {
		return fmt.Errorf("open %s; Storm's supervisor must be stopped first: %w", config.SupervisorThriftPort, err)
	}
	s.log.Info("taking over the directories of Storm's supervisor", zap.Int("uid", uid))
	return s.cfg.reclaim()
}

func (c Config) reclaim() error {
	l := c.Layout
	trust, err := c.trust()
	if err != nil {
		return err
	}
	own := []string{l.Artifacts, l.Workers(), l.WorkerUsers(), l.State(), l.ID(), l.Topologies(), l.Users(), l.Supervisor()}
	for _, dir := range own {
		if err := trust.RootDir(dir); err != nil {
			return err
		}
	}
	logs, err := subdirectories(l.Artifacts)
	if err := errors.Join(err, c.checkWorkerOwners()); err != nil {
		return err
	}
	if err := localizer.Reclaim(l, c.Users); err != nil {
		return fmt.Errorf("take over the topologies' files: %w", err)
	}
	for _, dir := range append(logs, own...) { // shareDirs then closes those that users need not list
		if err := os.Chmod(dir, 0o755); err != nil {
			return err
		}
		if err := os.Chown(dir, 0, 0); err != nil {
			return err
		}
	}
	return nil
}

// checkWorkerOwners refuses a takeover that would kill workers, because their user was left out of the list.
func (c Config) checkWorkerOwners() error {
	dirs, err := subdirectories(c.Layout.Workers())
	for _, dir := range dirs {
		info, fault := os.Lstat(dir)
		if fault != nil {
			return fault
		}
		if uid, user := c.Users.Owner(info); user == nil {
			err = errors.Join(err, fmt.Errorf("the worker in %s belongs to user %d, who is not in %s; add the user, or stop the worker and remove its directory",
				dir, uid, config.GustSupervisorWorkerUsers))
		}
	}
	return err
}

func subdirectories(dir string) (paths []string, err error) {
	entries, err := os.ReadDir(dir)
	for _, entry := range entries {
		if entry.Type() == fs.ModeDir {
			paths = append(paths, filepath.Join(dir, entry.Name()))
		}
	}
	return paths, err
}
